// The command `thaw lr-find JOB`, a learning-rate range test of the job's first stage. It trains from the job's initial
// weights while increasing the learning rate every step, reports the loss curve, and saves nothing.

import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { testRange } from '@thaw/inference/process/inference-process.ts';
import type { Notice, RangeResult } from '@thaw/inference/process/messages.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import {
  defaultRateRange,
  type RateRange,
  rangeStepsMax,
  rangeStepsMin,
  suggestedRate,
} from '@thaw/schedule/range-test.ts';
import { isRecipeHead, type ResolvedStage, stageShards } from '@thaw/schedule/resolved-stage.ts';
import { ensureEngine } from '@thaw/terminal/command/ensure-components.ts';
import { integerBetween } from '@thaw/terminal/command/options.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { progressLine } from '@thaw/terminal/progress-line.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command, InvalidArgumentError } from 'commander';
import { type RangeTestResult, rangeTestJson, rangeTestText } from '../planning/lr-range-text.ts';
import { prepareFile, requireLocalData } from './prepare-file.ts';

interface LrFindOptions extends RateRange {
  readonly json: boolean;
}

export function lrFindCommand(world: World): Command {
  return new Command('lr-find')
    .summary('suggest a learning rate with a range test')
    .description("suggest a learning rate for a job's first stage with a range test; nothing is saved")
    .argument('<job>', 'job file (YAML)')
    .option('--from <rate>', 'learning rate of the first step', positiveNumber, defaultRateRange.from)
    .option('--to <rate>', 'learning rate of the last step', positiveNumber, defaultRateRange.to)
    .option('--steps <n>', `number of steps, ${rangeStepsMin} to ${rangeStepsMax}`, stepCount, defaultRateRange.steps)
    .option('--json', 'print JSON, including the loss of every step', false)
    .action(async (job: string, options: LrFindOptions, command: Command) => {
      if (options.from >= options.to) {
        command.error(`error: option '--to <rate>': found ${options.to}; expected more than --from, ${options.from}`);
      }
      const found = await findRate(world, job, options);
      writeText(world.stdout, options.json ? rangeTestJson(found) : rangeTestText(found));
    });
}

async function findRate(world: World, job: string, { from, to, steps }: RateRange): Promise<RangeTestResult> {
  const prepared = await prepareFile(world, job, { keepsDigests: false });
  requireLocalData(job, prepared, 'the range test runs');
  const stage = prepared.job.stages[0] as ResolvedStage;
  if (isRecipeHead(prepared.job.stages, 0) && !['sgd', 'momentum'].includes(stage.optimizer.kind))
    writeText(
      world.stderr,
      'warning: this tests the head stage, but train.optimizer sets the rate of the LoRA stage\n',
    );
  const { points, ended, engineClass } = await trainWithRange(world, prepared, { from, to, steps });
  return {
    name: prepared.job.name,
    stage: stage.name,
    optimizer: stage.optimizer.kind,
    engine: engineClass.engine,
    batch: stage.microBatch * stageShards(prepared.job.data, stage),
    learningRate: stage.learningRate,
    range: { from, to, steps },
    points,
    ended,
    suggestion: suggestedRate(points, steps),
  };
}

async function trainWithRange(world: World, prepared: PreparedJob, range: RateRange): Promise<RangeResult> {
  const { job, graph, weights, manifest, dataRoot } = prepared;
  await ensureEngine(job.trainers, world.env);
  const progress = progressLine(world.stderr, systemClock);
  const bad = new Set<string>();
  const onNotice = (notice: Notice): void => {
    if (notice.kind === 'badSample') bad.add(notice.id);
    else if (notice.kind === 'progress')
      progress.show(notice.phase === 'step' ? 'step' : 'computed', notice.done, notice.total);
  };
  try {
    return await testRange(
      { job, graph, weights, manifest: writeManifest(manifest), dataRoot, range },
      world.env,
      onNotice,
    );
  } finally {
    progress.clear();
    if (bad.size > 0) {
      const are = bad.size === 1 ? 'is' : 'are';
      writeText(world.stderr, `warning: ${plural(bad.size, 'sample')} cannot be decoded and ${are} skipped\n`);
    }
  }
}

function positiveNumber(text: string): number {
  const value = Number(text);
  if (text.trim() !== '' && Number.isFinite(value) && value > 0) return value;
  throw new InvalidArgumentError(`found "${text}"; expected a positive number, such as 1e-7`);
}

const stepCount = integerBetween(rangeStepsMin, rangeStepsMax);
