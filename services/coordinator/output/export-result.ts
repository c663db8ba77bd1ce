// Exports the trained model to OUT in the requested formats, with labels, preprocessing and a model card. The report is
// written last, because its presence marks the export as complete. Does not need TensorFlow.

import { existsSync } from 'node:fs';
import { countsByClass } from '@thaw/common/data/class-counts.ts';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { Clock } from '@thaw/common/system/clock.ts';
import { writeFileAtomic, writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { withSafetensors } from '@thaw/common/tensors/safetensors-file.ts';
import { slotPrefix } from '@thaw/common/tensors/state-names.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { csvText } from '@thaw/common/text/csv-text.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { withoutAdapters } from '@thaw/graph/adapters/adapters.ts';
import { mergeAdapters } from '@thaw/graph/adapters/merge-adapters.ts';
import { withDefaultBlocks } from '@thaw/graph/block-size.ts';
import { withoutPackedAttention } from '@thaw/graph/packed-attention.ts';
import { stageGraph } from '@thaw/graph/stages/stage-parts.ts';
import { foldStandardization, withoutStandardization } from '@thaw/graph/standardization.ts';
import { chosenModel, seededWeights } from '@thaw/job/chosen-model.ts';
import { hashSplitOf } from '@thaw/job/resolve.ts';
import type { ExportableModel } from '@thaw/models/exportable-model.ts';
import { writeForPeft } from '@thaw/models/peft/peft-files.ts';
import { possibleFormats, withReadable } from '@thaw/models/require-formats.ts';
import { writeModel } from '@thaw/models/write-model.ts';
import { adviceFor } from '@thaw/pages/report/advice.ts';
import { shownFormats } from '@thaw/pages/report/card-exports.ts';
import { modelCard } from '@thaw/pages/report/model-card.ts';
import { makeReportPage } from '@thaw/pages/report/page/make-report-page.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { concernsOf } from '@thaw/results/concerns.ts';
import type { BlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { finalWeights, weightsDigest } from '@thaw/results/output-folder/final-weights.ts';
import type { Report } from '@thaw/results/report.ts';
import { modelFolderFiles, type ResultFiles, resultFiles } from '@thaw/results/result-files.ts';
import { readTrainedSamples, writeTrainedSamples } from '@thaw/results/trained-samples.ts';
import { resampling } from '@thaw/tasks/modalities/resampling.ts';
import { promptTurns } from '@thaw/tasks/modalities/texts/conversation.ts';
import { withoutEmptyReasoning } from '@thaw/tasks/modalities/texts/empty-reasoning.ts';
import { storedQuestionsVersion } from '@thaw/tasks/modalities/texts/held-out-questions.ts';
import {
  type ChatSettings,
  quotedTokens,
  stopTokensOf,
  type TextSettings,
} from '@thaw/tasks/modalities/texts/text-settings.ts';
import { openChatTokenizer, openTokenizer } from '@thaw/tasks/modalities/texts/tokenize.ts';
import {
  type StoredCalibration,
  storedCalibrationVersion,
} from '@thaw/tasks/objectives/classification/stored-calibration.ts';
import { storedThresholds, storedThresholdsVersion } from '@thaw/tasks/objectives/multi-label/stored-thresholds.ts';
import { badSamplesListedMax } from '../core/stages/bad-samples.ts';
import { chosenWeights } from '../core/state/accepted-stages.ts';
import type { JobState, SeenBadSamples } from '../core/state/state.ts';
import { saveTrainedTensors } from '../repeat/served-model.ts';
import type { ResultExporter } from '../runtime/ports.ts';
import { buildReport, testedFold } from './build-report.ts';
import { duplicateReport } from './duplicate-report.ts';
import { writeLabelReview } from './label-review/write-review.ts';
import { uploadModel } from './model-upload.ts';

export interface ExportOptions {
  readonly out: string;
  readonly prepared: PreparedJob;
  readonly blobs: BlobStore;
  readonly clock: Pick<Clock, 'wall'>;
  /** The folder of `output.modelUri`. */
  readonly modelBucket?: BucketRoot | undefined;
}

function missingSamples({ missing }: PreparedJob): Pick<Report, 'missingSamples'> {
  if (missing.length === 0) return {};
  return { missingSamples: { count: missing.length, listed: missing.slice(0, badSamplesListedMax) } };
}

/** The report lists only the first bad samples. */
async function writeBadSamples(file: string, samples: SeenBadSamples): Promise<void> {
  if (samples.length === 0) return;
  const rows = samples.map(({ split, id, reason, skippedFromStep = '' }) => [split, id, reason, skippedFromStep]);
  await writeFileAtomic(file, csvText(['split', 'id', 'reason', 'skippedFromStep'], rows), 'writing the bad samples');
}

async function writeQuestions(file: string, { questions = [] }: PreparedJob): Promise<void> {
  if (questions.length === 0) return;
  await writeJsonAtomic(file, { version: storedQuestionsVersion, questions }, 'writing the held-out questions');
}

async function writeThresholds(file: string, state: JobState, classes: readonly string[]): Promise<void> {
  const { thresholds, confidenceThreshold: confidence } = state;
  if (!thresholds && confidence === undefined) return;
  const stored = thresholds ? storedThresholds(thresholds, classes) : { version: storedThresholdsVersion, confidence };
  await writeJsonAtomic(file, stored, 'writing the thresholds');
}

export function resultExporter(options: ExportOptions): ResultExporter {
  const { blobs } = options;
  return {
    async export(state, badSamples = []) {
      await writeBadSamples(resultFiles(options.out).badSamples, badSamples);
      const prepared = asTrained(options.prepared, state);
      const { digest } = chosenWeights(state).stored;
      const what = `state ${digest}`;
      const isIgnored = (name: string): boolean => name.startsWith(slotPrefix);
      const result = await withSafetensors(await blobs.file(digest), { what, isIgnored }, (stored) =>
        writeResult(state, finalWeights(prepared.graph, prepared.weights, stored, what), { ...options, prepared }),
      );
      if (options.modelBucket) await uploadModel(options.modelBucket, prepared.job.name, options.out);
      return result;
    },
  };
}

/** The job with the model of the exported stage: the chosen head, and no adapters if their stage was rolled back. */
function asTrained(prepared: PreparedJob, state: JobState): PreparedJob {
  const { job, graph } = state.head ? chosenModel(prepared, state.head) : prepared;
  const weights = state.head ? new Map([...prepared.weights, ...seededWeights({ job, graph })]) : prepared.weights;
  return { ...prepared, job, graph: stageGraph(graph, job.stages[chosenWeights(state).stage] ?? {}), weights };
}

async function writeResult(state: JobState, trained: Weights, options: ExportOptions) {
  const { out, prepared, blobs, clock } = options;
  const startedAt = clock.wall();
  const weights = foldStandardization(prepared.graph, mergeAdapters(prepared.graph, trained));
  const { data } = prepared.job;
  const nearDuplicates = data.nearDuplicates && duplicateReport(state, prepared.manifest, data.split.isOfficial);
  const facts = {
    weightsDigest: weightsDigest(weights),
    dataDigest: prepared.manifest.digest,
    modelDigest: prepared.modelDigest,
    ...(prepared.pretrained && { pretrained: prepared.pretrained }),
    seed: prepared.job.train.seed,
    loss: prepared.job.train.loss,
    ...splitFacts(prepared.manifest),
    ...(nearDuplicates && { nearDuplicates }),
    ...missingSamples(prepared),
    ...(await readCompletions(state, prepared)),
    endedAt: clock.wall(),
  };
  const measured = buildReport(state, facts);
  const concerns = concernsOf(measured);
  const baseReport = { ...measured, ...(concerns.length > 0 && { concerns }) };
  const advice = adviceFor(prepared.job, { ...baseReport, classes: prepared.manifest.classes }, prepared.hasPreset);
  const report = { ...baseReport, ...datasetFields(prepared), ...(advice && { advice }) };
  const plain = withoutPackedAttention(withoutAdapters(withoutStandardization(withDefaultBlocks(prepared.graph))));
  const { job, manifest, tokenizer, transformersConfig } = prepared;
  const model: ExportableModel = {
    graph: plain,
    weights,
    weightsDigest: facts.weightsDigest,
    classes: manifest.classes,
    task: job.task,
    preprocessing: job.model.preprocessing,
    tokenizer,
    transformersConfig,
    temperature: state.calibration?.temperature ?? 1,
  };
  await writeModel(out, model, { formats: withReadable(job.output.formats), endedAt: facts.endedAt });
  const isForPeft = await writeForPeft(out, prepared, plain, trained);
  const files = resultFiles(out);
  for (const copy of [files, modelFolderFiles(files.modelFolder)]) await writeSettings(copy, state, prepared);
  await writeJsonAtomic(files.inference, inferenceFields(report), 'writing the inference settings');
  const trainedSamples = prepared.trainedSamples ?? (await readTrainedSamples(files.savedSamples));
  if (trainedSamples) await writeTrainedSamples(files.trainedSamples, trainedSamples);
  const { fingerprints } = state.pending;
  if (fingerprints)
    await writeFileAtomic(files.fingerprints, await blobs.read(fingerprints), 'writing the fingerprints');
  await writeQuestions(files.questions, prepared);
  if (report.serving?.isServed) await saveTrainedTensors(out, await blobs.read(chosenWeights(state).stored.digest));
  await writeFileAtomic(
    files.card,
    modelCard(job, report, {
      origin: prepared.origin,
      isForPeft,
      hasConfig: existsSync(files.transformersConfig),
      possible: possibleFormats(model, shownFormats(model)),
      temperature: model.temperature,
    }),
    'writing the model card',
  );
  if (hashSplitOf(job.data.split).fold)
    await writeJsonAtomic(files.testedFold, testedFold(state, manifest.classes), "writing the fold's test results");
  const labelReview = await writeLabelReview(state.pending.labelScores, options);
  const reviewed = { ...report, ...(labelReview && { labelReview }) };
  const timed = withActivities(reviewed, state, (clock.wall() - startedAt) / 1000);
  const page = await makeReportPage({
    report: timed,
    ...prepared,
    eventsFile: files.events,
    endedAt: facts.endedAt,
    kept: state.pending.testSums?.kept.mistakes?.samples ?? [],
    correct: state.pending.testSums?.kept.correct?.samples ?? [],
  });
  await writeFileAtomic(files.page, page, 'writing the HTML report');
  await writeJsonAtomic(files.report, timed, 'writing the report');
  return { weightsDigest: facts.weightsDigest };
}

async function writeSettings(files: ResultFiles, state: JobState, { job, manifest }: PreparedJob): Promise<void> {
  await writeJsonAtomic(files.labels, manifest.classes, 'writing the labels');
  const preprocessing = { ...job.model.preprocessing, ...resampling };
  await writeJsonAtomic(files.preprocessing, preprocessing, 'writing the preprocessing');
  if (state.calibration) {
    const fitted: StoredCalibration = { version: storedCalibrationVersion, ...state.calibration };
    await writeJsonAtomic(files.calibration, fitted, 'writing the calibration');
  }
  await writeThresholds(files.thresholds, state, manifest.classes);
}

/** `ignore` is left out, because it can name the dataset's files. */
function inferenceFields(report: Report) {
  const { version, name, weightsDigest, task, loss, columns, maxBadSamples, labelForm, clipSeconds, testViews } =
    report;
  return { version, name, weightsDigest, task, loss, columns, maxBadSamples, labelForm, clipSeconds, testViews };
}

function datasetFields({ job, labelForm, clipSeconds }: PreparedJob) {
  const { columns, ignore, testViews, maxBadSamples, badSampleFloor } = job.data;
  return {
    ...(testViews && { testViews }),
    ...(columns && { columns }),
    ...(ignore && { ignore }),
    // Only the default limit has a floor.
    ...(badSampleFloor === undefined && { maxBadSamples }),
    ...(labelForm !== undefined && { labelForm }),
    ...(clipSeconds !== undefined && { clipSeconds }),
  };
}

function withActivities(report: Report, { activitySeconds: before }: JobState, exportSeconds: number): Report {
  return before ? { ...report, secondsByActivity: { ...before, export: before.export + exportSeconds } } : report;
}

function splitFacts(manifest: DataManifest) {
  const { classes, skeleton, sets } = manifest;
  const { ids: testIds, regions: testRegions } = sets.test;
  return { testIds, ...(testRegions && { testRegions }), classes, skeleton, classSamples: countsByClass(manifest) };
}

/** Returns the decoded completions, or none if the run did not record any. */
export async function readCompletions(
  { plan, baseline, test }: Pick<JobState, 'plan' | 'baseline' | 'test'>,
  { tokenizer, job }: Pick<PreparedJob, 'tokenizer' | 'job'>,
): Promise<Pick<Report, 'completions'>> {
  if (!tokenizer || !plan.prompts || !baseline || !test?.completions) return {};
  const { decode, end: endOfText } = await openTokenizer(tokenizer);
  const settings = job.model.preprocessing as TextSettings;
  const { chat } = settings;
  const ends = chat ? stopTokensOf(chat) : [endOfText];
  const maxTokens = quotedTokens(settings);
  const textOf = (tokens: readonly number[] = []): string => {
    const ended = tokens.findIndex((token) => ends.includes(token));
    const isTruncated = chat !== undefined && ended < 0 && tokens.length === maxTokens;
    const text = decode(ended < 0 ? tokens : tokens.slice(0, ended));
    return `${chat ? withoutEmptyReasoning(text) : text}${isTruncated ? ` … (truncated after ${maxTokens} tokens)` : ''}`;
  };
  const questionIn = chat ? await questionReader(tokenizer, chat) : (text: string): string => text;
  const { completions: after } = test;
  const completions = plan.prompts.map((prompt, i) => ({
    prompt: questionIn(decode(prompt)),
    before: textOf(baseline.completions[i]),
    after: textOf(after[i]),
  }));
  return { completions };
}

/** Returns a function that strips the chat template's text before the first user message and after the last one. */
async function questionReader(
  tokenizer: NonNullable<PreparedJob['tokenizer']>,
  chat: ChatSettings,
): Promise<(text: string) => string> {
  const { template, encodePart, decode } = await openChatTokenizer(tokenizer);
  const placeholder = '?';
  const framed = decode(encodePart(template(promptTurns(placeholder, chat), true)));
  const offset = framed.lastIndexOf(placeholder);
  const [before, after] = [framed.slice(0, offset), framed.slice(offset + placeholder.length)];
  return (text) => {
    const from = text.startsWith(before) ? before.length : 0;
    const to = text.length - (text.endsWith(after) ? after.length : 0);
    return `${text.slice(from, to)}\n`;
  };
}
