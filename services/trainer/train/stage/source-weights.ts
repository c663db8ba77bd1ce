// The weights that a job begins with, from the blobs in this machine's cache. Large tensors that no stage trains are
// never copied: they stay in their file, in its numbers, and the file is mapped to memory. All trainers of a machine
// share its pages, and where memory is short the system drops them and reads them again when their layer comes.

import { closeSync, openSync, readFileSync } from 'node:fs';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ResolvedJob, ResolvedStage } from '@thaw/common/job/resolved-job.ts';
import type { Graph, Tensor, Weights } from '@thaw/common/model/graph.ts';
import { withEveryBlock } from '@thaw/common/model/stages/ranked.ts';
import { selectTrainable } from '@thaw/common/model/stages/select.ts';
import { fedWeights } from '@thaw/common/model/weights/fed-weights.ts';
import { elementsOf } from '@thaw/common/model/weights/parameters.ts';
import { settledLook } from '@thaw/common/system/file-look.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { readAt } from '@thaw/common/system/read-at.ts';
import { floatsOfBytes, largeTensor, smallFloatsMax } from '@thaw/common/tensors/large-tensor.ts';
import { floatEntries } from '@thaw/common/tensors/safetensors.ts';
import { mappedBytes } from '../../engine/mapped-bytes.ts';

interface SourceOptions {
  readonly job: ResolvedJob;
  readonly graph: Graph;
  readonly log: Pick<Logger, 'warn'>;
  /** Maps a file to memory, or throws why it cannot. The default is the system's way. */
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
  const look = whole.length > smallFloatsMax ? settledLook(descriptor) : null;
  return new Map(
    floatEntries(whole, whole.length, { what: file }).map(({ name, type, shape, range }): [string, Tensor] => {
      const bytes = whole.subarray(...range);
      // Only what is fed is computed with in 16 bits.
      const isMapped = fed.has(name) || (type === 'F32' && elementsOf(shape) > copiedFloatsMax(shape));
      if (!isMapped || trained.has(name)) {
        // A copy from the mapping would leave its pages, and those around them, in this process.
        const copy = new Uint8Array(bytes.length);
        if (!readAt(descriptor, copy, range[0])) throw new ThawError('ModelInvalid', `${file} ends within ${name}`);
        return [name, { shape, data: floatsOfBytes(copy, type) }];
      }
      const origin = look === null ? undefined : `${look} ${name}`;
      return [name, largeTensor(shape, { type, bytes, origin }, () => floatsOfBytes(bytes, type))];
    }),
  );
}

/**
 * Most numbers of a frozen tensor that is copied. A copy is held twice, and read back to be checked: the kernels of a
 * ResNet-50 below the size of large ones would take 60 MB that way. Vectors may be statistics, which change untrained.
 */
function copiedFloatsMax(shape: readonly number[]): number {
  return shape.length > 1 ? 2 ** 14 : smallFloatsMax;
}

/** Names of the weights that one of the stages can train. */
function trainedWeights(graph: Graph, stages: readonly ResolvedStage[]): ReadonlySet<string> {
  const trained = stages.flatMap((stage) => selectTrainable(graph, withEveryBlock(stage, graph).select).tensors);
  return new Set(trained.map(({ name }) => name));
}

/** The bytes of a file: mapped, or else read whole, which is said in the log. */
function bytesOf(file: string, { log, map = mapFile }: Pick<SourceOptions, 'log' | 'map'>): Uint8Array {
  try {
    return map(file);
  } catch (thrown) {
    const [reason] = (thrown instanceof Error ? thrown.message : String(thrown)).split('\n');
    const instead = 'this trainer reads them whole, and neither shares that memory nor gives it up where it is short';
    log.warn({ file }, `weights cannot be mapped to memory: ${reason}; ${instead}`);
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
