// Reads graph.json and re-infers every layer from its kind, config and inputs. A file whose shapes or weight names
// differ from the inferred ones is rejected, so that a different model is never run silently.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { addLayer } from '@thaw/graph/infer.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { z } from 'zod';
import { readVersionedFile } from './read-json-file.ts';

const shape = z.array(z.int().positive());
const layerSchema = z.object({
  path: z.string().min(1),
  kind: z.string(),
  config: z.record(z.string(), z.unknown()),
  inputs: z.array(z.string()),
  weights: z.array(
    z.object({
      name: z.string(),
      shape,
      role: z.enum(['kernel', 'bias', 'gamma', 'beta', 'movingMean', 'movingVariance']),
    }),
  ),
  outputShape: shape,
});
const graphSchema = z.object({
  version: z.literal(graphVersion),
  layers: z.array(layerSchema).min(2),
  input: z.string(),
  output: z.string(),
});

/** Reads the graph. Throws SourceNotFound, VersionUnknown or ModelInvalid. */
export async function readGraph(file: string): Promise<Graph> {
  const graph = await readVersionedFile(file, { schema: graphSchema, version: graphVersion });
  const inferred = new Map<string, Layer>();
  for (const layer of graph.layers) {
    if (inferred.has(layer.path)) throw invalid(file, `the layer ${layer.path} twice`, 'unique layer paths');
    requireSame(file, layer, inferAs(file, layer, inferred));
  }
  for (const end of [graph.input, graph.output]) {
    if (!inferred.has(end)) throw invalid(file, `no layer ${end}`, 'input and output to name existing layers');
  }
  return graph;
}

function inferAs(file: string, { path, kind, config, inputs }: Layer, inferred: Map<string, Layer>): Layer {
  try {
    return addLayer(inferred, { path, kind, config, inputs });
  } catch (thrown) {
    if (!(thrown instanceof ThawError)) throw thrown;
    throw new ThawError('ModelInvalid', `${file}: ${thrown.message}`, { cause: thrown });
  }
}

function requireSame(file: string, found: Layer, expected: Layer): void {
  const describe = ({ outputShape, weights }: Layer): string =>
    [`outputs [${outputShape}]`, ...weights.map(({ name, shape, role }) => `${name} [${shape}] ${role}`)].join(', ');
  if (describe(found) === describe(expected)) return;
  throw invalid(file, `${found.path}: ${describe(found)}`, describe(expected));
}

function invalid(file: string, found: string, expected: string): ThawError {
  return new ThawError('ModelInvalid', `${file}: found ${found}; expected ${expected}`);
}
