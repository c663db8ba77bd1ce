// Evaluates this member's share of a split's fixed, numbered parts. Each part is computed in batches of a fixed shape and
// summed separately in fixed point, so its result does not depend on the trainer. A part's owner computes all test-time
// views of its samples and scores their mean prediction.

import type { ChunkedVideo, SetName } from '@thaw/common/data/manifest.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Label, LabelColumn } from '@thaw/common/labels/label.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import type { Evaluated, StageProgram } from '@thaw/engine/engine.ts';
import { predictWindows } from '@thaw/engine/sliding-windows.ts';
import type { Evaluate__Output } from '@thaw/proto/gen/thaw/v1/Evaluate.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { EvaluatedPart__Output } from '@thaw/proto/gen/thaw/v1/EvaluatedPart.ts';
import { countNearDuplicate } from '@thaw/tasks/evaluation/near-duplicates.ts';
import { newTally, type Tally } from '@thaw/tasks/evaluation/totals.ts';
import { framingsOf, meanOutputs, type TestViews } from '@thaw/tasks/modalities/test-views.ts';
import { type JackknifeTally, jackknifeTally } from '@thaw/tasks/objectives/jackknife.ts';
import type { Accumulator, EvaluationRequest } from '@thaw/tasks/objectives/objective.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { framedRef, type SampleRef } from '../cache/level.ts';
import type { Upcoming } from '../cache/read-ahead.ts';
import type { DuplicateCheck } from '../duplicates/near-duplicates.ts';
import type { ProgressBoard } from '../link/progress-board.ts';
import { type BatchSource, batchOf, prepareBatches } from '../stage/batch-source.ts';
import { listedFrom } from './reading-order.ts';

/**
 * Maximum loss of one sample. A larger loss indicates divergence, and could not be summed exactly over a large split.
 */
const sampleLossMax = 2 ** 20;

export interface EvaluationOptions extends Pick<EvaluationRequest, 'isForThresholds' | 'confidenceThreshold'> {
  readonly set: SetName;
  /** The sample indices of each part that this member owns. */
  readonly parts: ReadonlyMap<number, readonly number[]>;
  /** Number of samples in the whole split. */
  readonly samples: number;
  /** The labels of the given samples. */
  readonly labels: (refs: readonly SampleRef[]) => LabelColumn;
  /** Additional calibration temperatures to compute the loss at. Test-set confidences use the first one. */
  readonly temperatures: readonly number[];
  /** The test-time views of each sample; absent for a single view. */
  readonly views?: TestViews | undefined;
  /** The whole videos, if the samples are chunks. */
  readonly videos?: readonly ChunkedVideo[] | undefined;
  /** Whether to accumulate the groups from which confidence intervals are estimated. */
  readonly needsJackknife?: boolean;
  readonly blockSize: number;
  readonly program: StageProgram;
  readonly features: BatchSource;
  readonly duplicates?: DuplicateCheck | undefined;
  /** The samples that are read after the evaluation. */
  readonly later?: Upcoming | undefined;
  readonly board: ProgressBoard;
  readonly checkCanceled: () => Promise<void>;
}

/** The sums so far. They are consistent whenever the evaluation can be canceled, so that a later call can continue it. */
export interface EvaluationProgress {
  readonly counting: Accumulator;
  readonly jackknife: JackknifeTally | null;
  readonly parts: Map<number, PartProgress>;
}

interface PartProgress {
  readonly tally: Tally;
  count: number;
  badSamples: number;
  leftOut: number;
  videos: number;
}

export function beginEvaluation(options: EvaluationOptions): EvaluationProgress {
  const { set, temperatures, samples, program, isForThresholds, confidenceThreshold } = options;
  // The test measures the output of `thaw predict`. Validation runs in every epoch, and chunks cost half as much.
  const isByVideo = set === 'test' && options.videos !== undefined;
  const counting = program.counting({
    isByVideo,
    temperatures,
    samples,
    isTest: set === 'test',
    isForThresholds,
    confidenceThreshold,
  });
  const jackknife = options.needsJackknife
    ? jackknifeTally(options, () => program.counting({ temperatures: [], samples, isTest: false, isByVideo }))
    : null;
  return { counting, jackknife, parts: new Map() };
}

/** Evaluates the samples that `progress` lacks, and returns the sums of all. */
export async function evaluateParts(
  options: EvaluationOptions,
  progress = beginEvaluation(options),
): Promise<Evaluated__Output> {
  const { counting, jackknife } = progress;
  invariant(
    [...progress.parts.keys()].every((part) => options.parts.has(part)),
    'a continued evaluation has lost a part',
  );
  const sorted = [...options.parts].sort(([a], [b]) => a - b);
  const remaining = sorted.flatMap(([part, rows]) => rows.slice(samplesIn(progress.parts.get(part))));
  const order = inViews(refsOf(options.set, remaining), options.views);
  const total = sorted.reduce((sum, [, rows]) => sum + rows.length, 0);
  let position = 0;
  const advance = (rows: number): Upcoming => {
    position += rows;
    return listedFrom(order, position, options.later);
  };
  await options.features.fill(order);
  await options.duplicates?.prepare(refsOf(options.set, remaining));
  options.board.enter('evaluate', total);
  options.board.set({ done: total - remaining.length });
  const parts: EvaluatedPart__Output[] = [];
  for (const [part, rows] of sorted) {
    const sums = progress.parts.get(part) ?? { tally: newTally(), count: 0, badSamples: 0, leftOut: 0, videos: 0 };
    progress.parts.set(part, sums);
    parts.push(await evaluatePart({ part, rows, sums, counting, jackknife, advance }, options));
  }
  return { parts, counts: counting.counts(), ...(jackknife && { jackknife: jackknife.totals() }) };
}

function samplesIn(sums: PartProgress | undefined): number {
  return sums ? sums.count + sums.badSamples + sums.leftOut : 0;
}

/** Returns the options that a coordinator's directive determines. */
export function requestedBy(
  { split, temperatures, isForThresholds, confidenceThreshold }: Evaluate__Output,
  task: TaskName,
) {
  const needsJackknife = split === 'test' && objectiveOf(task).evaluation.proportion === undefined;
  return { temperatures, isForThresholds, confidenceThreshold, needsJackknife };
}

interface Part {
  readonly part: number;
  readonly rows: readonly number[];
  readonly sums: PartProgress;
  readonly counting: Accumulator;
  readonly jackknife: JackknifeTally | null;
  /** Moves on by a number of rows, and returns the samples after them. */
  advance(rows: number): Upcoming;
}

async function evaluatePart(
  { part, rows, sums, counting, jackknife, advance }: Part,
  options: EvaluationOptions,
): Promise<EvaluatedPart__Output> {
  const { blockSize, labels, set } = options;
  const { tally } = sums;
  for (let start = samplesIn(sums); start < rows.length; start += blockSize) {
    const refs = refsOf(set, rows.slice(start, start + blockSize));
    const upcoming = advance(refs.length * framingsOf(options.views).length);
    const sampleLabels = labels(refs);
    const truths = Array.from(
      { length: blockSize },
      (_, row): Label => sampleLabels[row] ?? (sampleLabels[0] as Label),
    );
    const { outputs: predictions, losses, present } = await evaluateBlock({ refs, upcoming, truths }, options);
    const matches = await options.duplicates?.matches(refs.filter((_, row) => present[row]));
    const size = predictions.length / blockSize;
    for (const [row, { index: sample }] of refs.entries()) {
      if (!present[row]) {
        sums.badSamples += 1;
        continue;
      }
      const match = matches?.shift();
      if (match) countNearDuplicate(tally, { sample, ...match });
      if (match && options.duplicates?.leavesOut) {
        sums.leftOut += 1;
        continue;
      }
      sums.count += 1;
      const loss = checkedLoss(losses[row] as number, `${set} sample ${sample}`);
      tally.add('loss', loss);
      const outputs = predictions.subarray(row * size, (row + 1) * size);
      const evaluated = { sample, label: truths[row] as Label, loss, outputs };
      counting.add(tally, evaluated);
      jackknife?.add(evaluated);
    }
    options.board.tick(refs.length);
    await options.checkCanceled();
  }
  if (counting.addVideo) {
    // A video belongs to the part that has its first chunk.
    const own = new Set(rows);
    for (const video of options.videos?.filter((one) => own.has(one.rows[0] as number)).slice(sums.videos) ?? []) {
      const outputs = await predictVideo(video, options);
      sums.videos += 1;
      if (!outputs) continue;
      counting.addVideo(tally, { ...video, outputs });
      jackknife?.addVideo({ ...video, outputs });
    }
  }
  const { count, badSamples, leftOut } = sums;
  return { part, count, badSamples, ...(leftOut > 0 && { leftOut }), ...tally.totals() };
}

/** Computes the outputs for a whole video as `thaw predict` does. Returns null if the video is unreadable. */
async function predictVideo(
  { rows, windows, windowsPerChunk: count }: ChunkedVideo,
  { set, features: source, program, blockSize, board, checkCanceled }: EvaluationOptions,
): Promise<Float32Array | null> {
  const features: Float32Array[] = [];
  let isReadable = false;
  for (const ref of refsOf(set, rows)) {
    await source.prepare([ref]);
    const chunk = source.rows([ref], 1);
    const floats = chunk.features.length / count;
    for (let i = 0; i < count; i++) features.push(chunk.features.slice(i * floats, (i + 1) * floats));
    isReadable ||= chunk.present[0] === true;
    board.tick(0);
    await checkCanceled();
  }
  return isReadable ? predictWindows(program, { features: features.slice(0, windows), blockSize, count }) : null;
}

interface Block {
  readonly refs: readonly SampleRef[];
  readonly upcoming: Upcoming;
  /** A label for each row of the block, including padding rows. */
  readonly truths: LabelColumn;
}

/** Computes a block's predictions and losses, view by view. A sample is present only if all its views are readable. */
async function evaluateBlock(
  { refs, upcoming, truths }: Block,
  { views, features: source, program, blockSize, checkCanceled }: EvaluationOptions,
): Promise<Evaluated & { readonly present: readonly boolean[] }> {
  const framings = framingsOf(views);
  const blocks = framings.map((framing) => refs.map((ref) => framedRef(ref, framing)));
  const viewOutputs: Float32Array[] = [];
  let present = refs.map(() => true);
  for (const [view, block] of blocks.entries()) {
    await prepareBatches(source, block, listedFrom(blocks.slice(view + 1).flat(), 0, upcoming));
    const rows = batchOf(source, block, blockSize);
    if (!views) return { ...program.evaluate(rows.features, truths), present: rows.present };
    viewOutputs.push(program.outputs(rows.features));
    present = present.map((isPresent, row) => isPresent && rows.present[row] === true);
    await checkCanceled();
  }
  const predictions = meanOutputs(viewOutputs);
  return { outputs: predictions, losses: program.lossesOf(predictions, truths), present };
}

/** Expands samples to all their test-time views. A sample's views are adjacent, so its file is downloaded once. */
export function inViews(refs: readonly SampleRef[], views: TestViews | undefined): SampleRef[] {
  const framings = framingsOf(views);
  return refs.flatMap((ref) => framings.map((framing) => framedRef(ref, framing)));
}

function checkedLoss(loss: number, what: string): number {
  if (Number.isNaN(loss)) throw new ThawError('NonFinite', `the output for ${what} is NaN`);
  if (loss <= sampleLossMax) return loss;
  throw new ThawError(
    'NonFinite',
    `the loss of ${what} is ${loss}; expected at most ${sampleLossMax}: training has diverged, and a lower ` +
      'learningRate or gradientClip usually helps',
  );
}

function refsOf(set: SetName, rows: readonly number[]): SampleRef[] {
  return rows.map((index) => ({ set, index, view: 0 }));
}
