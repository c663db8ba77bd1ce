// Leaves the large matrices of a model that answers in their file, which is mapped to memory. Opening the model then
// reads nothing, and all processes that serve it share one copy.

import type { Graph, Tensor, Weights } from '@thaw/common/model/graph.ts';
import { fedWeights } from '@thaw/common/model/weights/fed-weights.ts';
import {
  type FilePlace,
  type FloatType,
  largeTensor,
  type OpenFile,
  storedFormOf,
} from '@thaw/common/tensors/large-tensor.ts';
import { engineAlignment } from '@thaw/common/tensors/safetensors.ts';
import { mappedBytes } from '../engine/mapped-bytes.ts';
import { cpuFeatures } from '../engine/tensorflow/cpu-features.ts';
import { keepsBitsTransposed } from '../engine/tensorflow/transposed-matrices.ts';
import { warnParent } from './process-warnings.ts';

export interface MappedWeights {
  readonly weights: Weights;
  /** The files that are mapped. Whoever writes into one of them changes the model. */
  readonly files: readonly OpenFile[];
}

interface MappedModel {
  readonly graph: Pick<Graph, 'layers'>;
  readonly weights: Weights;
  readonly isExact?: boolean;
}

/**
 * What cannot be mapped is left as it is, and the engine copies it. So are transposed matrices where they would change
 * the bits of an exact model. A file that the system refuses is warned of.
 */
export function mappedWeights(
  { graph, weights: given, isExact = false }: MappedModel,
  { map = mappedBytes, warn = warnParent, processor = cpuFeatures() } = {},
): MappedWeights {
  const mayBeTransposed = !isExact || keepsBitsTransposed(processor);
  const weights = new Map(given);
  const mapped = new Map<number, { readonly file: OpenFile; readonly whole: Uint8Array }>();
  const refused = new Set<number>();
  for (const name of fedWeights(graph)) {
    const tensor = given.get(name) as Tensor;
    const { type, place, origin } = storedFormOf(tensor) ?? {};
    if (!type || !place || !isUsable(place, type) || refused.has(place.file.descriptor)) continue;
    const { file, range, layouts } = place;
    const isTransposed = layouts.length > 0;
    if (isTransposed && !mayBeTransposed) continue;
    const whole = mapped.get(file.descriptor)?.whole ?? unlessRefused(file, map, warn);
    if (!whole) {
      refused.add(file.descriptor);
      continue;
    }
    mapped.set(file.descriptor, { file, whole });
    const form = { type, origin, bytes: whole.subarray(...range), isTransposed };
    weights.set(
      name,
      largeTensor(tensor.shape, form, () => tensor.data),
    );
  }
  return { weights, files: Array.from(mapped.values(), ({ file }) => file) };
}

/** Whether the engine can compute with the numbers as the file has them. */
function isUsable({ range: [begin], layouts }: FilePlace, type: FloatType): boolean {
  return begin % engineAlignment === 0 && (layouts.length === 0 || (layouts.join() === 'transposed' && type === 'F32'));
}

/** Null on a file system that maps no files. */
function unlessRefused(
  { descriptor, what }: OpenFile,
  map: typeof mappedBytes,
  warn: typeof warnParent,
): Uint8Array | null {
  try {
    return map(descriptor);
  } catch (thrown) {
    const [reason] = (thrown instanceof Error ? thrown.message : String(thrown)).split('\n');
    warn(`${what} cannot be mapped to memory: ${reason}; each process that runs the model holds a copy of its weights`);
    return null;
  }
}
