// What a file of ONNX called the parts of a network that was read from it. The names travel in the setting `onnx` of
// the layers, so that they are in every graph that is made of the network, and a result can be written with them.

import type { Graph, Layer } from '@thaw/common/model/graph.ts';
import { z } from 'zod';

const layerSchema = z.object({
  /** The name of the node that the layer is the whole of. */
  node: z.string().optional(),
  /** The names of the tensors, by the last parts of the names of the layer's weights. */
  weights: z.record(z.string(), z.string().optional()),
  /** Whether the file has the matrix of a Dense layer as [outputs, inputs]. */
  isTransposed: z.boolean().optional(),
});
const inputSchema = z.object({ name: z.string(), areChannelsLast: z.boolean() });

export type SourceNames = z.infer<typeof layerSchema>;
export type SourceInput = z.infer<typeof inputSchema>;

export function sourceNames({ config }: Pick<Layer, 'config'>): SourceNames | undefined {
  return layerSchema.safeParse(config.onnx).data;
}

/** The file's input; undefined for a network from another source, and for one that sees clips now. */
export function sourceInput({ layers, input }: Pick<Graph, 'layers' | 'input'>): SourceInput | undefined {
  const layer = layers.find(({ path }) => path === input);
  return layer?.outputShape.length === 3 ? inputSchema.safeParse(layer.config.onnx).data : undefined;
}
