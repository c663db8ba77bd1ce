// Estimates the host memory of a trainer with a GPU, without its data loader. Activations and gradients are on the GPU.
// The constants were measured under the null driver (test/gpu/memory.gpu.ts). Pure.

import { isStoredAsHalf } from '@thaw/common/tensors/large-tensor.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { referenceGpu } from '@thaw/schedule/cost-constants.ts';
import { stageShards } from '@thaw/schedule/resolved-stage.ts';
import { readAheadBytes } from '@thaw/tasks/modalities/loader-layout.ts';
import { gpuBytesNeeded } from './gpu-batches.ts';
import { stateVectors } from './gpu-memory.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';

/** Node.js, TensorFlow and its compilers, and 0.3 GB for NVIDIA's libraries, which the null driver does not load. */
const processBytes = 1.1e9;
/** Additional memory for the compiled graphs of a stage that trains the backbone. */
const backboneGraphBytes = 0.15e9;
/** Gradient-sized vectors: the state's values, the engine's, and the determinism check's, with their pinned buffers. */
const trainableCopies = 5;
/** Gradient-sized vectors of the all-reduce. */
const exchangeCopies = 4;
/** Without room on the GPU, the host holds the waiting checkpoint and the best epoch beside the running upload. */
const spilledStates = 2;
/** The allocator's overhead on cached rows. */
const featureOverhead = 1.15;
/** A micro-batch is assembled, copied to TensorFlow and staged for its upload. */
const microBatchCopies = 3;
/** Rows that are decoded or read from disk are also prefetched and collected as garbage. Counted in steps. */
const streamedCopies = 16;
const batchBytesMax = 1e9;

export interface StageSizes {
  readonly gradientBytes: number;
  /** The in-memory feature cache, and one sample in it. */
  readonly featureBytes: number;
  readonly sampleBytes: number;
  /** Whether steps get decoded samples, or features that do not fit in that cache. */
  readonly isStreamed: boolean;
}

export function gpuHostBytes(prepared: PreparedJob, planned: PreparedStage, sizes: StageSizes): number {
  const { data, trainers } = prepared.job;
  const { gradientBytes, featureBytes, sampleBytes, isStreamed } = sizes;
  const stateBytes = gradientBytes * (1 + stateVectors(planned));
  const hasRoom = gpuBytesNeeded(prepared, planned) + spilledStates * stateBytes <= referenceGpu.memoryBytes;
  const states = stateBytes * (hasRoom ? 1 : 1 + spilledStates);
  const vectors = gradientBytes * (trainableCopies + (Math.min(trainers.max, data.shards) > 1 ? exchangeCopies : 0));
  const copies = isStreamed ? streamedCopies * stageShards(data, planned.stage) : microBatchCopies;
  const batches = Math.min(batchBytesMax, copies * planned.stage.microBatch * sampleBytes);
  const readAhead = Math.min(readAheadBytes.gpu, prepared.plan.samples.train * sampleBytes);
  const graphs = planned.trainable.every(({ name }) => name.startsWith('head/')) ? 0 : backboneGraphBytes;
  const samples = featureOverhead * featureBytes + batches + (isStreamed ? readAhead : 0);
  return Math.ceil(processBytes + graphs + weightBytes(prepared) + states + vectors + samples);
}

/** The pretrained weights, which are mapped in the dtype of their file. */
function weightBytes({ graph, weights }: PreparedJob): number {
  return graph.layers
    .flatMap((layer) => layer.weights)
    .reduce((sum, { name, shape }) => {
      const isHalf = isStoredAsHalf(weights.get(name));
      return sum + elementsOf(shape) * (isHalf ? 2 : 4);
    }, 0);
}
