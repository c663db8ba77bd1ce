// The command `thaw label OUT FILE… --to FOLDER`, which pre-labels unlabeled files in an annotation tool's format. The
// least confident predictions come first, so that annotators correct those first.

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { positiveInteger, scoreNumber } from '@thaw/common/command/options.ts';
import { typedPath } from '@thaw/common/command/paths.ts';
import type { World } from '@thaw/common/command/world.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { plainText } from '@thaw/common/terminal/display-width.ts';
import { progressLine } from '@thaw/common/terminal/progress-line.ts';
import { writeText } from '@thaw/common/terminal/write-text.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import type { LabelWriter } from '@thaw/datasets/formats/label-writer.ts';
import { listFiles, type NamedFile } from '@thaw/inference/inputs/list-files.ts';
import { chooseSamples } from '@thaw/inference/labeling/choose-samples.ts';
import { destinationPath, requireNew } from '@thaw/inference/labeling/destination.ts';
import { writeLabels } from '@thaw/inference/labeling/write-labels.ts';
import { type DeviceChoice, inferenceGpusOption } from '@thaw/inference/model/device-choice.ts';
import { engineOption } from '@thaw/inference/model/engine-choice.ts';
import { openTrainedModel, readsPairs, type TrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { type InferenceSession, withInferenceSession } from '@thaw/inference/prediction/inference-session.ts';
import { createLocalizer } from '@thaw/inference/prediction/localizer.ts';
import { predictSamples, undecodedWarnings } from '@thaw/inference/prediction/predict-samples.ts';
import { Command } from 'commander';

interface LabelOptions extends DeviceChoice {
  readonly to: string;
  /** The annotation format. Default: the format of the training data. */
  readonly as?: string;
  readonly limit?: number;
  readonly score?: number;
}

export function labelCommand(world: World): Command {
  return new Command('label')
    .description('pre-label files for review in an annotation tool')
    .argument('<out>', 'output folder of a finished run')
    .argument('<file...>', 'files, folders, or CSV/JSONL files of texts')
    .requiredOption('--to <path>', 'new folder or file for the labels, ordered least confident first')
    .option('--as <format>', 'annotation format, such as cvat or csv (default: the format of the training data)')
    .option('--limit <n>', 'keep only the first n samples, skipping near-duplicates', positiveInteger)
    .option(
      '--score <min>',
      'confidence threshold for objects, from 0 to 1 (default: the one chosen on the validation set)',
      scoreNumber,
    )
    .addOption(engineOption())
    .addOption(inferenceGpusOption())
    .action((out: string, names: string[], options: LabelOptions) => label(world, { out, names, options }));
}

interface Request {
  readonly out: string;
  readonly names: readonly string[];
  readonly options: LabelOptions;
}

async function label(world: World, { out, names, options }: Request): Promise<void> {
  const result = await openTrainedModel(path.resolve(world.cwd, out), world);
  const { task, columns } = result;
  if (!objectiveOf(task).predictions.suggest) {
    const found = `found a model trained for ${task}`;
    const expected = 'expected a classification, object detection, semantic segmentation or NER model';
    throw new ThawError('ModelInvalid', `${out}: ${found}; ${expected}${predictHint(world, out, task)}`);
  }
  const writer = await chosenWriter(result, options.as);
  const to = destinationPath(options.to, writer);
  await requireNew(path.resolve(world.cwd, to), to, writer);
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-label-'));
  try {
    const modality = modalityOf(task);
    const listOptions = { cwd: world.cwd, cacheDirectory: folder, columns, hasPairs: readsPairs(result) };
    const listed = await listFiles([...new Set(names)], listOptions, modality);
    await withInferenceSession(
      world,
      { result, engine: options.engine, gpus: options.gpus, ...listed, folder },
      (session) => suggest(world, { ...session, result, options, writer, to }),
    );
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Suggests `thaw predict` for tasks that do not support pre-labeling. */
function predictHint(world: World, out: string, task: TaskName): string {
  if (objectiveOf(task).predictions.isGenerative) return '';
  const result = typedPath(world, path.resolve(world.cwd, out));
  return `; \`${world.command} predict ${result} FILE… --csv predictions.csv\` writes its predictions`;
}

interface LabelContext extends InferenceSession {
  readonly result: TrainedModel;
  readonly options: LabelOptions;
  readonly writer: LabelWriter;
  /** The new folder or file, formatted for display. */
  readonly to: string;
}

async function suggest(world: World, { inference, samples, refuse, result, options, writer, to }: LabelContext) {
  const progress = progressLine(world.stderr, systemClock);
  const { predictions } = objectiveOf(result.task);
  const regions = await createLocalizer(result, { score: options.score }, world.cwd);
  const suggested = [];
  const onProgress = (done: number, total: number): void => progress.show('predicted', done, total);
  for await (const found of predictSamples(samples, { result, inference, regions }, onProgress)) {
    const { sample, prediction } = found;
    if (prediction && found.undecoded) {
      progress.clear();
      writeText(world.stderr, undecodedWarnings(sample.name, found.undecoded));
    }
    const suggestion = prediction && predictions.suggest?.(found.outputs, result.labels, found.seen);
    if (suggestion) suggested.push({ ...sample, ...suggestion, size: found.seen?.size });
    else if (!prediction) {
      progress.clear();
      refuse(sample.name, found.reason);
    }
  }
  progress.clear();
  if (suggested.length === 0) return;
  const names = relativeNames(suggested);
  const named = suggested.map((sample, i) => ({ ...sample, below: names[i] as string }));
  const { chosen, copies } = await chooseSamples(named, { limit: options.limit, task: result.task });
  await writeLabels(chosen, { result, writer, destination: path.resolve(world.cwd, to) });
  const skippedText = copies > 0 ? `; ${plural(copies, 'near-duplicate')} skipped` : '';
  const order = chosen.length > 1 ? ', least confident first' : '';
  const labelled = `${plural(chosen.length, modalityOf(result.task).noun)} in ${plainText(to)} as ${writer.name}`;
  writeText(world.stdout, `${labelled}${order}${skippedText}\n`);
}

/**
 * Names file copies by their paths relative to the common parent folder. Stems are unique, because a.jpg and a.png
 * would otherwise share a label file. A text from a table is named after its id.
 */
export function relativeNames(files: readonly NamedFile[]): string[] {
  const fullPaths = files.map(({ file, name, piece }) =>
    piece ? path.join(path.dirname(file), `${name.replace(/[/\\:]/g, '-')}.txt`) : file,
  );
  const common = commonFolder(fullPaths);
  const usedStems = new Set<string>();
  return fullPaths.map((file) => {
    const { dir, name, ext } = path.parse(path.relative(common, file));
    for (let number = 1; ; number++) {
      const stem = path.join(dir, number === 1 ? name : `${name}-${number}`);
      const key = nameKey(stem).toLowerCase();
      if (usedStems.has(key)) continue;
      usedStems.add(key);
      return stem + ext;
    }
  });
}

function commonFolder([first = '', ...others]: readonly string[]): string {
  let folder = path.dirname(first);
  for (const file of others) while (escapesFolder(path.relative(folder, file))) folder = path.dirname(folder);
  return folder;
}

type Trained = Pick<TrainedModel, 'task' | 'labelForm'>;

/** Fallback if the model does not record its label format. Any spreadsheet program opens CSV. */
const defaultFormat = 'csv';

/**
 * Selects the output label format: the one the user names, or that of the model's training data. Throws NotSupported if
 * the format cannot represent the task's labels.
 */
export async function chosenWriter({ task, labelForm = '' }: Trained, name?: string): Promise<LabelWriter> {
  // Imported lazily, so that other commands start faster.
  const { writersOf } = await import('@thaw/datasets/formats/formats.ts');
  const areTexts = modalityOf(task).canBeInline === true;
  const writers = writersOf(objectiveOf(task).labels).filter(({ isForTexts }) => areTexts || !isForTexts);
  const named = (wanted: string) => writers.find((one) => one.name === wanted.toLowerCase());
  const writer = name === undefined ? (named(labelForm) ?? named(defaultFormat) ?? writers[0]) : named(name);
  if (writer) return writer;
  const names = writers.map((one) => one.name);
  const [meant] = nearest(name ?? '', names);
  const hint = meant === undefined ? '' : `; did you mean ${meant}?`;
  throw new ThawError('NotSupported', `--as: found "${name}" for task ${task}; expected ${names.join(', ')}${hint}`);
}
