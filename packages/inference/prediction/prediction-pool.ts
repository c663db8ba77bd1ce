// Spreads the blocks of a CPU's predictions over single-threaded processes. A block's results do not depend on its process.

import { once } from 'node:events';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { blockProcesses, isLargeModel } from '../model/model-processes.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { type Inference, withInference } from '../process/inference-process.ts';
import type { Predicting } from './model-inputs.ts';

/** Fewer blocks would not repay the loading of the model. */
const processBlocksMin = 2;

/** The number of processes for this many inputs. Texts and long videos are batched in their own ways, in one process. */
export function predictionProcesses(model: Pick<TrainedModel, 'task' | 'graph'>, inputs: number): number {
  const { windows, canBeInline } = modalityOf(model.task);
  if (windows || canBeInline || !isLargeModel(model)) return 1;
  const repaid = Math.floor(inputs / (processBlocksMin * blockSizeOf(model.graph)));
  return Math.max(1, Math.min(repaid, blockProcesses(model)));
}

interface PoolOptions {
  readonly model: Parameters<typeof withInference>[0];
  readonly processes: number;
  readonly env: NodeJS.ProcessEnv;
  /** Kills the processes. */
  readonly ending: AbortSignal;
}

/** Loads the model in all processes at once. Throws like withInference(). */
export async function withPredictionPool(
  { model, processes, env, ending }: PoolOptions,
  work: (pool: Predicting) => Promise<void>,
): Promise<void> {
  if (processes === 1) return withInference(model, env, work, ending);
  const opened: Inference[] = [];
  const over = new AbortController();
  const isOver = once(over.signal, 'abort');
  const join = async (process: Inference): Promise<void> => {
    if (opened.push(process) < processes) await isOver;
    else await work(predictionPool(opened, blockSizeOf(model.graph)));
  };
  const running = Array.from({ length: processes }, () => withInference(model, env, join, ending));
  await Promise.race(running).finally(() => {
    over.abort();
    return Promise.allSettled(running);
  });
}

/** Gives each block of a request to the process with the fewest unfinished blocks. */
export function predictionPool(processes: readonly Pick<Inference, 'predict'>[], blockSize: number): Predicting {
  const members = processes.map((process) => ({ process, blocks: 0 }));
  const predictBlock: Inference['predict'] = (...request) => {
    const member = members.reduce((least, one) => (one.blocks < least.blocks ? one : least));
    member.blocks += 1;
    return member.process.predict(...request).finally(() => {
      member.blocks -= 1;
    });
  };
  return {
    requestsMax: processes.length,
    async predict(rows, ...options) {
      const starts = Array.from({ length: Math.ceil(rows.length / blockSize) }, (_, block) => block * blockSize);
      return (
        await Promise.all(starts.map((start) => predictBlock(rows.slice(start, start + blockSize), ...options)))
      ).flat();
    },
  };
}
