// Memory-maps the large matrices of an inference model. Opening the model then reads nothing up front, and all
// processes that serve it share one copy.

import {
  type FloatType,
  largeTensor,
  type OpenFile,
  storedFormOf,
  type TensorLocation,
} from '@thaw/common/tensors/large-tensor.ts';
import { engineAlignment } from '@thaw/common/tensors/safetensors.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { mappedBytes } from '@thaw/engine/mapped-bytes.ts';
import { cpuFeatures } from '@thaw/engine/tensorflow/cpu-features.ts';
import { isFusedTransposeExact } from '@thaw/engine/tensorflow/transposed-matrices.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { fedWeights } from '@thaw/graph/weights/fed-weights.ts';
import { warnParent } from './process-warnings.ts';

export interface MappedWeights {
  readonly weights: Weights;
  /** The mapped files. Writing to one of them changes the model. */
  readonly files: readonly OpenFile[];
}

interface MappedModel {
  readonly graph: Pick<Graph, 'layers'>;
  readonly weights: Weights;
  readonly gpus?: number;
  readonly isExact?: boolean;
}

/**
 * Weights that cannot be mapped are returned unchanged, and the engine copies them. This includes transposed matrices
 * that would change the results of an `isExact` model. Warns if mmap fails for a file.
 */
export function mappedWeights(
  { graph, weights: given, gpus = 0, isExact = false }: MappedModel,
  { map = mappedBytes, warn = warnParent, processor = cpuFeatures() } = {},
): MappedWeights {
  // cuBLAS picks other kernels for transposed operands, so embeddings would differ from a job's cached features.
  const mayBeTransposed = gpus === 0 && (!isExact || isFusedTransposeExact(processor));
  const weights = new Map(given);
  const mapped = new Map<number, { readonly file: OpenFile; readonly whole: Uint8Array }>();
  const unmappable = new Set<number>();
  for (const name of fedWeights(graph)) {
    const tensor = given.get(name) as Tensor;
    const { type, location, origin } = storedFormOf(tensor) ?? {};
    if (!type || !location || !isUsable(location, type) || unmappable.has(location.file.descriptor)) continue;
    const { file, range, layouts } = location;
    const isTransposed = layouts.length > 0;
    if (isTransposed && !mayBeTransposed) continue;
    const whole = mapped.get(file.descriptor)?.whole ?? tryMap(file, map, warn);
    if (!whole) {
      unmappable.add(file.descriptor);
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

/** Whether the engine can use the tensor with its stored alignment, layout and dtype. */
function isUsable({ range: [begin], layouts }: TensorLocation, type: FloatType): boolean {
  return begin % engineAlignment === 0 && (layouts.length === 0 || (layouts.join() === 'transposed' && type === 'F32'));
}

/** Maps a file. Warns and returns null if the file system does not support mmap. */
function tryMap({ descriptor, what }: OpenFile, map: typeof mappedBytes, warn: typeof warnParent): Uint8Array | null {
  try {
    return map(descriptor);
  } catch (thrown) {
    const [reason] = (thrown instanceof Error ? thrown.message : String(thrown)).split('\n');
    warn(`${what} cannot be memory-mapped: ${reason}; each inference process loads its own copy of the weights`);
    return null;
  }
}
