// Infers the task from a dataset's file names and first records. No sample is decoded.

import path from 'node:path';
import { manualPage } from '@thaw/common/environment/manual-page.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type TaskName, taskNames } from '@thaw/common/task-names.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { anySample, modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { InputLedger } from '../formats/accounting/input-ledger.ts';
import { nullIfInvalid } from '../formats/accounting/invalid-rows.ts';
import { isMetadataFile } from '../formats/accounting/metadata.ts';
import { boris } from '../formats/actions/boris.ts';
import { labelStudio } from '../formats/actions/label-studio.ts';
import { segmentDatabase } from '../formats/actions/segment-database.ts';
import { masks } from '../formats/annotations/masks/masks.ts';
import { isInClassFolder } from '../formats/annotations/pair-files.ts';
import { DataPath, isSampleFile } from '../formats/data-path.ts';
import { beginsWithTags, entityFileNames } from '../formats/entities/list-entities.ts';
import { animatedClips, animationCandidates } from '../formats/folders/animations.ts';
import { classFolder } from '../formats/folders/class-folder.ts';
import { fileKinds } from '../formats/folders/file-kinds.ts';
import { areInVideoFolders, hasVideoFolders } from '../formats/folders/frame-groups.ts';
import { detectableFormats, formats } from '../formats/formats.ts';
import { DatasetFiles } from '../formats/joins/dataset-files.ts';
import { findTables, mainTable } from '../formats/joins/find-tables.ts';
import { hasClassFolders } from '../formats/joins/folder-classes.ts';
import { splitFlags } from '../formats/joins/split-flags.ts';
import { parquetFileNames } from '../formats/records/parquet-file.ts';
import { csvFileNames, readRecords, recordFileNames } from '../formats/records/read-records.ts';
import { headText } from '../formats/records/read-text.ts';
import { splitFilesAt } from '../formats/records/split-files.ts';
import type { FoundData, SampleFormat } from '../formats/sample-format.ts';
import { structureIn } from '../formats/shared/cell-values.ts';
import { splitInName, splitNamed } from '../formats/shared/split-names.ts';
import { cellsOf, firstRows } from '../formats/tables/table-rows.ts';
import { defaultPairColumns } from '../formats/tables/text-pairs.ts';
import { isTar } from '../formats/tars/tar-names.ts';
import { firstTarMembers } from '../formats/tars/tar-shards.ts';
import { rejectFileList } from './file-lists.ts';
import { type DetectedTask, guessTable, type TableHints } from './guess-table.ts';

const nameTask = `name the task with --task (${manualPage('data.md')})`;

/** `named` has the columns that the user named. Throws SourceNotFound or DataInvalid. */
export async function detectTask(dataPath: DataPath, named?: ColumnNames): Promise<DetectedTask> {
  const inTars = await taskInTars(dataPath);
  // The reader explains what a tar without samples contains.
  if (inTars || isTar(dataPath.location)) return { task: inTars ?? 'imageClassification' };
  if (dataPath.isFile) return taskOfFile(dataPath, { named });
  const all = [...(await dataPath.listing()).files];
  const files = all.filter((file) => !isMetadataFile(file));
  const { task, most } = dominantTask(files);
  // A YOLO dataset has one text file per image, and often one more for the classes.
  const hasImages = task !== 'videoClassification' && files.some((file) => isSampleFile(imageModality, file));
  const annotated = hasImages ? await annotationTask(dataPath) : {};
  if ('task' in annotated) return annotated;
  const clips = task === 'imageClassification' && areInVideoFolders(files, 0) && (await listedClips(dataPath, named));
  if (clips) return clips;
  if (most > 0 && (await findFormat(splitFlags, dataPath, task))) return { task };
  const listed = await taskOfDataFiles(dataPath, most === 0 ? null : task, named).catch((thrown: unknown) => {
    if (most === 0) throw thrown;
    return nullIfInvalid(thrown);
  });
  if (listed) return listed;
  if (task === 'imageClassification' && (await areMostlyAnimated(dataPath, files))) return animationsAsClips;
  if (task === 'videoClassification' && (await hasSegments(dataPath, files))) return { task: 'actionDetection' };
  if (most === 0) {
    const known = classTasks.flatMap((one) => [...modalityOf(one).extensions]).join(' ');
    const expected = `expected images, videos or texts in one folder per class (${known}), or CSV, JSONL or Parquet files`;
    throw new ThawError('DataInvalid', `${dataPath.location}: found ${fileKinds(all) || 'nothing'}; ${expected}`);
  }
  if (annotated.error && task === 'imageClassification' && !(await hasClasses(dataPath, files))) throw annotated.error;
  if (task === 'imageClassification' && (await hasFrameFolders(dataPath, files))) return framesAsClips;
  if (!hasClassFolders(files, modalityOf(task))) {
    const texts = files.filter((file) => /\.(txt|lst|list)$/i.test(file));
    // Without images or videos, one list among other texts does not decide the task.
    const isDecisive = (file: string) => task !== 'textClassification' || texts.length === 1 || splitInName(file);
    for (const file of texts.length <= fileListsMax ? texts.filter(isDecisive) : [])
      await rejectFileList(path.join(dataPath.location, file));
  }
  const isFlat = task === 'textClassification' && files.every((file) => !file.includes('/'));
  return { task: isFlat ? 'languageModeling' : task };
}

/** A folder with more text files has one per sample. */
const fileListsMax = 8;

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

/** Tries a format without accounting for the input. */
function findFormat(format: SampleFormat, dataPath: DataPath, task: TaskName): Promise<FoundData | null> {
  const ledger = new InputLedger({ skipsRows: true });
  return format.find(dataPath, { labels: objectiveOf(task).labels, of: modalityOf(task), ledger });
}

const extraTasks = {
  points: ['keypointDetection', 'the objects also have keypoints'],
  outlines: ['instanceSegmentation', 'the objects also have masks'],
} as const;

/** Returns the task for annotated images, or else the error of a format that the files resemble. */
async function annotationTask(dataPath: DataPath): Promise<DetectedTask | { readonly error?: unknown }> {
  let error: unknown;
  for (const format of formats.boxes) {
    const found = await findFormat(format, dataPath, 'objectDetection').catch((thrown: unknown) => {
      error ??= thrown;
      return null;
    });
    if (!found) continue;
    if (format.title === masks.title) return { task: 'semanticSegmentation' };
    const kinds = ((await found.extraAnnotations?.()) ?? []).filter((kind) => formats[kind].includes(format));
    const alternatives = Object.fromEntries(kinds.map((kind) => extraTasks[kind]));
    const hasMasks = await findFormat(masks, dataPath, 'objectDetection').catch(nullIfInvalid);
    const segmentation = hasMasks && { semanticSegmentation: 'the images also have segmentation masks' };
    return { task: 'objectDetection', alternatives: { ...alternatives, ...segmentation } };
  }
  return { error };
}

/** Whether videos that are not in class folders have the action segments of a dataset or an annotation tool. */
async function hasSegments(dataPath: DataPath, files: readonly string[]): Promise<boolean> {
  const videos = files.filter((file) => isSampleFile(modalityOf('actionDetection'), file));
  const folders = new Set(videos.map((file) => file.slice(0, Math.max(0, file.indexOf('/')))));
  if ([...folders].filter((folder) => !splitNamed(folder)).length > 1) return false;
  for (const format of [segmentDatabase, labelStudio, boris])
    if (await findFormat(format, dataPath, 'actionDetection').catch(nullIfInvalid)) return true;
  return false;
}

const isClassImage = (file: string): boolean => isSampleFile(imageModality, file) && isInClassFolder(file);

/** Whether the images are in class folders, next to which other files may only resemble annotations. */
async function hasClasses(dataPath: DataPath, files: readonly string[]): Promise<boolean> {
  if (!files.some(isClassImage)) return false;
  const listing = await (await findFormat(classFolder, dataPath, 'imageClassification'))?.read().catch(nullIfInvalid);
  return (listing?.samples.labels.length ?? 0) > 1;
}

const animationsAsClips: DetectedTask = {
  task: 'videoClassification',
  alternatives: { imageClassification: 'the clips are animated images' },
};

/** Whether videos and animated images outnumber the still images. */
async function areMostlyAnimated({ location }: DataPath, files: readonly string[]): Promise<boolean> {
  const clips = modalityOf('videoClassification');
  const countOf = (of: SampleFiles): number => files.filter((file) => isSampleFile(of, file)).length;
  const areMost = ({ length }: readonly string[]) =>
    length > 0 && countOf(clips) + length > countOf(imageModality) - length;
  return areMost(animationCandidates(files, clips)) && areMost(await animatedClips(location, files, clips));
}

const framesAsClips: DetectedTask = {
  task: 'videoClassification',
  alternatives: { imageClassification: 'the clips are folders of frames' },
};

/** Whether the class folders contain one folder of frames per video. */
async function hasFrameFolders(dataPath: DataPath, files: readonly string[]): Promise<boolean> {
  if (!areInVideoFolders(files, 1)) return false;
  const listing = await (await findFormat(classFolder, dataPath, 'imageClassification'))?.read().catch(nullIfInvalid);
  return listing ? hasVideoFolders(listing.samples) : false;
}

/** Returns the task if split files or a table with repeating labels name the folders of frames, and not the frames. */
async function listedClips(dataPath: DataPath, named: ColumnNames | undefined): Promise<DetectedTask | null> {
  const task = 'videoClassification';
  if (await findFormat(splitFlags, dataPath, task)) return { task };
  const tablesOf = (of: SampleFiles) => findTables(dataPath, { of, columns: named }).catch(nullIfInvalid);
  const { chosen = [], joined = [] } = (await tablesOf(modalityOf(task))) ?? {};
  const main = joined.find(({ name }) => name === mainTable(chosen)?.name);
  if (!main || (await tablesOf(imageModality))?.joined.length) return null;
  const hints = { given: task, named, dataset: await DatasetFiles.at(dataPath) } as const;
  const found = await guessTable(main.file, dataPath.field, hints).catch(nullIfInvalid);
  // A table with one row per class folder describes the classes.
  const labels = [...cellsOf(main.table.rows, main.table.header.indexOf(found?.columns?.label ?? 'label'))];
  return 2 * new Set(labels).size <= labels.length ? found : null;
}

/** Returns the task of a folder's tables or CoNLL files. `dominant` is the task that its sample files suggest. */
async function taskOfDataFiles(
  dataPath: DataPath,
  dominant: TaskName | null,
  named: ColumnNames | undefined,
): Promise<DetectedTask | null> {
  const hasMedia = dominant !== null && !modalityOf(dominant).canBeInline;
  const of = modalityOf(dominant ?? 'textClassification');
  const { chosen, rival } = await findTables(dataPath, { of, columns: named });
  if (rival && dominant) return { task: dominant, rivalTable: rival.name };
  const { field } = dataPath;
  const table = mainTable(chosen);
  if (table) {
    const dataset = await DatasetFiles.at(dataPath);
    const found = await taskOfFile(new DataPath(table.file, { field, isFile: true }), { named, dataset });
    // Texts in class folders and a folder of images may both have unrelated tables.
    const isUnrelated = hasMedia && modalityOf(found.task).canBeInline && !table.set;
    return isUnrelated ? null : found;
  }
  const tagged = hasMedia ? undefined : mainTable(await splitFilesAt(dataPath, entityFileNames));
  return tagged && beginsWithTags(await headText(tagged.file)) ? { task: 'tokenClassification' } : null;
}

async function taskOfFile(dataPath: DataPath, hints: TableHints): Promise<DetectedTask> {
  const { location, field } = dataPath;
  const head = parquetFileNames.test(location) ? '' : await headText(location);
  if (beginsWithTags(head)) return { task: 'tokenClassification' };
  const hasRecords = recordFileNames.some((names) => names.test(location));
  if (!hasRecords && !/\.(xml|ya?ml)$/i.test(location)) {
    const table = await guessTable(location, field, hints).catch(nullIfInvalid);
    const isText = /\.txt$/i.test(location);
    // Prose can have as many commas in every line, but not as many tabs or semicolons.
    if (table && !modalityOf(table.task).canBeInline) return table;
    await rejectFileList(location);
    if (
      table &&
      (isText || path.extname(location) === '') &&
      table.separator !== ',' &&
      table.task !== 'languageModeling'
    )
      return table;
    if (isText) return { task: 'languageModeling' };
  } else {
    const format = csvFileNames.test(location) ? boris : segmentDatabase;
    if (await findFormat(format, dataPath, 'actionDetection')) return { task: 'actionDetection' };
    const annotated = await annotationTask(dataPath);
    if ('task' in annotated) return annotated;
    // The annotations were recognized, but their images are missing.
    if (annotated.error instanceof ThawError && (!hasRecords || annotated.error.code === 'SourceNotFound'))
      throw annotated.error;
    if (hasRecords) return taskOfRecords(dataPath, hints);
  }
  const expected = `expected a folder, a CSV, JSONL or Parquet file, or a job file; or ${nameTask}`;
  throw new ThawError('DataInvalid', `${location}: found a file; ${expected}`);
}

/** Number of records that decide the format, so that one odd record does not. */
const inspectedMax = 100;

async function taskOfRecords({ location, field }: DataPath, hints: TableHints): Promise<DetectedTask> {
  const ledger = new InputLedger({ skipsRows: true });
  const read = firstRows(await readRecords(location, { field, of: anySample, ledger }), inspectedMax);
  const [invalid] = ledger.takeInvalidRows();
  if (read.length === 0 && invalid?.problem) throw new ThawError('DataInvalid', invalid.problem);
  const parsed = read.map(({ object }) =>
    Object.fromEntries(Object.entries(object).map(([name, value]) => [name, structureIn(value)])),
  );
  // An empty list of labels fits several formats.
  const labeled = parsed.filter(({ label, labels }) => JSON.stringify(label ?? labels) !== '[]');
  const records = labeled.length > 0 ? labeled : parsed;
  const format = detectableFormats.find(
    ({ begins }) => 2 * records.filter((one) => begins(one)).length >= Math.max(1, records.length),
  );
  const task = format && taskNames.find((name) => objectiveOf(name).labels === format.labels);
  const names = Object.keys(records[0] ?? {});
  const isLabeledPair = defaultPairColumns(names) && names.some((name) => /^(label|class)$/i.test(name));
  // An answer that is not a span of its context has to be generated, as in text-to-SQL.
  const isFree = ({ answer, context }: Fields) => typeof answer === 'string' && !String(context).includes(answer);
  if (task === 'questionAnswering' && 2 * records.filter(isFree).length > records.length) return { task: 'chat' };
  if (task && !isLabeledPair) return { task };
  const table = await guessTable(location, field, hints).catch((thrown: unknown) => {
    if (!(thrown instanceof ThawError)) throw thrown;
    throw new ThawError(thrown.code, `${thrown.message}; for other data, ${nameTask}`, { cause: thrown });
  });
  return task ? { ...table, alternatives: { [task]: 'the rows also are questions with answers' } } : table;
}
