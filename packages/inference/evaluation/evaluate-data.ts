// Implements `thaw evaluate`.

import { PieceList } from '@thaw/common/data/columns.ts';
import { timeRangeOf } from '@thaw/common/data/manifest.ts';
import type { TrainedSamples } from '@thaw/common/data/trained-samples.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { chunksIn } from '@thaw/datasets/chunking/chunk-videos.ts';
import { eosTokenFor } from '@thaw/datasets/eos-token.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import { readFingerprints, readTrainedSamples } from '@thaw/results/trained-samples.ts';
import type { Windowing } from '@thaw/tasks/modalities/modality.ts';
import type { TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { labelRulesOf, modalityOf, nounOf } from '@thaw/tasks/tasks.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import { loggedProgress } from '@thaw/terminal/progress-line.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { InferenceContext } from '../inference-context.ts';
import { type LabeledData, readLabeledData } from '../inputs/labeled-data.ts';
import { listingOptions } from '../inputs/list-inputs.ts';
import { watchVideoLengths } from '../inputs/long-videos.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import { requireSequences, tokenizeSequences } from '../inputs/tokenize-sequences.ts';
import { type Device, type DeviceChoice, prepareDevice } from '../model/device-choice.ts';
import { openModelAt } from '../model/model-location.ts';
import { readsPairs, type TrainedModel } from '../model/open-trained-model.ts';
import { withInference } from '../process/inference-process.ts';
import type { LabeledSamples, Notice } from '../process/messages.ts';
import {
  type BadSample,
  type BadWindow,
  badSampleText,
  type Evaluation,
  evaluationOf,
  evaluationText,
  withBadWindows,
} from './evaluation.ts';
import { requireFewLostSamples } from './lost-samples.ts';

export interface EvaluateOptions extends DeviceChoice {
  readonly json: boolean;
  /** Whether to score the samples that the model was trained on too. */
  readonly includeSeen?: boolean;
}

export async function evaluateData(
  context: InferenceContext,
  out: string,
  data: string,
  options: EvaluateOptions,
): Promise<void> {
  const { world } = context;
  const result = await openModelAt(context, out, { needsFingerprints: !options.includeSeen });
  const { trainedSamplesFile: record } = result;
  const trained = record === undefined || options.includeSeen ? undefined : await readRecord(record);
  const {
    split,
    leftOut,
    missing = [],
    ...listed
  } = await readLabeledData(data, {
    ...listingOptions(context),
    fetching: downloadReporter(world),
    task: result.task,
    labels: result.labels,
    columns: result.columns,
    ignore: result.ignore,
    trained,
    endMark: await eosTokenFor(result.task, (result.preprocessing as Partial<TextSettings>).tokenizer),
    hasPairs: readsPairs(result),
    skeleton: modelOutput(result.graph).skeleton,
  });
  const work = { result, device: await prepareDevice(options, world) };
  const files = namedFiles(listed);
  context.downloads.expect(files);
  await watchVideoLengths(context, files, result);
  const needsTokenizing = labelRulesOf(result.task).textLayout !== undefined;
  const samples = { ...listed, ...(!needsTokenizing && trained?.prints && { trainedPrints: trained.prints }) };
  const scored = await (needsTokenizing ? evaluateTexts : evaluate)(context, { ...work, samples });
  const absent = missing.map((id) => ({ id, reason: 'the file does not exist' }));
  const counts = (leftOut || scored.leftOut) && { ...scored.leftOut, seen: 0, newClasses: 0, ...leftOut };
  const evaluation = { ...scored, ...(counts && { leftOut: counts }), badSamples: [...scored.badSamples, ...absent] };
  for (const sample of evaluation.badSamples) writeText(world.stderr, `${badSampleText(sample)}\n`);
  if (evaluation.count === 0) {
    if (scored.leftOut)
      throw (await import('../inputs/unseen-samples.ts')).allSeenError(data, listed.ids.length + (leftOut?.seen ?? 0));
    throw new ThawError('DataInvalid', `DATA: none of ${listed.ids.length} samples can be decoded`);
  }
  requireFewLostSamples(listed, scored.badSamples, result);
  const { name, task, testViews } = result;
  const json = { name, data, split, ...(testViews && { testViews }), ...evaluation };
  writeText(
    world.stdout,
    options.json ? `${JSON.stringify(json, null, 2)}\n` : evaluationText(evaluation, nounOf(task), testViews),
  );
}

async function readRecord(file: string): Promise<TrainedSamples | undefined> {
  const record = await readTrainedSamples(file);
  return record && { ...record, prints: await readFingerprints(file) };
}

interface EvaluationInput {
  readonly result: TrainedModel;
  readonly samples: LabeledData;
  readonly device: Device;
}

/** Tokenizes texts into sequences, as in training, and evaluates them. */
async function evaluateTexts(
  context: InferenceContext,
  { result, samples: texts, device }: EvaluationInput,
): Promise<Evaluation> {
  const { world, scratch: folder, downloads: access } = context;
  const progress = loggedProgress(world.stderr, systemClock);
  const onProgress = (done: number, total: number): void => progress.show('tokenized', done, total);
  const tokenized = await tokenizeSequences(texts, { result, folder, access, onProgress });
  progress.clear();
  requireSequences(tokenized);
  const { samples, preprocessing, badSamples } = tokenized;
  return { ...(await evaluate(context, { result: { ...result, preprocessing }, samples, device })), badSamples };
}

async function evaluate(
  { world, downloads, ending }: InferenceContext,
  { result, samples, device }: EvaluationInput,
): Promise<Evaluation> {
  const { task, graph, weights, preprocessing, temperature, testViews, loss } = result;
  const { engine, gpus, env } = device;
  const progress = loggedProgress(world.stderr, systemClock);
  const [badSamples, badWindows]: [BadSample[], BadWindow[]] = [[], []];
  const notify = (notice: Notice): void => {
    if (notice.kind === 'badSample') badSamples.push({ id: notice.id, reason: notice.reason });
    else if (notice.kind === 'badWindow') badWindows.push(notice);
    else if (notice.kind === 'progress')
      progress.show(notice.phase === 'features' ? 'computed' : 'evaluated', notice.done, notice.total);
    else if (notice.kind === 'textsCut') {
      const { texts, of, read } = notice;
      const found = `${texts} of ${plural(of, 'text')} exceeded the maximum sequence length`;
      writeText(world.stderr, `warning: ${found}: truncated to the first ${read} tokens\n`);
    }
  };
  const model = { graph, weights, preprocessing, temperature, testViews, task, loss, engine, gpus };
  const windowing = modalityOf(task).windows?.(preprocessing);
  const rows = windowing ? videoParts(samples, windowing) : samples;
  ending.throwIfAborted();
  try {
    const evaluated = await withInference(
      { ...model, isExact: true, lend: downloads.lend },
      env,
      (inference) =>
        inference.evaluate(
          { ...rows, confidenceThreshold: result.confidenceThreshold, trainedPrints: samples.trainedPrints },
          notify,
        ),
      ending,
    );
    const described = badSamples.sort(byId).map((sample) => withBadWindows(sample, badWindows));
    return evaluationOf(evaluated, result, { ...rows, badSamples: described });
  } finally {
    progress.clear();
  }
}

function namedFiles(samples: LabeledSamples): NamedFile[] {
  return samples.ids.map((name, index) => ({
    name,
    file: samples.files[index] as string,
    piece: samples.pieces?.[index],
    timeRange: timeRangeOf(samples, index),
  }));
}

function byId(a: BadSample, b: BadSample): number {
  return compareNames(a.id, b.id);
}

/** Splits long videos for evaluation in the same way as a job's test does, so that both report the same metrics. */
export function videoParts(videos: LabeledSamples, windowing: Windowing): LabeledSamples {
  const segments = new PieceList();
  for (const one of videos.regions ?? []) segments.push(one);
  const columns = { ...videos, paths: videos.files, byteLengths: [], regions: segments.packed() };
  const {
    ids,
    paths,
    labels,
    timeRanges = [],
    regions = [],
    videos: whole = [],
  } = chunksIn(columns, 'test', windowing);
  return {
    ids: [...ids],
    files: [...paths],
    labels: [...labels],
    timeRanges: [...timeRanges],
    regions: [...regions],
    videos: whole,
  };
}
