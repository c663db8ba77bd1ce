// Guesses what somebody wants to learn from a folder by the files in it, and makes the shortest job for that. No sample
// is opened.

import { open } from 'node:fs/promises';
import path from 'node:path';
import { manualPage } from '@thaw/common/environment/manual-page.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { usualMicroBatch } from '@thaw/common/job/resolve.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import type { Turn } from '@thaw/common/modalities/texts/conversation.ts';
import { usualTokens } from '@thaw/common/modalities/texts/text-settings.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { boris } from './formats/actions/boris.ts';
import { masks } from './formats/annotations/masks/masks.ts';
import { liesInClass } from './formats/annotations/pair-files.ts';
import { yolo } from './formats/annotations/yolo.ts';
import { beginsWithTags } from './formats/entities/list-entities.ts';
import { fileKinds } from './formats/folders/passed-over.ts';
import { findData, formats, toldFormats } from './formats/formats.ts';
import { isFileOf, ListedPlace } from './formats/listed-place.ts';
import { type ListedObject, objectLists, objectsOf } from './formats/tables/json-objects.ts';
import { missingText } from './formats/tables/missing.ts';
import { firstNames } from './formats/tars/tar-shards.ts';
import { listsAt, textOf } from './formats/texts/text-lists.ts';
import { guessGroup } from './guess-group.ts';
import { guessList } from './guess-list.ts';
import { requireClasses } from './splits/class-checks.ts';

export interface GuessedJob {
  readonly task: TaskName;
  /** A small network that can learn the task on a laptop. */
  readonly model: string;
  /** What was found, as words that follow "found". */
  readonly found: string;
  /** Samples that a shard gives to a step, for a set that is too small for the usual number. */
  readonly microBatch?: number | undefined;
  /** Shards, where fewer than usual make steps small enough for a small set. */
  readonly shards?: number;
  /** Names of a list's columns, where they are not the usual ones. */
  readonly columns?: ColumnNames | undefined;
  /** The list's column whose values lie in one set each. */
  readonly group?: string | undefined;
  /** Listed samples that cannot be used, as a sentence. */
  readonly missing?: string | undefined;
  /** Whether the list may be meant as moments of whole videos too. */
  readonly hasMoments?: boolean;
  /** What objects have beside their boxes, which other tasks learn. */
  readonly beside?: readonly ('points' | 'outlines')[];
  /** Whether adapters learn, because the network is large. */
  readonly hasAdapters?: true;
}

/** Whether a file is a list in columns, as spreadsheets write it. */
export function isTable(file: string): boolean {
  return /\.(csv|tsv)$/i.test(file);
}

/** Whether a file lists samples, in columns or as JSON lines, and is no job file. */
export function isList(file: string): boolean {
  return isTable(file) || /\.(jsonl|ndjson)$/i.test(file);
}

const field = 'spec.data.source';
const pictureModel = 'hf:timm/resnet18.a1_in1k';
const detectorModel = 'hf:timm/resnet50.a1_in1k';

/** Guesses the job for an absolute path. Throws SourceNotFound or DataInvalid. */
export async function guessJob(location: string): Promise<GuessedJob> {
  const place = await ListedPlace.at(location, field);
  const inTars = await taskInTars(place);
  if (inTars) return ofClasses(place, inTars);
  if (place.isFile && beginsWithTags(await headOf(location))) return ofEntities(place);
  if (isTable(location)) return (await ofEvents(place)) ?? ofTable(location);
  if (place.isFile) return (await ofObjects(place)) ?? (await ofLabelled(location)) ?? ofFile(location);
  const files = [...(await place.listing()).files];
  const { task, most } = mostOf(files);
  if (most === 0) {
    const listed = await ofObjects(place);
    if (listed) return listed;
    const found = files.length === 0 ? 'nothing' : fileKinds(files);
    throw new ThawError(
      'DataInvalid',
      `${location}: found ${found}; expected pictures, videos or texts in a folder for each class`,
    );
  }
  if (task === 'imageClassification') return ofPictures(place, files, most);
  // YOLO has a text for each picture, and often one more for the classes.
  const ofBoxes = { labels: 'boxes', of: modalityOf('objectDetection') } as const;
  const pictures = files.filter((file) => isFileOf(ofBoxes.of, file)).length;
  if (task === 'textClassification' && pictures > 0 && (await yolo.find(place, ofBoxes).catch(() => null)))
    return ofPictures(place, files, pictures);
  const isFlat = task === 'textClassification' && files.every((file) => !file.includes('/'));
  if (!isFlat) return ofClasses(place, task);
  return { task: 'languageModeling', model: 'hf:distilbert/distilgpt2', found: plural(most, 'text') };
}

const classTasks = ['imageClassification', 'videoClassification', 'textClassification'] as const;

/** The task for which most of the files are samples, and how many are. */
function mostOf(files: readonly string[]) {
  const counts = classTasks.map((task) => files.filter((file) => isFileOf(modalityOf(task), file)).length);
  const most = Math.max(...counts);
  return { task: classTasks[counts.indexOf(most)] ?? 'imageClassification', most };
}

/** The task for the samples in the tars of a place; null where there are none, or more is said beside them. */
async function taskInTars(place: ListedPlace): Promise<(typeof classTasks)[number] | null> {
  const extensions = new Set(classTasks.slice(0, 2).flatMap((task) => [...modalityOf(task).extensions]));
  const names = await firstNames(place, { extensions });
  const { task, most } = mostOf(names ?? []);
  const hasTexts = !place.isFile && mostOf([...(await place.listing()).files]).most > 0;
  return most === 0 || (task === 'textClassification' && hasTexts) ? null : task;
}

/** A job for a folder of pictures, with the labels of an annotation tool or with a folder for each class. */
async function ofPictures(place: ListedPlace, files: readonly string[], count: number): Promise<GuessedJob> {
  const samples = plural(count, 'picture');
  const wishes = { labels: 'boxes', of: modalityOf('objectDetection') } as const;
  const areNoClasses = !files.some((file) => isFileOf(wishes.of, file) && liesInClass(file));
  let lacking: unknown;
  for (const format of formats.boxes) {
    const found = await format.find(place, wishes).catch((thrown: unknown) => {
      // Masks are known by their names alone, and a class may be called so too.
      if (format !== masks || areNoClasses) lacking ??= thrown;
      return null;
    });
    if (found && format === masks)
      return { task: 'semanticSegmentation', model: pictureModel, found: 'pictures with masks' };
    if (!found) continue;
    const beside = ((await found.besideBoxes?.()) ?? []).filter((kind) => formats[kind].includes(format));
    const labels = `labels as ${format.title} has them`;
    return {
      task: 'objectDetection',
      model: detectorModel,
      found: `${samples} with ${labels}`,
      ...(beside.length > 0 && { beside }),
    };
  }
  if (lacking !== undefined && areNoClasses) throw lacking;
  // Something that only looks like labels may lie beside folders of classes; without these, it is what was meant.
  return ofClasses(place, 'imageClassification').catch((thrown: unknown) => {
    throw lacking ?? thrown;
  });
}

async function ofClasses(place: ListedPlace, task: (typeof classTasks)[number]): Promise<GuessedJob> {
  const of = modalityOf(task);
  const { samples } = await (await findData(place, { of })).read();
  requireClasses(samples.labels, samples, place.location);
  const found = `${plural(samples.length, of.noun)} in ${samples.labels.length} classes`;
  return { task, model: modelFor(task), found, microBatch: microBatchFor(samples.length) };
}

/** Fewest steps that an epoch should have, of the usual shards and the usual part of the samples that is trained on. */
const [stepsMin, shards, trainedShare] = [10, 8, 0.8];

/**
 * With the usual number of samples in a step, a small set would have an epoch of a step or two, which learns little.
 */
function microBatchFor(samples: number): number | undefined {
  const most = Math.max(2, Math.floor((trainedShare * samples) / (shards * stepsMin)));
  return most < usualMicroBatch ? most : undefined;
}

/** A job for what a tool wrote of the events in videos; null for other tables. */
async function ofEvents(place: ListedPlace): Promise<GuessedJob | null> {
  const { labels } = objectiveOf('actionDetection');
  return (await boris.find(place, { labels, of: modalityOf('actionDetection') })) && ofMoments(place);
}

async function ofMoments(place: ListedPlace): Promise<GuessedJob> {
  const task = 'actionDetection';
  const data = await findData(place, { labels: objectiveOf(task).labels, of: modalityOf(task) });
  const { samples } = await data.read();
  const isWhole = samples.missing.length + samples.lacking.length === 0;
  const found = `${plural(samples.length, 'video')} with ${plural(samples.momentCount, 'moment')}`;
  return { task, model: pictureModel, found, missing: isWhole ? undefined : missingText(samples) };
}

async function ofTable(location: string): Promise<GuessedJob> {
  const { task, samples, classes, columns, arePairs } = await guessList(location, field);
  const areTagged = objectiveOf(task).labels === 'tags';
  const shown = areTagged ? `with any of ${plural(classes, 'label')}` : `in ${classes} classes`;
  const found = `${plural(samples, arePairs ? 'text pair' : modalityOf(task).noun)} ${shown}`;
  // A mistake in the list is said by the commands that read its samples.
  const kept = await guessGroup(location, { task, columns }).catch((thrown: unknown) => {
    if (thrown instanceof ThawError) return {};
    throw thrown;
  });
  return { task, model: modelFor(task), found, columns, microBatch: microBatchFor(samples), ...kept };
}

/** A job for a list of JSON whose objects are rows with a class; null for other files. */
async function ofLabelled(location: string): Promise<GuessedJob | null> {
  if (!objectLists.test(location)) return null;
  return ofTable(location).catch((thrown: unknown) => {
    if (thrown instanceof ThawError && thrown.code === 'DataInvalid') return null;
    throw thrown;
  });
}

function modelFor(task: TaskName): string {
  return modalityOf(task).standsInLists ? 'hf:distilbert/distilbert-base-uncased' : pictureModel;
}

function ofFile(location: string): GuessedJob {
  if (path.extname(location).toLowerCase() === '.txt')
    return { task: 'languageModeling', model: 'hf:distilbert/distilgpt2', found: 'a text' };
  const page = manualPage('data.md');
  const expected = `expected a folder, or a job file with task, model and data for a list (${page})`;
  if (isList(location)) {
    const titles = toldFormats.map(({ title }) => title).join('; ');
    const found = 'found a list whose first object tells no task';
    throw new ThawError('DataInvalid', `${location}: ${found}; expected a job file for it, or one of these: ${titles}`);
  }
  throw new ThawError('DataInvalid', `${location}: found a file; ${expected}`);
}

/** A job for a list of JSON, which its first object tells; null where there is none, or one of something else. */
async function ofObjects(place: ListedPlace): Promise<GuessedJob | null> {
  const [list] = (await listsAt(place, objectLists)).filter((file) => objectLists.test(file));
  const first = list === undefined ? null : await firstObject(list, place);
  if (!first) return null;
  const told = toldFormats.find(({ begins }) => begins(first));
  return (told && (await listJobs[told.labels]?.(place))) ?? null;
}

/** The jobs for lists that their first object tells, by what is learned. */
const listJobs: Partial<Record<Objective['labels'], (place: ListedPlace) => Promise<GuessedJob>>> = {
  replies: ofConversations,
  async answers(place) {
    const task = 'questionAnswering';
    const found = `${plural(await countOf(place, task), 'question')} with answers`;
    return { task, model: 'hf:distilbert/distilbert-base-cased-distilled-squad', found };
  },
  entities: ofEntities,
  moments: ofMoments,
};

async function ofEntities(place: ListedPlace): Promise<GuessedJob> {
  const task = 'tokenClassification';
  const found = `${plural(await countOf(place, task), 'text')} with entities`;
  return { task, model: 'hf:distilbert/distilbert-base-cased', found };
}

const headBytes = 4096;

/** The beginning of a file, which may be a large text. */
async function headOf(file: string): Promise<string> {
  const handle = await open(file);
  try {
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(headBytes), 0, headBytes, 0);
    return buffer.toString('utf8', 0, bytesRead);
  } finally {
    await handle.close();
  }
}

async function countOf(place: ListedPlace, task: TaskName): Promise<number> {
  const data = await findData(place, { labels: objectiveOf(task).labels, of: modalityOf(task) });
  return (await data.read()).samples.length;
}

async function firstObject(list: string, { isFile }: ListedPlace): Promise<ListedObject['object'] | undefined> {
  try {
    const [first] = objectsOf(await textOf(list), list);
    return first?.object;
  } catch (thrown) {
    // Any JSON may lie in a folder.
    if (isFile || isList(list)) throw thrown;
    return undefined;
  }
}

async function ofConversations(place: ListedPlace): Promise<GuessedJob> {
  let rows = 0;
  const add = (sample: string) => {
    const turns = JSON.parse(sample) as readonly Turn[];
    // A long conversation has a row of its own, which is as long as it.
    rows += Math.min(1, turns.reduce((sum, { content }) => sum + content.length, turnCharacters) / rowCharacters);
    return { file: place.location, offset: 0, bytes: sample.length };
  };
  const data = await findData(place, { labels: 'replies', of: modalityOf('chat'), written: { add } });
  const { samples } = await data.read();
  const model = 'hf:HuggingFaceTB/SmolLM2-135M-Instruct';
  const isSmall = trainedShare * rows < answerStepsMin * usualStepRows;
  const found = plural(samples.length, 'conversation');
  return { task: 'chat', model, found, hasAdapters: true, ...(isSmall && { shards: fewShards }) };
}

/** Characters that fill a row of conversations, and what a template writes around the turns of one. */
const [rowCharacters, turnCharacters] = [4 * usualTokens, 120];
/** Rows in a usual step of a model that writes, and fewest steps of an epoch that has them. */
const [usualStepRows, answerStepsMin] = [16, 30];
/** Shards of a list of which an epoch would have fewer steps. */
const fewShards = 4;
