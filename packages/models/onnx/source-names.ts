// The original node, weight and input names of an imported ONNX model. They are stored in each layer's `config.onnx`,
// so they survive in every derived graph and the export can restore them.

import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { z } from 'zod';

const layerSchema = z.object({
  /** Node name, if the layer corresponds to a whole node. */
  node: z.string().optional(),
  /** Original tensor names, keyed by the last part of the weight name. */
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

/** Returns the original input; undefined if the model is not from ONNX or was adapted to clips. */
export function sourceInput({ layers, input }: Pick<Graph, 'layers' | 'input'>): SourceInput | undefined {
  const layer = layers.find(({ path }) => path === input);
  return layer?.outputShape.length === 3 ? inputSchema.safeParse(layer.config.onnx).data : undefined;
}
