// Advises train.localSteps for a stage, from estimated times in `thaw plan` and from measured times during a run.
// The defaults for large datasets use the same limits, so changing one changes the weights of new runs.

import type { TaskName } from '@thaw/common/task-names.ts';
import { localStepsShardsMax } from './rounds.ts';
import { exchangesPerStep } from './step-time.ts';

/** The exchange's share of a round that the advice aims for. */
const exchangeShareMax = 0.05;
export const advisedLocalStepsMax = 64;
/** A round that a lost trainer interrupts is repeated. */
const roundSecondsMax = 60;
/** Local steps change the weights, so they are advised only if they save this share of a stage's time. */
export const savedShareMin = 0.2;

/**
 * The most local steps that are expected to keep the test metric of a stage with this number of steps. A language model's
 * loss is more sensitive than a classifier's accuracy (ADR 28).
 */
function accurateLocalStepsMax(task: TaskName, stageSteps: number): number {
  const roundsMin = task === 'languageModeling' || task === 'chat' ? 100 : 16;
  return stageSteps / roundsMin;
}

/** With Adam, a shard's own steps are √shards times as long as the learning rate. Long ones damage pretrained layers. */
export function localLearningRateMax(shards: number): number {
  return Number((2.4e-3 / Math.sqrt(shards)).toPrecision(2));
}

export interface RoundCosts {
  readonly task: TaskName;
  readonly shards: number;
  readonly stepsPerEpoch: number;
  /** The number of steps that the stage is expected to take. */
  readonly steps: number;
  /** Seconds per step with local steps, without the exchange. */
  readonly computeSeconds: number;
  /** Seconds for the all-reduce of one round. */
  readonly exchangeSeconds: number;
}

/** The rule that prevents longer rounds although the exchange still takes more than its share. */
export type LocalStepsLimit = 'shards' | 'epochLength' | 'stageLength' | 'roundTime' | 'maximum';

export interface LocalStepsAdvice {
  readonly localSteps: number;
  readonly limitedBy: LocalStepsLimit | null;
}

/** The smallest power of two that makes the exchange a small share of the steps' time, within all limits. */
export function adviseLocalSteps(costs: RoundCosts): LocalStepsAdvice {
  for (let localSteps = 1; ; localSteps *= 2) {
    const exchange = costs.exchangeSeconds * exchangesPerStep(costs.stepsPerEpoch, localSteps);
    if (exchange <= exchangeShareMax * (costs.computeSeconds + exchange)) return { localSteps, limitedBy: null };
    const limitedBy = limitOnDoubling(localSteps, costs);
    if (limitedBy) return { localSteps, limitedBy };
  }
}

function limitOnDoubling(localSteps: number, costs: RoundCosts): LocalStepsLimit | null {
  const doubled = 2 * localSteps;
  if (costs.shards > localStepsShardsMax) return 'shards';
  if (localSteps >= costs.stepsPerEpoch) return 'epochLength';
  if (doubled > accurateLocalStepsMax(costs.task, costs.steps)) return 'stageLength';
  if (doubled * costs.computeSeconds > roundSecondsMax) return 'roundTime';
  return doubled > advisedLocalStepsMax ? 'maximum' : null;
}

/** One value for all stages, as a preset needs: the largest advised one that keeps the accuracy of every stage. */
export function commonLocalSteps(
  task: TaskName,
  stages: readonly { readonly localSteps: number; readonly steps: number }[],
): number {
  const accurate = Math.min(...stages.map(({ steps }) => accurateLocalStepsMax(task, steps)));
  const advised = Math.max(...stages.map(({ localSteps }) => localSteps));
  return Math.max(1, Math.min(advised, 2 ** Math.floor(Math.log2(accurate))));
}
