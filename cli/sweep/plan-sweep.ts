// Sweep summary for `thaw plan` and `thaw validate`: the number of trials, their shared stages and the work saved.

import { plural, secondsText, shareText } from '@thaw/common/text/number-text.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { metricTitle } from '@thaw/results/metric-text.ts';
import { type SweepCost, type SweepShape, sweepCost } from '@thaw/sweep/cost.ts';
import { type ParsedSweep, parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { countOf } from '@thaw/sweep/search-space.ts';
import { searchOf } from '@thaw/sweep/suggest.ts';
import { sweepSeconds } from '@thaw/sweep/sweep-seconds.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { prepareSweep, readSweepFile, type SweepChoice } from './read-sweep.ts';
import { trialConcurrency } from './trial-concurrency.ts';

export interface SweepForecast extends SweepCost, SweepShape {
  readonly name: string;
  readonly search: string;
  /** Estimated duration on this machine at typical CPU speed. Null for GPUs and other engines of unknown speed. */
  readonly seconds: number | null;
}

export interface SweepPlanOptions extends SweepChoice {
  /** Measures this machine's speed relative to a typical CPU. If absent, typical speed is assumed. */
  readonly paceOf?: (prepared: PreparedJob) => Promise<number | undefined>;
}

/** Plans the sweep in a file. Throws JobInvalid and any error from preparing its jobs. */
export async function planSweep(
  world: World,
  file: string,
  { paceOf, ...choice }: SweepPlanOptions,
): Promise<SweepForecast & { text: string }> {
  const given = await readSweepFile(world, file, choice);
  const parsed = parseSweep(given);
  const { metadata, spec } = parsed.sweep;
  let first: PreparedJob | undefined;
  const shape = await prepareSweep(world, given, parsed, (prepared) => {
    first ??= prepared;
  });
  const relativeSpeed = (first && (await paceOf?.(first))) ?? 1;
  const cost = sweepCost(spec, shape);
  const seconds = sweepSeconds(spec, shape, cost, spec.atOnce ?? trialConcurrency(shape));
  const plan = {
    name: metadata.name,
    search: searchOf(spec),
    seconds: seconds && seconds / relativeSpeed,
    ...shape,
    ...cost,
  };
  return { ...plan, text: planText(parsed, plan) };
}

function planText({ sweep }: ParsedSweep, plan: SweepForecast): string {
  const { trials, search, rungs, sharedStages, sharedRuns, epochs, wholeEpochs, metric, seconds } = plan;
  const { halving, parameters, testAll, atOnce = trialConcurrency(plan) } = sweep.spec;
  const values = Object.entries(parameters).map(([field, parameter]) => {
    const count = countOf(parameter);
    return `   ${field}: ${Number.isFinite(count) ? plural(count, 'value') : 'a range'}`;
  });
  const rows: readonly (readonly [string, string])[] = [
    [
      'trials',
      `${trials}, ${search === 'grid' ? 'every combination' : `chosen by ${search} search`}, ${atOnce} at once`,
    ],
    [
      'ranked by',
      `${metricTitle(metric)} on the validation set; ${testAll ? 'all are' : 'only the best one is'} tested`,
    ],
    ...(halving && rungs.length > 0
      ? [
          [
            'halving',
            `the best 1 in ${halving.factor} continues after ${rungs.join(', ')} ${rungs.at(-1) === 1 ? 'epoch' : 'epochs'}`,
          ] as const,
        ]
      : []),
    ...(sharedStages > 0
      ? [
          [
            'shared',
            `${sharedStages === 1 ? 'the first stage' : `the first ${sharedStages} stages`}: trained ${plural(sharedRuns, 'time')}, not ${trials}`,
          ] as const,
        ]
      : []),
    ['epochs', `at most ${epochs}; ${trials} full runs take ${wholeEpochs} (${shareText(epochs / wholeEpochs)})`],
    ...(seconds === null ? [] : [['time', `about ${secondsText(seconds)}, less with early stopping`] as const]),
  ];
  return [plan.name, ...values, ...rows.map(([name, text]) => `${name.padEnd(11)}${text}`), ''].join('\n');
}
