// The part of `thaw plan` that estimates each stage's step time and gradient exchange by number of trainers.

import { linkSpeedText, plural, secondsText } from '@thaw/common/text/number-text.ts';
import type { PlanSummary } from '@thaw/plan/plan-summary.ts';
import { trainersToCompare } from '@thaw/schedule/scale-estimate.ts';
import { type StepCost, stepTime, type Topology } from '@thaw/schedule/step-time.ts';
import { scaleTable } from './scale-text.ts';

export interface StageStepTimes {
  readonly name: string;
  readonly estimates: readonly {
    readonly trainers: number;
    /** Includes the exchange, which is spread over the steps of a round. Null if the compute time is unknown. */
    readonly stepSeconds: number | null;
    readonly exchangeSeconds: number;
  }[];
}

/** Estimates steps for up to one trainer per shard. `costOf` returns a stage's compute time, if it is known. */
export function stepTimes(
  { stages, data: { shards }, topology }: PlanSummary,
  costOf: (stage: number, trainers: number) => StepCost | undefined,
): StageStepTimes[] {
  return stages.map((stage, index) => {
    const estimates = trainersToCompare(shards).map((trainers) => {
      const cost = costOf(index, trainers);
      const time = stepTime({ ...stage, shards, shardSeconds: 0, ...cost }, trainers, topology);
      return { trainers, stepSeconds: cost ? time.stepSeconds : null, exchangeSeconds: time.exchangeSeconds };
    });
    return { name: stage.name, estimates };
  });
}

/** The estimates as lines that fit 80 columns. */
export function stepTimeLines(stages: readonly StageStepTimes[], topology: Topology): string[] {
  const columns = stages[0]?.estimates ?? [];
  const isComputeKnown = columns.every((one) => one.stepSeconds !== null);
  const rows = stages.flatMap(({ name, estimates }) => {
    const exchanges = estimates.map((one) => timeText(one.exchangeSeconds));
    if (!isComputeKnown) return [{ head: `exchange, ${name}`, cells: exchanges }];
    return [
      { head: `step, ${name}`, cells: estimates.map((one) => timeText(one.stepSeconds ?? 0)) },
      { head: '  of which exchange', cells: exchanges },
    ];
  });
  return [
    '',
    `step time at ${linkSpeedText(topology.linkBitsPerSecond)} with ${plural(topology.trainersPerNode, 'trainer')} per node`,
    ...scaleTable([{ head: 'trainers', cells: columns.map(({ trainers }) => String(trainers)) }, ...rows]),
    ...(isComputeKnown ? [] : ['run with `--measure` to include the compute time']),
  ];
}

function timeText(seconds: number): string {
  return seconds < 1 ? `${Math.round(1000 * seconds)} ms` : secondsText(seconds);
}
