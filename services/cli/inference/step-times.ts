// The part of `thaw plan` that estimates each stage's step time and gradient exchange by number of trainers.

import {
  exchangeSeconds,
  type MeasuredStage,
  stepSeconds,
  type Topology,
  trainersToCompare,
} from '@thaw/common/schedule/scale-estimate.ts';
import { linkSpeedText, plural, secondsText } from '@thaw/common/text/number-text.ts';
import type { PlanSummary } from '@thaw/coordinator/plan-summary.ts';
import { scaleTable } from './scale-text.ts';

export interface StageStepTimes {
  readonly name: string;
  readonly estimates: readonly {
    readonly trainers: number;
    /** Includes the exchange. Null if the compute time is unknown. */
    readonly stepSeconds: number | null;
    readonly exchangeSeconds: number;
  }[];
}

/** Estimates steps for up to one trainer per shard. `computeTimes` has an entry per stage, if the speed is known. */
export function stepTimes(
  { stages, data: { shards }, topology }: PlanSummary,
  computeTimes: readonly Pick<MeasuredStage, 'shardSeconds'>[] = [],
): StageStepTimes[] {
  return stages.map(({ name, wireBytes }, index) => {
    const shardSeconds = computeTimes[index]?.shardSeconds;
    const estimates = trainersToCompare(shards).map((trainers) => ({
      trainers,
      stepSeconds:
        shardSeconds === undefined ? null : stepSeconds({ shards, wireBytes, shardSeconds }, trainers, topology),
      exchangeSeconds: exchangeSeconds(trainers, wireBytes, topology),
    }));
    return { name, estimates };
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
