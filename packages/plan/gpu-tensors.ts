// The sizes of a job's tensors on a GPU, which computes a language model's logits in chunks, and also attention scores
// in inference. A job with a tensor above the GPU's limit is rejected. Pure.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { gpuElementsMax, gpuRowsPerChunk } from '@thaw/common/tensors/gpu-limits.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { attentionScores, scoresMax } from '@thaw/graph/layers/attention.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { floatsOf } from '@thaw/graph/stages/partition.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { logitLayers } from './activation-sizes.ts';
import type { PreparedStage } from './prepared-job.ts';

type Stage = Pick<PreparedStage, 'stage' | 'partition' | 'trainable'>;

/** Returns the share of an inference block's logits or attention scores that is in one chunk; 1 for other layers. */
export function chunkShares(task: TaskName, graph: Graph): (layer: Layer) => number {
  const [samples, logits] = [blockSizeOf(graph), chunkedLogits(task, graph)];
  const share = (rows: number, columns: number): number => gpuRowsPerChunk({ rows, columns }) / rows;
  return (layer) => {
    const [positions = 1, width = 1] = layer.outputShape;
    if (logits.has(layer.path)) return share(samples * positions, width);
    return layer.kind === 'Attention' && !layer.config.grid ? share(samples, attentionScores(layer)) : 1;
  };
}

/** Throws JobInvalid if a tensor of the stage is too large for a GPU. */
export function requireGpuTensors(task: TaskName, graph: Graph, stage: Stage): void {
  const found = oversizedTensor(task, graph, stage);
  if (found !== null) throw new ThawError('JobInvalid', `stage "${stage.stage.name}": ${found}`);
}

/** Describes a tensor of the stage that is too large for a GPU, with the remedy; null if there is none. */
export function oversizedTensor(task: TaskName, graph: Graph, { stage, partition, trainable }: Stage): string | null {
  const problem = (subject: string, elements: number, remedy: string): string =>
    `found ${elements.toLocaleString('en-US')} elements in ${subject}; expected fewer than 2^31 on a GPU. ${remedy}`;
  const parameters = trainable.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  if (parameters > gpuElementsMax)
    return problem('the gradient', parameters, 'Unfreeze fewer layers, or train LoRA adapters (model.adapters)');
  const [logits, trained] = [chunkedLogits(task, graph), new Set(partition.suffix)];
  for (const layer of graph.layers.filter(({ path }) => !logits.has(path))) {
    const inBlock = largestTensor(layer, blockSizeOf(graph), false);
    if (inBlock > gpuElementsMax) return problem(layer.path, inBlock, 'Lower model.input (size, frames or tokens)');
    const inStep = trained.has(layer.path) ? largestTensor(layer, stage.microBatch, true) : 0;
    if (inStep > gpuElementsMax) {
      const most = Math.floor((gpuElementsMax * stage.microBatch) / inStep);
      const remedy = most >= 2 ? `Lower microBatch to ${most} or less` : 'Lower model.input (size, frames or tokens)';
      return problem(layer.path, inStep, remedy);
    }
  }
  return null;
}

function chunkedLogits(task: TaskName, graph: Graph): ReadonlySet<string> {
  return objectiveOf(task).learning.perToken ? logitLayers(graph) : new Set();
}

function largestTensor(layer: Layer, samples: number, isTraining: boolean): number {
  const outputs = samples * floatsOf(layer);
  if (layer.kind !== 'Attention') return outputs;
  const scores = attentionScores(layer);
  if (layer.config.grid && !(isTraining && layer.dropout)) {
    const perQuery = scores / (layer.outputShape[0] as number);
    return Math.max(outputs, samples * Math.min(scores, perQuery * Math.floor(scoresMax / perQuery)));
  }
  return Math.max(outputs, scores * (isTraining ? samples : gpuRowsPerChunk({ rows: samples, columns: scores })));
}
