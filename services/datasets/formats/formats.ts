// All formats of data on a disk, by what can be learned of them. Training, `thaw init`, `thaw evaluate`, `thaw predict`
// and `thaw upload` ask this table, so that a format is known to all of them once it stands here. Of buckets and web
// servers, remote/ reads lists in columns and folders of classes by itself.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import type { Listed } from '../sample-list.ts';
import { boris } from './actions/boris.ts';
import { labelStudio } from './actions/label-studio.ts';
import { momentList } from './actions/moment-list.ts';
import { segmentDatabase } from './actions/segment-database.ts';
import { coco } from './annotations/coco/find-coco.ts';
import { cvat } from './annotations/cvat.ts';
import { labelme } from './annotations/labelme.ts';
import { masks } from './annotations/masks/masks.ts';
import { voc } from './annotations/voc.ts';
import { yolo } from './annotations/yolo.ts';
import { conversations } from './conversations/list-conversations.ts';
import { entities } from './entities/list-entities.ts';
import { classFolder } from './folders/class-folder.ts';
import { fileKinds } from './folders/passed-over.ts';
import type { LabelWriter } from './label-writer.ts';
import type { ListedPlace } from './listed-place.ts';
import { answers } from './question-answering/list-answers.ts';
import type { FoundData, SampleFormat, SampleWishes } from './sample-format.ts';
import { sampleList } from './tables/csv-list.ts';
import { tarShards } from './tars/tar-shards.ts';
import { plainTexts } from './texts/plain-texts.ts';

/** Where a place has data of several formats, the first is taken: it says most about what is wanted. */
export const formats = {
  classes: [tarShards, classFolder, sampleList],
  tags: [sampleList],
  numbers: [tarShards, classFolder, sampleList],
  boxes: [coco, voc, yolo, labelme, masks, cvat],
  points: [coco, yolo],
  outlines: [coco, labelme, yolo, cvat],
  moments: [segmentDatabase, labelStudio, boris, momentList],
  masks: [coco, masks, labelme, yolo, voc, cvat],
  replies: [conversations],
  answers: [answers],
  entities: [entities],
  none: [tarShards, plainTexts, sampleList],
} as const satisfies Readonly<Record<Objective['labels'], readonly SampleFormat[]>>;

/**
 * Formats that the first object of a list tells, each with what can be learned of it. The first that knows the object
 * is right: a question with an answer and no text is a conversation, although lists of questions know it too.
 */
export const toldFormats = (Object.entries(formats) as [Objective['labels'], readonly SampleFormat[]][]).flatMap(
  ([labels, known]) => known.flatMap(({ title, begins }) => (begins ? [{ labels, title, begins }] : [])),
);

/** Whether such labels may stand in a column of a list, which is all that a server or a bucket may have of them. */
export function fitColumns(labels: Objective['labels'] = 'classes'): boolean {
  return formats[labels].some((format) => format === sampleList);
}

/** What writes labels of this kind for people to correct. */
export function writersOf(labels: Objective['labels']): readonly LabelWriter[] {
  return writersIn(formats[labels], labels);
}

function writersIn(known: readonly SampleFormat[], labels: Objective['labels'] = 'classes'): readonly LabelWriter[] {
  return known.flatMap(({ writers = [] }) => writers).filter((writer) => writer.of === labels);
}

/** Whether such labels may stand in tars, beside their samples. */
export function fitTars(labels: Objective['labels'] = 'classes'): boolean {
  return formats[labels].some((format) => format === tarShards);
}

/** Finds the data of a place. Throws SourceNotFound or DataInvalid. */
export async function findData(place: ListedPlace, wishes: SampleWishes): Promise<FoundData> {
  const known: readonly SampleFormat[] = formats[wishes.labels ?? 'classes'];
  for (const format of known) {
    const found = await format.find(place, wishes);
    if (!found) continue;
    const [writer] = writersIn([format], wishes.labels);
    const read = async (): Promise<Listed> => {
      const listed = await found.read();
      listed.samples.labelForm ??= writer?.name;
      return listed;
    };
    return { ...found, read };
  }
  const [folder, found] = place.isFile
    ? [path.dirname(place.location), path.basename(place.location)]
    : [place.location, fileKinds((await place.listing()).files) || 'nothing'];
  const titles = new Intl.ListFormat('en', { type: 'disjunction' }).format(known.map(({ title }) => title));
  const kind =
    wishes.labels === 'points' ? 'points, which are read from these exports alone' : 'labels that have places';
  const expected = known.length > 1 ? `${kind}: ${titles}` : titles;
  throw new ThawError('DataInvalid', `${place.field}: ${folder}: found ${found}; expected ${expected}`);
}
