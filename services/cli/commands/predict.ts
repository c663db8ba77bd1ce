// The command `thaw predict OUT FILE…`, which runs inference with a trained model. Samples are preprocessed as in
// training. Unreadable files are reported and set the exit status to 1; the other files still get predictions.

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { positiveInteger, scoreNumber } from '@thaw/common/command/options.ts';
import { shownPath, typedPath } from '@thaw/common/command/paths.ts';
import type { World } from '@thaw/common/command/world.ts';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { CutText, Modality } from '@thaw/common/modalities/modality.ts';
import { readText } from '@thaw/common/modalities/texts/read-text.ts';
import { blockSize } from '@thaw/common/model/block-size.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { inferenceCommand, labelRulesOf, modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { plainText } from '@thaw/common/terminal/display-width.ts';
import { progressLine } from '@thaw/common/terminal/progress-line.ts';
import { defaultColumns } from '@thaw/common/terminal/text-columns.ts';
import { supportsColor } from '@thaw/common/terminal/view-mode.ts';
import { writeLines, writeText } from '@thaw/common/terminal/write-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { fromStdin, listFiles, type NamedFile } from '@thaw/inference/inputs/list-files.ts';
import { listQuestions, type QuestionOptions } from '@thaw/inference/inputs/list-questions.ts';
import { type DeviceChoice, inferenceGpusOption } from '@thaw/inference/model/device-choice.ts';
import { engineOption } from '@thaw/inference/model/engine-choice.ts';
import { openTrainedModel, readsPairs, type TrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { type InferenceSession, withInferenceSession } from '@thaw/inference/prediction/inference-session.ts';
import { createLocalizer, type LocalizationOptions, type Localizer } from '@thaw/inference/prediction/localizer.ts';
import type { InputSample } from '@thaw/inference/prediction/model-inputs.ts';
import {
  predictSamples,
  type SamplePrediction,
  undecodedWarnings,
} from '@thaw/inference/prediction/predict-samples.ts';
import { type FilePrediction, lowConfidenceHint, predictionTable } from '@thaw/inference/prediction/prediction.ts';
import { detailedPredictionLines } from '@thaw/inference/prediction/prediction-lines.ts';
import type { NamedPrediction } from '@thaw/inference/prediction/predictions-csv.ts';
import { predictionsFile } from '@thaw/inference/prediction/predictions-file.ts';
import type { VideoPrediction } from '@thaw/inference/prediction/segments-csv.ts';
import { writeSegments } from '@thaw/inference/prediction/write-segments.ts';
import { Command } from 'commander';

interface PredictOptions extends LocalizationOptions, QuestionOptions, DeviceChoice {
  readonly top: number;
  readonly json: boolean;
  /** Path of the CSV file to write. */
  readonly csv?: string;
}

export function predictCommand(world: World): Command {
  return new Command('predict')
    .description('run inference with a trained model')
    .argument('<out>', 'output folder of a finished run')
    .argument('[file...]', 'files, folders, CSV/JSONL files of texts, or - for stdin (default: stdin)')
    .option('--top <k>', 'number of most probable labels to show per sample', positiveInteger, 3)
    .option('--csv <file>', 'write the full predictions to a CSV file')
    .option('--question <text>', 'question answering: the question to ask about each text')
    .option('--context <text>', 'question answering: the context, instead of a file')
    .option(
      '--draw <folder>',
      'write images with the predicted objects or masks drawn on them, or an HTML player for action segments',
    )
    .option('--masks <folder>', 'write PNG masks with a class or instance index per pixel')
    .option(
      '--score <min>',
      'confidence threshold for objects and actions, from 0 to 1 (default: the one chosen on the validation set)',
      scoreNumber,
    )
    .option('--json', 'print the full predictions as JSON lines', false)
    .addOption(engineOption())
    .addOption(inferenceGpusOption())
    .action((out: string, names: string[], options: PredictOptions) => predict(world, { out, names, options }));
}

interface Request {
  readonly out: string;
  readonly names: readonly string[];
  readonly options: PredictOptions;
}

async function predict(world: World, { out, names: typed, options }: Request): Promise<void> {
  const result = await openTrainedModel(path.resolve(world.cwd, out), world);
  if (objectiveOf(result.task).predictions.isGenerative) {
    const command = `${world.command} ${inferenceCommand(typedPath(world, path.resolve(world.cwd, out)), result.task)}`;
    throw new ThawError('ModelInvalid', `${out}: found a language model, which generates text; use \`${command}\``);
  }
  const writeCsv = options.csv === undefined ? undefined : await predictionsFile(path.resolve(world.cwd, options.csv));
  const modality = modalityOf(result.task);
  const names = typed.length > 0 || options.context !== undefined ? typed : [stdinOf(world, modality)];
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-predict-'));
  try {
    const piped = names.includes(fromStdin) ? [await stdinAsFile(world, folder)] : [];
    const given = names.filter((name) => name !== fromStdin);
    const listing = {
      ...world,
      columns: result.columns,
      hasPairs: readsPairs(result),
      bucket: { s3: world.s3, folder },
    };
    const { files, unreadable } = hasQuestions(result.task, options)
      ? await listQuestions(
          [...given.map((name) => ({ name, file: path.resolve(world.cwd, name) })), ...piped],
          options,
          {
            ...world,
            cacheDirectory: folder,
            of: modality,
          },
        )
      : await listFiles(given, listing, modality).then((listed) => ({
          ...listed,
          files: [...listed.files, ...piped],
        }));
    const listed = {
      result,
      engine: options.engine,
      gpus: options.gpus,
      json: options.json,
      unreadable,
      files,
      folder,
    };
    await withInferenceSession(world, listed, (session) =>
      predictAll(world, { ...session, result, options, writeCsv }),
    );
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Whether the task is question answering. Throws ModelInvalid if --question or --context is given for another task. */
function hasQuestions(task: TaskName, { question, context }: QuestionOptions): boolean {
  const isQuestionAnswering = labelRulesOf(task).textLayout === 'question';
  if (isQuestionAnswering || (question === undefined && context === undefined)) return isQuestionAnswering;
  throw new ThawError('ModelInvalid', `--question: found a model trained for ${task}; expected questionAnswering`);
}

/** Returns the file name that denotes stdin. Throws SourceNotFound if stdin is a terminal. */
function stdinOf({ stdin }: World, { noun }: Modality): string {
  if (!stdin.isTTY) return fromStdin;
  throw new ThawError('SourceNotFound', `found no input; expected ${noun}s as files, in a folder, or on stdin`);
}

/** Writes stdin to a file, because samples are read from files. */
async function stdinAsFile({ stdin }: World, folder: string): Promise<NamedFile> {
  const file = path.join(folder, 'stdin');
  await writeFile(file, await buffer(stdin));
  return { name: fromStdin, file };
}

interface PredictContext extends InferenceSession {
  readonly result: TrainedModel;
  readonly options: PredictOptions;
  /** Writes the `--csv` file. */
  readonly writeCsv: ((predictions: readonly NamedPrediction[]) => Promise<void>) | undefined;
}

async function predictAll(world: World, work: PredictContext): Promise<void> {
  const { result, options, refuse, writeCsv } = work;
  const progress = progressLine(world.stderr, systemClock);
  const { predictions: rule, evaluation } = objectiveOf(result.task);
  const regions = await createLocalizer(result, options, world.cwd);
  const predicted: FilePrediction[] = [];
  const csvRows: NamedPrediction[] = [];
  const truncated: TruncatedSample[] = [];
  const videos: VideoPrediction[] = [];
  for await (const found of predictDownloaded(work, regions, progress)) {
    const { name } = found.sample;
    if (found.prediction === null) {
      progress.clear();
      refuse(name, found.reason);
      continue;
    }
    if (found.undecoded) {
      progress.clear();
      writeText(world.stderr, undecodedWarnings(name, found.undecoded));
    }
    const { fields, ...display } = found.prediction;
    const { moments } = display;
    const video = moments && { name, file: found.sample.file, moments };
    if (video) videos.push(video);
    if (found.cut) truncated.push({ name, ...found.cut });
    if (found.seen) await regions?.write(found.sample, found.outputs, found.seen);
    if (writeCsv) csvRows.push({ name, text: await inlineText(found.sample), fields, video });
    if (options.json) writeText(world.stdout, `${JSON.stringify({ file: name, ...fields })}\n`);
    else predicted.push({ name, ...display });
  }
  progress.clear();
  writeText(world.stderr, truncationWarning(truncated));
  if (options.draw !== undefined && videos.length > 0) {
    const page = await writeSegments(path.resolve(world.cwd, options.draw), videos, result);
    writeText(world.stderr, `view the action segments in ${plainText(shownPath(world, page))}\n`);
  }
  if (writeCsv) {
    await writeCsv(csvRows);
    writeText(world.stderr, `${plural(csvRows.length, 'prediction')} in ${plainText(options.csv ?? '')}\n`);
    return;
  }
  if (predicted.length === 0) return;
  const lines = detailedPredictionLines(predicted, supportsColor(world.stdout));
  if (lines) writeLines(world.stdout, lines);
  else
    writeText(
      world.stdout,
      predictionTable(predicted, { ...rule, top: options.top, columns: columnsOf(world.stdout) }),
    );
  const scoreMin = options.score ?? result.confidenceThreshold ?? evaluation.confidenceThreshold?.fallback;
  if (scoreMin !== undefined) writeText(world.stderr, lowConfidenceHint(predicted, scoreMin));
}

/** Yields the predictions in order. A sample's file exists until the next prediction is requested. */
async function* predictDownloaded(
  { samples, result, inference, refuse }: PredictContext,
  regions: Localizer | null,
  progress: ReturnType<typeof progressLine>,
): AsyncGenerator<SamplePrediction> {
  const answering = { result, inference, regions };
  const onProgress = (done: number, total: number): void => progress.show('predicted', done, total);
  if (!samples.some(({ download }) => download)) return yield* predictSamples(samples, answering, onProgress);
  const { downloadedGroups } = await import('@thaw/inference/inputs/bucket-files.ts');
  const groups = downloadedGroups(samples, {
    groupSize: modalityOf(result.task).windows ? 1 : blockSize,
    refuse(name, reason) {
      progress.clear();
      refuse(name, reason);
    },
  });
  let done = 0;
  for await (const group of groups) {
    yield* predictSamples(group, answering);
    done += group.length;
    onProgress(done, samples.length);
  }
}

interface TruncatedSample extends CutText {
  readonly name: string;
}

/** Returns a warning about truncated texts, or '' if there are none. */
function truncationWarning([first, ...others]: readonly TruncatedSample[]): string {
  if (!first) return '';
  const { name, tokens, read } = first;
  const more = others.length > 0 ? `; ${plural(others.length, 'more text')} also truncated` : '';
  return `${plainText(name)} has ${tokens} tokens: truncated to the first ${read}${more}\n`;
}

/** Returns the text of a sample from a CSV/JSONL file, or undefined if the sample is a file of its own. */
async function inlineText({ file, piece }: InputSample): Promise<string | undefined> {
  return piece && readText(await readSampleFile({ file, ...piece, content: undefined }));
}

/** Returns the table width. Names are not shortened in a pipe or file. */
function columnsOf({ isTTY, columns = defaultColumns }: World['stdout']): number {
  return isTTY ? columns : Number.POSITIVE_INFINITY;
}
