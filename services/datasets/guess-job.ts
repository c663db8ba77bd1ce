// Infers the task from a dataset's files and proposes a minimal job for it. No sample is decoded.

import path from 'node:path';
import { manualPage } from '@thaw/common/environment/manual-page.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import { clipModality } from '@thaw/common/modalities/clips/clips.ts';
import type { Turn } from '@thaw/common/modalities/texts/conversation.ts';
import { defaultSequenceLength } from '@thaw/common/modalities/texts/text-settings.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { InputLedger } from './formats/accounting/input-ledger.ts';
import { boris } from './formats/actions/boris.ts';
import { masks } from './formats/annotations/masks/masks.ts';
import { isInClassFolder } from './formats/annotations/pair-files.ts';
import { yolo } from './formats/annotations/yolo.ts';
import { DataPath, isSampleFile } from './formats/data-path.ts';
import { beginsWithTags } from './formats/entities/list-entities.ts';
import { fileKinds } from './formats/folders/skipped-files.ts';
import { detectableFormats, findData, formats } from './formats/formats.ts';
import { jsonFileNames, type ListedObject, objectsOf } from './formats/records/json-objects.ts';
import { headOf, textOf } from './formats/records/read-text.ts';
import { splitFilesAt } from './formats/records/split-files.ts';
import { missingText } from './formats/tables/missing.ts';
import { firstTarMembers } from './formats/tars/tar-shards.ts';
import { guessGroup } from './guess-group.ts';
import { guessTable } from './guess-table.ts';
import { requireClasses } from './splits/class-checks.ts';

export interface GuessedJob {
  readonly task: TaskName;
  /** A small model that can be trained for the task on a laptop. */
  readonly model: string;
  /** The input size, if the default is too small for the dataset's objects. */
  readonly input?: { readonly width: number; readonly height: number };
  /** The reason for the model, as a sentence, if it was chosen from the data. */
  readonly choice?: string;
  /** A description of the dataset, as a phrase to follow "found". */
  readonly found: string;
  /** The number of shards, if a small dataset needs a smaller global batch than the default. */
  readonly shards?: number;
  /** The table's column names, if they are not the defaults. */
  readonly columns?: ColumnNames | undefined;
  /** The column to group by when splitting. */
  readonly group?: string | undefined;
  /** Listed samples that cannot be used, as a sentence. */
  readonly missing?: string | undefined;
  /** Whether the table could also describe action segments in long videos. */
  readonly hasSegments?: boolean;
  /** Annotation types that the objects have in addition to boxes, which other tasks can use. */
  readonly beside?: readonly ('points' | 'outlines')[];
  /** Whether to train LoRA adapters, because the model is large. */
  readonly hasAdapters?: true;
}

/** Whether a file is a CSV or TSV file. */
export function isTable(file: string): boolean {
  return /\.(csv|tsv)$/i.test(file);
}

/** Whether a file is a CSV, TSV or JSONL file of samples, as opposed to a job file. */
export function isSampleTable(file: string): boolean {
  return isTable(file) || /\.(jsonl|ndjson)$/i.test(file);
}

const field = 'spec.data.source';
const imageModel = 'hf:timm/resnet18.a1_in1k';
const detectorModel = 'hf:timm/resnet50.a1_in1k';

/** Guesses the job for an absolute path. Throws SourceNotFound or DataInvalid. */
export async function guessJob(location: string): Promise<GuessedJob> {
  const dataPath = await DataPath.at(location, field);
  const inTars = await taskInTars(dataPath);
  if (inTars) return classificationJob(dataPath, inTars);
  if (dataPath.isFile && beginsWithTags(String(await headOf(location)))) return nerJob(dataPath);
  if (isTable(location)) return (await borisJob(dataPath)) ?? tableJob(location);
  if (dataPath.isFile) return (await jsonJob(dataPath)) ?? (await jsonTableJob(location)) ?? plainFileJob(location);
  const files = [...(await dataPath.listing()).files];
  const { task, most } = dominantTask(files);
  if (most === 0) {
    const listed = await jsonJob(dataPath);
    if (listed) return listed;
    const found = files.length === 0 ? 'nothing' : fileKinds(files);
    throw new ThawError(
      'DataInvalid',
      `${location}: found ${found}; expected images, videos or texts in one folder per class`,
    );
  }
  if (task === 'imageClassification') return imageJob(dataPath, files, most);
  // A YOLO dataset has one text file per image, and often one more for the classes.
  const boxOptions = { labels: 'boxes', of: modalityOf('objectDetection') } as const;
  const images = files.filter((file) => isSampleFile(boxOptions.of, file)).length;
  if (
    task === 'textClassification' &&
    images > 0 &&
    (await yolo.find(dataPath, { ...boxOptions, ledger: new InputLedger() }).catch(() => null))
  )
    return imageJob(dataPath, files, images);
  const isFlat = task === 'textClassification' && files.every((file) => !file.includes('/'));
  if (!isFlat) return classificationJob(dataPath, task);
  return { task: 'languageModeling', model: 'hf:distilbert/distilgpt2', found: plural(most, 'text') };
}

const classTasks = ['imageClassification', 'videoClassification', 'textClassification'] as const;

/** Returns the task whose modality matches the most files, and their number. */
function dominantTask(files: readonly string[]) {
  const counts = classTasks.map((task) => files.filter((file) => isSampleFile(modalityOf(task), file)).length);
  const most = Math.max(...counts);
  return { task: classTasks[counts.indexOf(most)] ?? 'imageClassification', most };
}

/**
 * Returns the task for the samples in the tars at a path; null if there are none, or if extracted samples are next to
 * them.
 */
async function taskInTars(dataPath: DataPath): Promise<(typeof classTasks)[number] | null> {
  const extensions = new Set(classTasks.slice(0, 2).flatMap((task) => [...modalityOf(task).extensions]));
  const names = await firstTarMembers(dataPath, { extensions });
  const { task, most } = dominantTask(names ?? []);
  const hasTexts = !dataPath.isFile && dominantTask([...(await dataPath.listing()).files]).most > 0;
  return most === 0 || (task === 'textClassification' && hasTexts) ? null : task;
}

/** Proposes a job for a folder of images, with annotation files or one subfolder per class. */
async function imageJob(dataPath: DataPath, files: readonly string[], count: number): Promise<GuessedJob> {
  const samples = plural(count, 'image');
  const options = { labels: 'boxes', of: modalityOf('objectDetection') } as const;
  const areNoClasses = !files.some((file) => isSampleFile(options.of, file) && isInClassFolder(file));
  let formatError: unknown;
  for (const format of formats.boxes) {
    const found = await format.find(dataPath, { ...options, ledger: new InputLedger() }).catch((thrown: unknown) => {
      // Masks are detected only by name, and a class folder could have such a name too.
      if (format !== masks || areNoClasses) formatError ??= thrown;
      return null;
    });
    if (found && format === masks)
      return { task: 'semanticSegmentation', model: imageModel, found: 'images with masks' };
    if (!found) continue;
    const extraAnnotations = ((await found.extraAnnotations?.()) ?? []).filter((kind) =>
      formats[kind].includes(format),
    );
    const labels = `${format.title} annotations`;
    return {
      task: 'objectDetection',
      model: detectorModel,
      found: `${samples} with ${labels}`,
      ...(extraAnnotations.length > 0 && { beside: extraAnnotations }),
    };
  }
  if (formatError !== undefined && areNoClasses) throw formatError;
  // Files that only resemble annotations may be next to class folders. Without class folders, report the annotation
  // error.
  return classificationJob(dataPath, 'imageClassification').catch((thrown: unknown) => {
    throw formatError ?? thrown;
  });
}

async function classificationJob(dataPath: DataPath, task: (typeof classTasks)[number]): Promise<GuessedJob> {
  const of = modalityOf(task);
  const { samples } = await (await findData(dataPath, { of })).read();
  requireClasses(samples.labels, samples, dataPath.location);
  const found = `${plural(samples.length, of.noun)} in ${samples.labels.length} classes`;
  return { task, model: modelFor(task), found };
}

/** Proposes a job for a BORIS export; null for other tables. */
async function borisJob(dataPath: DataPath): Promise<GuessedJob | null> {
  const { labels } = objectiveOf('actionDetection');
  return (
    (await boris.find(dataPath, { labels, of: modalityOf('actionDetection'), ledger: new InputLedger() })) &&
    actionDetectionJob(dataPath)
  );
}

async function actionDetectionJob(dataPath: DataPath): Promise<GuessedJob> {
  const task = 'actionDetection';
  const data = await findData(dataPath, { labels: objectiveOf(task).labels, of: modalityOf(task) });
  const { samples } = await data.read();
  const isWhole = samples.missing.length + samples.lacking.length === 0;
  const found = `${plural(samples.length, 'video')} with ${plural(samples.segmentCount, 'action segment')}`;
  return { task, model: imageModel, found, missing: isWhole ? undefined : missingText(samples) };
}

async function tableJob(location: string): Promise<GuessedJob> {
  const { task, samples, classes, columns, arePairs } = await guessTable(location, field);
  const areTagged = objectiveOf(task).labels === 'tags';
  const shown = areTagged ? `with any of ${plural(classes, 'label')}` : `in ${classes} classes`;
  const found = `${plural(samples, arePairs ? 'text pair' : modalityOf(task).noun)} ${shown}`;
  // The commands that read the samples report errors in the table.
  const grouping = await guessGroup(location, { task, columns }).catch((thrown: unknown) => {
    if (thrown instanceof ThawError) return {};
    throw thrown;
  });
  return { task, model: modelFor(task, arePairs), found, columns, ...grouping };
}

/** Proposes a job for a JSON file of labeled rows; null for other files. */
async function jsonTableJob(location: string): Promise<GuessedJob | null> {
  if (!jsonFileNames.test(location)) return null;
  return tableJob(location).catch((thrown: unknown) => {
    if (thrown instanceof ThawError && thrown.code === 'DataInvalid') return null;
    throw thrown;
  });
}

/** The default frozen models. docs/benchmarks.md compares their accuracy and CPU time with alternatives. */
function modelFor(task: TaskName, arePairs = false): string {
  const modality = modalityOf(task);
  if (modality === clipModality) return 'hf:facebook/vjepa2-vitl-fpc64-256';
  if (!modality.canBeInline) return 'hf:timm/efficientnet_b0.ra_in1k';
  // A sentence encoder is not trained on two texts in one sequence.
  return arePairs ? 'hf:distilbert/distilbert-base-uncased' : 'hf:sentence-transformers/all-MiniLM-L6-v2';
}

function plainFileJob(location: string): GuessedJob {
  if (path.extname(location).toLowerCase() === '.txt')
    return { task: 'languageModeling', model: 'hf:distilbert/distilgpt2', found: 'a text file' };
  const page = manualPage('data.md');
  const expected = `expected a folder, or a job file that sets task, model and data (${page})`;
  if (isSampleTable(location)) {
    const titles = detectableFormats.map(({ title }) => title).join('; ');
    const found = 'cannot infer the task from the first object';
    throw new ThawError('DataInvalid', `${location}: ${found}; expected a job file for it, or one of these: ${titles}`);
  }
  throw new ThawError('DataInvalid', `${location}: found a file; ${expected}`);
}

/**
 * Proposes a job for a JSON file, based on its first object; null if there is no such file or its format is unknown.
 */
async function jsonJob(dataPath: DataPath): Promise<GuessedJob | null> {
  const [list] = (await splitFilesAt(dataPath, [jsonFileNames]))
    .map(({ file }) => file)
    .filter((file) => jsonFileNames.test(file));
  const first = list === undefined ? null : await firstObject(list, dataPath);
  if (!first) return null;
  const detected = detectableFormats.find(({ begins }) => begins(first));
  return (detected && (await jsonJobs[detected.labels]?.(dataPath))) ?? null;
}

/** Job builders for the formats that are detected from their first object, by label type. */
const jsonJobs: Partial<Record<Objective['labels'], (dataPath: DataPath) => Promise<GuessedJob>>> = {
  replies: chatJob,
  async answers(dataPath) {
    const task = 'questionAnswering';
    const found = `${plural(await countOf(dataPath, task), 'question')} with answers`;
    return { task, model: 'hf:distilbert/distilbert-base-cased-distilled-squad', found };
  },
  entities: nerJob,
  moments: actionDetectionJob,
};

async function nerJob(dataPath: DataPath): Promise<GuessedJob> {
  const task = 'tokenClassification';
  const found = `${plural(await countOf(dataPath, task), 'text')} with entities`;
  return { task, model: 'hf:distilbert/distilbert-base-cased', found };
}

async function countOf(dataPath: DataPath, task: TaskName): Promise<number> {
  const data = await findData(dataPath, { labels: objectiveOf(task).labels, of: modalityOf(task) });
  return (await data.read()).samples.length;
}

async function firstObject(list: string, { isFile }: DataPath): Promise<ListedObject['object'] | undefined> {
  try {
    const [first] = objectsOf(await textOf(list), list);
    return first?.object;
  } catch (thrown) {
    // A folder may contain unrelated JSON files.
    if (isFile || isSampleTable(list)) throw thrown;
    return undefined;
  }
}

async function chatJob(dataPath: DataPath): Promise<GuessedJob> {
  let sequences = 0;
  const add = (sample: string) => {
    const turns = JSON.parse(sample) as readonly Turn[];
    // Estimate the number of packed sequences. A long conversation takes exactly one, however long it is.
    sequences += Math.min(
      1,
      turns.reduce((sum, { content }) => sum + content.length, turnCharacters) / sequenceCharacters,
    );
    return { file: dataPath.location, offset: 0, bytes: sample.length };
  };
  const data = await findData(dataPath, { labels: 'replies', of: modalityOf('chat'), written: { add } });
  const { samples } = await data.read();
  const model = 'hf:HuggingFaceTB/SmolLM2-135M-Instruct';
  const isSmall = trainFraction * sequences < chatStepsMin * defaultStepSequences;
  const found = plural(samples.length, 'conversation');
  return { task: 'chat', model, found, hasAdapters: true, ...(isSmall && { shards: fewShards }) };
}

/** Estimated characters per packed sequence, and the chat template's overhead per conversation. */
const [sequenceCharacters, turnCharacters] = [4 * defaultSequenceLength, 120];
/** The default number of sequences per step for a generative model, and the minimum number of steps per epoch. */
const [defaultStepSequences, chatStepsMin] = [16, 30];
const trainFraction = 0.8;
/** Number of shards for a dataset that would have fewer steps per epoch. */
const fewShards = 4;
