// Implements `thaw predict`: lists the inputs, skips those that an earlier attempt has finished, runs the model on the
// rest, and writes the output.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { csvLines, formulaSafePath } from '@thaw/common/text/csv-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { markTable } from '@thaw/datasets/own-outputs/mark-file.ts';
import { isMountedPath, mountedAddress } from '@thaw/datasets/storage/mounts.ts';
import type { Modality } from '@thaw/tasks/modalities/modality.ts';
import { readText } from '@thaw/tasks/modalities/texts/read-text.ts';
import { inferenceCommand, labelRulesOf, modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { typedPath } from '@thaw/terminal/command/paths.ts';
import { protectForeignFile } from '@thaw/terminal/command/protect-inputs.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { InferenceContext } from '../inference-context.ts';
import { type InputPart, nameOfPart, samplesInPart } from '../inputs/input-parts.ts';
import type { ListedFiles } from '../inputs/list-files.ts';
import { inputKindOf, listInputs, listingOptions } from '../inputs/list-inputs.ts';
import { listQuestions, type QuestionOptions } from '../inputs/list-questions.ts';
import { fromStdin, type NamedFile, sampleBytes } from '../inputs/named-file.ts';
import { UnreadableSamples } from '../inputs/unreadable-samples.ts';
import type { DeviceChoice } from '../model/device-choice.ts';
import { openModelAt } from '../model/model-location.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { claimDrawings } from '../outputs/drawing-folders.ts';
import { openOutput } from '../outputs/open-output.ts';
import type { OutputFile } from '../outputs/output-file.ts';
import { protectInferenceInputs } from '../outputs/protect-inference-inputs.ts';
import { journalEnding, ResultJournal } from '../outputs/result-journal.ts';
import { runInferenceSession } from './inference-session.ts';
import { createLocalizer, drawsSegments } from './localizer.ts';
import { csvDestinations, drawingDestinations, errorsSuffix } from './prediction-destinations.ts';
import { PredictionView, type SavedPrediction, type ViewOptions } from './prediction-view.ts';
import { type NamedPrediction, predictionsCsv } from './predictions-csv.ts';
import { pathFrom } from './segments-csv.ts';

export interface PredictOptions extends ViewOptions, QuestionOptions, DeviceChoice {
  /** Path or address of the CSV file to write. */
  readonly csv?: string | undefined;
  readonly part?: InputPart;
}

export async function predictInputs(
  context: InferenceContext,
  out: string,
  names: readonly string[],
  given: PredictOptions,
): Promise<void> {
  const { world, downloads } = context;
  const options = withPartNames(given, world.cwd);
  const { csv, part } = options;
  const result = await openPredictor(context, out);
  const tables = await csvDestinations(context, csv, part);
  await protectInferenceInputs(context, tables, { model: out, names });
  const output =
    csv === undefined
      ? null
      : await openOutput(context, { target: csv, option: '--csv', activity: 'writing the predictions' });
  const regions = await createLocalizer(result, options, world.cwd, downloads);
  const listed = await listPredicted(context, result, names, options);
  const unreadable = new UnreadableSamples(world, listed.unreadable);
  const samples = samplesInPart(listed.files, part);
  const drawings = await drawingDestinations(context, result, options, samples);
  await protectInferenceInputs(context, [...tables, ...drawings], { model: out, names });
  for (const destination of [...tables, ...drawings]) protectForeignFile(destination);
  const imageFolders = drawsSegments(result.task) ? [] : [options.draw, options.masks].flatMap((one) => one || []);
  if (imageFolders.length > 0) for (const destination of drawings) await claimDrawings(destination);
  downloads.expect(samples);
  const view = new PredictionView(world, result, options);
  context.onUnfinished(() => view.printTable());
  const source = { task: result.task, settings: settingsOf(result, options) };
  const journal = output && (await ResultJournal.open<SavedPrediction>(context, output, samples, source));
  for await (const saved of journal?.results() ?? []) {
    for (const [sample, prediction] of saved) {
      regions?.reserveName?.(sample);
      view.add(sample, prediction);
    }
  }
  const files = journal?.remaining() ?? samples;
  const counts = { resumed: samples.length - files.length, total: listed.files.length };
  const batch: [NamedFile, SavedPrediction][] = [];
  await runInferenceSession(
    context,
    { result, device: options, regions, files, unreadable, ...counts },
    {
      async onPrediction(sample, { prediction: { fields, ...display }, outputs, seen, cut }) {
        if (seen) await regions?.write(sample, outputs, seen);
        const saved = { ...identified(sample, fields), cut, segments: display.moments };
        view.add(sample, saved);
        if (journal) {
          const isInline = sample.piece && modalityOf(result.task).canBeInline;
          batch.push([sample, { ...saved, ...(isInline && { text: readText(await sampleBytes(sample, downloads)) }) }]);
        } else if (!options.json) view.addRow({ name: sample.name, ...display });
      },
      onBatchEnd: async () => journal?.add(batch.splice(0)),
    },
  );
  await view.finish();
  const errors = unreadable.all
    .map(({ name, reason }) => `${JSON.stringify({ file: name, error: reason })}\n`)
    .join('');
  const total = samples.length + listed.unreadable.length;
  // A mistyped input must not replace an earlier file, or delete saved results.
  if (listed.files.length === 0) await output?.partial.remove([]).catch(() => undefined);
  else if (output && journal) {
    const write = async (): Promise<void> => {
      await (part ? writePart(output, journal, errors) : writeCsv(output, journal));
      if (output.folder !== null && output.partial.shown !== null)
        await markTable(path.join(output.folder, output.name));
      writeText(world.stderr, `${plural(journal.count, 'prediction')} in ${plainText(csv ?? '')}\n`);
    };
    const ending = journalEnding(unreadable.isFailure(total, part), part);
    // Images are drawn only for computed samples, so archived results would keep a later command from drawing them.
    await journal.finish(write, ending === 'archive' && imageFolders.length > 0 ? 'delete' : ending);
  }
  if (options.json) writeText(world.stdout, errors);
  unreadable.end(total, part);
}

async function openPredictor(context: InferenceContext, out: string): Promise<TrainedModel> {
  const { world } = context;
  const result = await openModelAt(context, out);
  if (!objectiveOf(result.task).predictions.isGenerative) return result;
  const command = `${world.command} ${inferenceCommand(typedPath(world, path.resolve(world.cwd, out)), result.task)}`;
  throw new ThawError('ModelInvalid', `${out}: found a language model, which generates text; use \`${command}\``);
}

function withPartNames(options: PredictOptions, cwd: string): PredictOptions {
  const { csv, part } = options;
  const [draw, masks] = [options.draw, options.masks].map(
    (folder) => folder && nameOfPart(path.resolve(cwd, folder), part),
  );
  return { ...options, csv: csv && nameOfPart(csv, part), draw, masks };
}

/** Everything besides the sample that determines a prediction and the files that are written with it. */
function settingsOf(
  { graph: _graph, weights: _weights, trainedSamplesFile: _file, maxBadSamples: _limit, ...model }: TrainedModel,
  { score, draw, masks }: PredictOptions,
): object {
  return { model, score, draw, masks };
}

/** Lists the samples, with stdin last. */
async function listPredicted(
  context: InferenceContext,
  result: TrainedModel,
  typed: readonly string[],
  options: QuestionOptions,
): Promise<ListedFiles> {
  const { world, downloads } = context;
  const kind = inputKindOf(result);
  const names = typed.length > 0 || options.context !== undefined ? typed : [stdinOf(world, modalityOf(result.task))];
  const [given, piped] = [names.filter((name) => name !== fromStdin), names.includes(fromStdin) ? [fromStdin] : []];
  if (!hasQuestions(result.task, options)) return listInputs(context, [...given, ...piped], kind);
  const named = given.map((name) => ({ name, file: path.resolve(world.cwd, name) }));
  const { files } = await listInputs(context, piped, kind);
  return listQuestions([...named, ...files], options, { ...listingOptions(context), of: kind.of, downloads });
}

/** Moves a time range from the sample's id to fields of its own, so that the output can be joined with the input. */
function identified(sample: NamedFile, fields: NamedPrediction['fields']): NamedPrediction {
  const times = sample.timeRange && { start: sample.timeRange.start, end: sample.timeRange.end ?? null };
  return { name: nameWithoutRange(sample), fields: { ...times, ...fields } };
}

function writeCsv(output: OutputFile, journal: ResultJournal<SavedPrediction>): Promise<void> {
  const cellsOf = sampleCells(journal.finished(), output.partial.shown === null ? null : output.folder);
  return output.write({ name: output.name, chunks: predictionsCsv(() => csvRows(journal, cellsOf), output.folder) });
}

/** A part also stores its `errors`, because a pod's log may be gone when its output is read. */
async function writePart(output: OutputFile, journal: ResultJournal<SavedPrediction>, errors: string): Promise<void> {
  const name = output.name + errorsSuffix;
  // If deletion is denied, the journal warns about it.
  if (output.partial.shown !== null)
    await (errors ? output.write({ name, chunks: [errors] }) : output.remove(name).catch(() => undefined));
  // CSV readers reject a file without columns.
  await (journal.count === 0
    ? output.write({ name: output.name, chunks: [csvLines([['file']])] })
    : writeCsv(output, journal));
}

async function* csvRows(
  journal: ResultJournal<SavedPrediction>,
  cellsOf: ReturnType<typeof sampleCells>,
): AsyncGenerator<NamedPrediction[]> {
  for await (const saved of journal.results())
    yield saved.map(([sample, { segments, ...row }]) => ({
      ...row,
      ...cellsOf(sample),
      // A classifier keeps one row per sample.
      video: segments && !('label' in row.fields) ? { ...sample, moments: segments } : undefined,
    }));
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

/**
 * Identifies a sample in the CSV file of `thaw predict`. Its name is as in the input, so that the two can be joined. A
 * table's paths start at its own folder, so a CSV file in another folder also needs each sample's path from there.
 * `folder` is that of the CSV file; null in a bucket or a pipe.
 */
function sampleCells(
  samples: readonly NamedFile[],
  folder: string | null,
): (sample: NamedFile) => Pick<NamedPrediction, 'name' | 'path'> {
  const pathOf = (sample: NamedFile): string | null =>
    isMountedPath(sample.file) && !sample.piece ? mountedAddress(sample.file) : folder && pathFrom(folder, sample);
  const hasPaths = samples.some((sample) => {
    const [name, found] = [nameWithoutRange(sample), pathOf(sample)];
    return found !== null && path.resolve(folder ?? '/', name) !== path.resolve(folder ?? '/', found);
  });
  return (sample) => {
    const name = nameWithoutRange(sample);
    const isPath = path.resolve(sample.file).endsWith(path.resolve('/', name));
    return {
      name: isPath ? formulaSafePath(name) : name,
      ...(hasPaths && { path: formulaSafePath(pathOf(sample) ?? '') }),
    };
  };
}

/** A time range has columns of its own. */
function nameWithoutRange({ name, timeRange }: NamedFile): string {
  if (!timeRange) return name;
  const isOwn = (range: string): boolean => Math.abs(Number.parseFloat(range) - timeRange.start) < 0.001;
  return name.replace(/ [\d.]+-[\d.]*$/, (range) => (isOwn(range) ? '' : range));
}
