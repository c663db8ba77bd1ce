// Implements `thaw label`.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { isSampleFile } from '@thaw/datasets/formats/data-path.ts';
import type { LabelWriter } from '@thaw/datasets/formats/label-writer.ts';
import { isTar } from '@thaw/datasets/formats/tars/tar-names.ts';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { typedPath } from '@thaw/terminal/command/paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { plainText } from '@thaw/terminal/display-width.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { InferenceContext } from '../inference-context.ts';
import { inputKindOf, listInputs } from '../inputs/list-inputs.ts';
import type { NamedFile } from '../inputs/named-file.ts';
import { UnreadableSamples } from '../inputs/unreadable-samples.ts';
import type { DeviceChoice } from '../model/device-choice.ts';
import { openModelAt } from '../model/model-location.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { runInferenceSession } from '../prediction/inference-session.ts';
import { createLocalizer } from '../prediction/localizer.ts';
import { chooseSamples } from './choose-samples.ts';
import { destinationPath, requireNew } from './destination.ts';
import { type SuggestedFile, writeLabels } from './write-labels.ts';

export interface LabelOptions extends DeviceChoice {
  readonly to: string;
  /** The annotation format. Default: the format of the training data. */
  readonly as?: string;
  readonly limit?: number;
  readonly score?: number;
}

export async function labelInputs(
  context: InferenceContext,
  out: string,
  names: readonly string[],
  options: LabelOptions,
): Promise<void> {
  const { world, downloads } = context;
  const result = await openModelAt(context, out);
  const { task } = result;
  if (!objectiveOf(task).predictions.suggest) {
    const found = `found a model trained for ${task}`;
    const expected = 'expected a classification, object detection, semantic segmentation or NER model';
    throw new ThawError('ModelInvalid', `${out}: ${found}; ${expected}${predictHint(world, out, task)}`);
  }
  const destinationFor = async (writer: LabelWriter) => {
    const to = destinationPath(options.to, writer);
    await requireNew(path.resolve(world.cwd, to), to, writer);
    return { writer, to };
  };
  const usual = await destinationFor(await chosenWriter(result, options.as));
  const regions = await createLocalizer(result, { score: options.score }, world.cwd, downloads);
  const { files, unreadable: missing } = await listInputs(context, new Set(names), inputKindOf(result));
  const needsTable = files.some(({ timeRange }) => timeRange) && usual.writer.name !== defaultFormat;
  if (needsTable && options.as !== undefined)
    throw new ThawError(
      'NotSupported',
      `--as: found "${options.as}", which cannot store time ranges; expected ${defaultFormat}`,
    );
  const destination = needsTable ? await destinationFor(await chosenWriter(result, defaultFormat)) : usual;
  const unreadable = new UnreadableSamples(world, missing);
  const suggested: Omit<SuggestedFile, 'below'>[] = [];
  await runInferenceSession(
    context,
    { result, device: options, regions, files, unreadable },
    {
      onPrediction(sample, { outputs, seen }) {
        const suggestion = objectiveOf(task).predictions.suggest?.(outputs, result.labels, seen);
        if (suggestion) suggested.push({ ...sample, ...suggestion, size: seen?.size });
      },
    },
  );
  if (suggested.length > 0) await writeSuggested(context, suggested, { result, options, ...destination });
  unreadable.end(files.length + missing.length);
}

/** Suggests `thaw predict` for tasks that do not support pre-labeling. */
function predictHint(world: World, out: string, task: TaskName): string {
  if (objectiveOf(task).predictions.isGenerative) return '';
  const result = typedPath(world, path.resolve(world.cwd, out));
  return `; \`${world.command} predict ${result} FILE… --csv predictions.csv\` writes its predictions`;
}

interface LabelContext {
  readonly result: TrainedModel;
  readonly options: LabelOptions;
  readonly writer: LabelWriter;
  /** The new folder or file, formatted for display. */
  readonly to: string;
}

async function writeSuggested(
  { world, downloads: access }: InferenceContext,
  suggested: readonly Omit<SuggestedFile, 'below'>[],
  { result, options, writer, to }: LabelContext,
): Promise<void> {
  const names = relativeNames(suggested);
  const named = suggested.map((sample, i) => ({ ...sample, below: names[i] as string }));
  const { chosen, copies } = await chooseSamples(named, { limit: options.limit, task: result.task, access });
  access.expect(chosen);
  await writeLabels(chosen, { result, writer, access, destination: path.resolve(world.cwd, to) });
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
  const fullPaths = files.map(({ file, name, piece }) => {
    // A folder of frames is downloaded as the video that it represents.
    if (!piece) return isMountedPath(file) ? file.replace(/\/$/, '.avi') : file;
    const isMedia = [imageModality, clipModality].some((modality) => isSampleFile(modality, name));
    return path.join(path.dirname(file), name.replace(/[/\\:]/g, '-') + (isMedia && isTar(file) ? '' : '.txt'));
  });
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
