// Opens the trained model in an output folder for prediction and evaluation. All files are parsed and cross-checked
// here, before any computation. Errors name the file.

import { readdir } from 'node:fs/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { pathExists } from '@thaw/common/system/path-exists.ts';
import { type TaskName, taskNames } from '@thaw/common/task-names.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { weightsDigest } from '@thaw/results/output-folder/final-weights.ts';
import { readGraph } from '@thaw/results/read-graph.ts';
import { readJsonFile, readVersionedFile } from '@thaw/results/read-json-file.ts';
import { modelFolderFiles, type ResultFiles, resultFiles } from '@thaw/results/result-files.ts';
import { withoutResampling } from '@thaw/tasks/modalities/resampling.ts';
import { type TestViews, testViewsSchema } from '@thaw/tasks/modalities/test-views.ts';
import type { TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import {
  storedCalibrationSchema,
  storedCalibrationVersion,
} from '@thaw/tasks/objectives/classification/stored-calibration.ts';
import {
  storedConfidenceSchema,
  storedThresholdsSchema,
  storedThresholdsVersion,
} from '@thaw/tasks/objectives/multi-label/stored-thresholds.ts';
import { labelRulesOf, modalityOf, objectiveOf, withTargets } from '@thaw/tasks/tasks.ts';
import { suggestSimilarFile } from '@thaw/terminal/command/similar-file.ts';
import { z } from 'zod';
import { readWeights } from './read-weights.ts';

/** The version of report.json that is read. */
const reportVersion = 1;

export interface TrainedModel {
  readonly name: string;
  readonly graph: Graph;
  readonly weights: Weights;
  readonly weightsDigest: string;
  readonly task: TaskName;
  /** Class names in output order; empty for regression. */
  readonly labels: readonly string[];
  /** The modality's preprocessing settings. */
  readonly preprocessing: object;
  /** The loss that `thaw evaluate` measures, as the run did. */
  readonly loss: Loss;
  /** Custom column names used in training; absent for the defaults. */
  readonly columns?: ColumnNames | undefined;
  /** The job's `data.ignore`. */
  readonly ignore?: readonly string[] | undefined;
  /** The job's `data.maxBadSamples`; absent for the default. */
  readonly maxBadSamples?: number | undefined;
  /** Label format of the training data. Absent if Thaw cannot write that format, or if it was not recorded. */
  readonly labelForm?: string | undefined;
  /** The typical duration of the training clips; absent for other samples, or if it was not recorded. */
  readonly clipSeconds?: number | undefined;
  /** Test-time views whose predictions are averaged; absent for a single view. */
  readonly testViews?: TestViews | undefined;
  /** The path of the record of the training samples, which a model need not have. */
  readonly trainedSamplesFile?: string;
  /** The temperature of a calibrated model; 1 otherwise. */
  readonly temperature: number;
  /** Per-label decision thresholds in output order. Only multi-label models have them. */
  readonly thresholds?: readonly number[] | undefined;
  /** The score below which a detection is dropped, or a classifier's prediction is unknown; absent if none was tuned. */
  readonly confidenceThreshold?: number | undefined;
}

/** The fields of report.json that are needed. Early runs, which had only one loss, do not name it. */
const reportSchema = z.object({
  name: z.string(),
  weightsDigest: z.string(),
  task: z.enum(taskNames).default('imageClassification'),
  loss: z.looseObject({ kind: z.string() }).default(plainCrossEntropy),
  ignore: z.array(z.string()).optional(),
  columns: z.record(z.string(), z.union([z.string(), z.array(z.string())])).optional(),
  maxBadSamples: z.number().optional(),
  labelForm: z.string().optional(),
  clipSeconds: z.number().optional(),
  testViews: testViewsSchema.optional(),
});
const labelsSchema = z.array(z.string());

/**
 * Opens the trained model in the absolute path `out`. With a cache folder, previously verified weights are not hashed
 * again. Throws SourceNotFound, VersionUnknown or ModelInvalid.
 */
export async function openTrainedModel(
  out: string,
  cache: { readonly cacheDirectory?: string } = {},
): Promise<TrainedModel> {
  const files = await finishedFiles(out);
  const report = await readVersionedFile(files.report, { schema: reportSchema, version: reportVersion });
  const modality = modalityOf(report.task);
  const labels = await readJsonFile(files.labels, labelsSchema);
  const stored = await readJsonFile(files.preprocessing, z.preprocess(withoutResampling, modality.stored));
  const tokenizer = { tokenizer: files.tokenizer, config: files.tokenizerConfig };
  const preprocessing = modality.withTokenizer?.(stored, tokenizer) ?? stored;
  const temperature = await readTemperature(files.calibration);
  const thresholds = objectiveOf(report.task).evaluation.thresholds && (await readThresholds(files.thresholds, labels));
  const confidenceThreshold =
    objectiveOf(report.task).evaluation.confidenceThreshold && (await readConfidence(files.thresholds));
  const graph = withTargets(await readGraph(files.graph), report.task);
  requireMatchingShapes({ files, graph, labels, task: report.task, inputShape: modality.inputShape(preprocessing) });
  const { weights, file } = await readWeights(files, graph);
  const found = weightsDigest(weights, weightDigestCache(cache));
  const { name, task, columns, ignore, maxBadSamples, labelForm, clipSeconds, testViews } = report;
  const loss = storedLoss(report, files.report);
  const inference = { preprocessing, clipSeconds, testViews, temperature, thresholds, confidenceThreshold };
  const dataset = { columns, ignore, maxBadSamples, labelForm, trainedSamplesFile: files.trainedSamples };
  if (found === report.weightsDigest)
    return { name, task, graph, weights, weightsDigest: found, labels, ...inference, loss, ...dataset };
  throw new ThawError(
    'ModelInvalid',
    `${file}: found weights with digest ${found}; expected ${report.weightsDigest} (weightsDigest in ${files.report}). ` +
      'The file was changed, or belongs to another run',
  );
}

/** Whether the model takes text pairs. */
export function readsPairs({ preprocessing }: Partial<Pick<TrainedModel, 'preprocessing'>>): boolean {
  return (preprocessing as Partial<TextSettings> | undefined)?.hasPairs === true;
}

/** Validates the report's loss against the job file schema. */
function storedLoss({ task, loss: { kind, ...settings } }: z.infer<typeof reportSchema>, file: string): Loss {
  const { losses } = objectiveOf(task);
  const parsed = losses[kind]?.safeParse(settings);
  if (parsed?.success) return { kind, ...(parsed.data as object) };
  throw mismatch(file, `the loss ${JSON.stringify({ kind, ...settings })}`, `one of ${Object.keys(losses).join(', ')}`);
}

async function readConfidence(file: string): Promise<number | undefined> {
  if (!(await pathExists(file))) return undefined;
  const stored = await readVersionedFile(file, { schema: storedConfidenceSchema, version: storedThresholdsVersion });
  return stored.confidence;
}

async function readTemperature(file: string): Promise<number> {
  if (!(await pathExists(file))) return 1;
  const { temperature } = await readVersionedFile(file, {
    schema: storedCalibrationSchema,
    version: storedCalibrationVersion,
  });
  return temperature;
}

async function readThresholds(file: string, labels: readonly string[]): Promise<readonly number[]> {
  const { thresholds } = await readVersionedFile(file, {
    schema: storedThresholdsSchema,
    version: storedThresholdsVersion,
  });
  return labels.map((label) => {
    const threshold = thresholds[label];
    if (threshold !== undefined) return threshold;
    throw mismatch(file, `no threshold for "${label}"`, 'one for each label in labels.json');
  });
}

/** The layouts of a trained model: an output folder, a copy of only its model folder, and that folder itself. */
export function modelLayouts(out: string): ResultFiles[] {
  const files = resultFiles(out);
  return [files, modelFolderFiles(files.modelFolder), modelFolderFiles(out)];
}

/**
 * Throws if the run has not finished. The report is written last, so its presence means that the output is complete.
 */
async function finishedFiles(out: string): Promise<ResultFiles> {
  const files = resultFiles(out);
  const entries = await readdir(out).catch(async (cause: NodeJS.ErrnoException) => {
    const what =
      cause.code === 'ENOTDIR' ? 'is not a folder' : cause.code === 'ENOENT' ? 'does not exist' : cause.message;
    const suggestion = cause.code === 'ENOENT' ? await suggestSimilarFile(out) : '';
    const expected = `expected the output folder of a finished \`thaw run\`${suggestion}`;
    throw new ThawError('SourceNotFound', `${out}: ${what}; ${expected}`, { cause });
  });
  if (entries.includes('report.json')) return files;
  const mark = await readJobMarker(files.jobMark);
  const isUnfinished = mark !== null && mark.state !== 'Succeeded';
  for (const layout of mark === null ? modelLayouts(out) : []) if (await pathExists(layout.report)) return layout;
  const found = isUnfinished ? `a run of "${mark.name}" that is not finished (${mark.state})` : 'no report.json';
  const previous = (await pathExists(files.previousModel))
    ? `. The model that it replaces is in ${files.previousModel}`
    : '';
  const advice = isUnfinished ? `; wait for it, or run the job again${previous}` : '';
  throw new ThawError(
    'SourceNotFound',
    `${out}: found ${found}; expected the output folder of a finished \`thaw run\`${advice}`,
  );
}

interface Fit {
  readonly files: ResultFiles;
  readonly graph: Graph;
  readonly labels: readonly string[];
  readonly task: TaskName;
  readonly inputShape: readonly number[];
}

function requireMatchingShapes({ files, graph, labels, task, inputShape }: Fit): void {
  const shapeOf = (path: string): string => `[${graph.layers.find((layer) => layer.path === path)?.outputShape}]`;
  const hasOutputPerClass = ['class', 'classSet'].includes(labelRulesOf(task).stored);
  if (hasOutputPerClass && shapeOf(graph.output) !== `[${labels.length}]`) {
    throw mismatch(
      files.labels,
      `${labels.length} classes`,
      `as many as ${files.graph} has outputs: ${shapeOf(graph.output)}`,
    );
  }
  if (shapeOf(graph.input) !== `[${inputShape}]`) {
    throw mismatch(files.preprocessing, `[${inputShape}]`, `the input of ${files.graph}: ${shapeOf(graph.input)}`);
  }
}

function mismatch(file: string, found: string, expected: string): ThawError {
  return new ThawError('ModelInvalid', `${file}: found ${found}; expected ${expected}`);
}
