// Loads a job's initial weights from the blobs in this machine's cache. Large tensors that no stage trains are
// memory-mapped in their stored dtype instead of copied. All trainers on a machine share those pages, and under memory
// pressure the OS evicts them and reloads them when their layer runs.

import { closeSync, openSync, readFileSync } from 'node:fs';
import { messageOf, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { settledStamp } from '@thaw/common/system/file-stamp.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { readAt } from '@thaw/common/system/read-at.ts';
import { floatsOfBytes, largeTensor, smallFloatsMax } from '@thaw/common/tensors/large-tensor.ts';
import { floatEntries } from '@thaw/common/tensors/safetensors.ts';
import { elementsOf, type Tensor, type Weights } from '@thaw/common/tensors/tensor.ts';
import { mappedBytes } from '@thaw/engine/mapped-bytes.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { withEveryBlock } from '@thaw/graph/stages/ranked.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { fedWeights } from '@thaw/graph/weights/fed-weights.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';

interface SourceOptions {
  readonly job: ResolvedJob;
  readonly graph: Graph;
  readonly log: Pick<Logger, 'warn'>;
  /** Memory-maps a file, or throws. The default uses mmap. */
  readonly map?: (file: string) => Uint8Array;
}

/** The weights of one blob, which has been verified. Throws ModelInvalid. */
export function sourceWeightsIn(file: string, options: SourceOptions): Weights {
  const descriptor = openSync(file, 'r');
  try {
    return weightsIn({ file, descriptor }, options);
  } finally {
    closeSync(descriptor);
  }
}

interface OpenBlob {
  readonly file: string;
  readonly descriptor: number;
}

function weightsIn({ file, descriptor }: OpenBlob, { job, graph, ...reading }: SourceOptions): Weights {
  const [fed, trained] = [fedWeights(graph), trainedWeights(graph, job.stages)];
  const whole = bytesOf(file, reading);
  const stamp = whole.length > smallFloatsMax ? settledStamp(descriptor) : null;
  return new Map(
    floatEntries(whole, whole.length, { what: file }).map(({ name, type, shape, range }): [string, Tensor] => {
      const bytes = whole.subarray(...range);
      // Only fed weights can stay in 16 bits.
      const isMapped = fed.has(name) || (type === 'F32' && elementsOf(shape) > copiedFloatsMax(shape));
      if (!isMapped || trained.has(name)) {
        // Copying from the mapping would leave its pages and their neighbors resident in this process.
        const copy = new Uint8Array(bytes.length);
        if (!readAt(descriptor, copy, range[0])) throw new ThawError('ModelInvalid', `${file} is truncated in ${name}`);
        return [name, { shape, data: floatsOfBytes(copy, type) }];
      }
      const origin = stamp === null ? undefined : `${stamp} ${name}`;
      return [name, largeTensor(shape, { type, bytes, origin }, () => floatsOfBytes(bytes, type))];
    }),
  );
}

/**
 * Maximum elements of a frozen tensor that is copied instead of mapped. A copy is held twice and read back for checks,
 * which would cost 60 MB for ResNet-50's smaller kernels. Vectors have a higher limit because they may be running
 * statistics, which change without being trainable.
 */
function copiedFloatsMax(shape: readonly number[]): number {
  return shape.length > 1 ? 2 ** 14 : smallFloatsMax;
}

/** Names of the weights that one of the stages can train. */
function trainedWeights(graph: Graph, stages: readonly ResolvedStage[]): ReadonlySet<string> {
  const trained = stages.flatMap((stage) => selectTrainable(graph, withEveryBlock(stage, graph).select).tensors);
  return new Set(trained.map(({ name }) => name));
}

/** Memory-maps a file, or else logs a warning and reads the whole file. */
function bytesOf(file: string, { log, map = mapFile }: Pick<SourceOptions, 'log' | 'map'>): Uint8Array {
  try {
    return map(file);
  } catch (thrown) {
    const [reason] = messageOf(thrown).split('\n');
    const instead = 'this trainer loads a private copy, which cannot be shared or evicted under memory pressure';
    log.warn({ file }, `weights cannot be memory-mapped: ${reason}; ${instead}`);
    return readFileSync(file);
  }
}

function mapFile(file: string): Uint8Array {
  const descriptor = openSync(file, 'r');
  try {
    return mappedBytes(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
