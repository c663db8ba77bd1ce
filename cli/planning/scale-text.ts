// Formats the scaling estimates of `thaw plan --measure`: first-pass and epoch times by number of trainers, the
// bottleneck, and the fastest number of trainers.

import { bytesText, plural, secondsText } from '@thaw/common/text/number-text.ts';
import type { PlanSummary, StageSummary } from '@thaw/plan/plan-summary.ts';
import { regularStages, stageShards } from '@thaw/schedule/resolved-stage.ts';
import {
  bestTrainers,
  estimateStage,
  type MeasuredPass,
  type MeasuredStage,
  type MeasuredTimes,
  passSeconds,
  type StageEstimate,
  trainersToCompare,
} from '@thaw/schedule/scale-estimate.ts';
import { elideEnd, widest } from '@thaw/terminal/text-columns.ts';

export interface ScaleSummary extends MeasuredTimes {
  readonly stages: readonly StageScale[];
}

export interface StageScale extends MeasuredStage {
  readonly name: string;
  readonly estimates: readonly StageEstimate[];
  /** The number of trainers with the shortest epoch. */
  readonly bestTrainers: number;
}

/**
 * Estimates each stage for up to `trainersMax` trainers. Trainers beyond the number of shards still speed up the first
 * pass.
 */
export function scaleSummary(
  plan: PlanSummary,
  { readSeconds, computingShare, peakBytes, stages }: MeasuredTimes,
  trainersMax: number,
): ScaleSummary {
  return {
    readSeconds,
    computingShare,
    peakBytes,
    stages: regularStages(plan.stages).map((stage, index) => {
      const measured = stages[index] ?? { frozenSeconds: 0, shardSeconds: 0 };
      const size = { ...stage, shards: stageShards(plan.data, stage), passes: passesOf(plan, stage) };
      const estimates = trainersToCompare(Math.max(plan.data.shards, trainersMax)).map((trainers) =>
        estimateStage(size, { readSeconds, computingShare, stage: measured }, trainers, plan.topology),
      );
      return { name: stage.name, ...measured, estimates, bestTrainers: bestTrainers(estimates) };
    }),
  };
}

/** Counts forward passes through the frozen layers. Long videos count one per window, which is the measured unit. */
function passesOf({ data }: PlanSummary, { storedBefore, cacheBytes, viewsMet }: StageSummary): number {
  const { train, validation } = data.windows ?? data.samples;
  return storedBefore || cacheBytes === 0 ? 0 : train * viewsMet + validation;
}

const nameCells = 20;

/** The estimates as lines that fit 80 columns. */
export function scaleLines({ readSeconds, computingShare, peakBytes, stages }: ScaleSummary): string[] {
  const trainers = stages[0]?.estimates.map((estimate) => estimate.trainers) ?? [];
  const passes = stages.filter(({ estimates }) => (estimates[0]?.firstPassSeconds ?? 0) > 0);
  const rows = [
    { head: 'trainers', cells: trainers.map(String) },
    ...passes.map(({ name, estimates }) => ({
      head: `first pass, ${name}`,
      cells: estimates.map(({ firstPassSeconds }) => secondsText(firstPassSeconds)),
    })),
    ...stages.map(({ name, estimates }) => ({
      head: `epoch, ${name}`,
      cells: estimates.map(({ epochSeconds }) => secondsText(epochSeconds)),
    })),
  ];
  return [
    '',
    `loading a sample takes ${millisecondsText(readSeconds)}; peak compute memory is ${bytesText(peakBytes)}`,
    'estimates assume trainers as fast as this one, and the network above',
    ...scaleTable(rows),
    ...passes.map(
      (stage) =>
        `the first pass of ${stage.name} is limited by ${bottleneckText({ readSeconds, computingShare, stage })}`,
    ),
    ...stages.map(({ name, bestTrainers: best }) => `an epoch of ${name} is fastest with ${plural(best, 'trainer')}`),
  ];
}

/** Formats rows with one cell per number of trainers. A table wider than 80 columns keeps its first and last cells. */
export function scaleTable(rows: readonly { readonly head: string; readonly cells: readonly string[] }[]): string[] {
  const width = Math.max(7, widest(rows.flatMap(({ cells }) => cells)) + 1);
  const shown = Math.floor((80 - nameCells) / width);
  return rows.map(({ head, cells }) => {
    const kept = cells.length > shown ? [...cells.slice(0, shown - 1), cells.at(-1) as string] : cells;
    return `${elideEnd(head, nameCells).padEnd(nameCells)}${kept.map((cell) => cell.padStart(width)).join('')}`;
  });
}

function bottleneckText(measured: MeasuredPass): string {
  const [{ readSeconds }, { frozenSeconds }] = [measured, measured.stage];
  const share = Math.round((100 * Math.max(readSeconds, frozenSeconds)) / passSeconds(measured));
  return `${readSeconds > frozenSeconds ? 'reading and decoding' : 'the frozen layers'}: ${share} % of its time`;
}

function millisecondsText(seconds: number): string {
  return `${(1000 * seconds).toFixed(1)} ms`;
}
