// Rejects a guessed job that does not explain its dataset. Each error says what was found, and shows the lines of a job
// file that would settle it.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { ColumnNames } from '@thaw/job/resolved-job.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { InputLedger } from '../formats/accounting/input-ledger.ts';
import { type DataPath, isSampleFile } from '../formats/data-path.ts';
import { classFolder } from '../formats/folders/class-folder.ts';
import { anyMedia } from '../formats/joins/dataset-files.ts';
import { recordFileNames } from '../formats/records/read-records.ts';
import { splitInName } from '../formats/shared/split-names.ts';
import type { SampleList } from '../sample-list.ts';
import { folderRole, pairedFolders } from './folder-roles.ts';

export interface Proposal {
  readonly dataPath: DataPath;
  readonly task: TaskName;
  readonly columns: ColumnNames | undefined;
  /** A table that names the files in the class folders. */
  readonly rivalTable: string | undefined;
  /** Whether the user chose the task. */
  readonly isTaskGiven: boolean;
  /** Returns the default model for a task. */
  modelFor(task: TaskName): string;
}

const namedMax = 8;

/** Returns the error for a table in which several columns could be the label. */
export function openLabelError(proposal: Proposal, candidates: readonly string[]): ThawError {
  const names = listText(
    candidates.map((name) => JSON.stringify(name)),
    namedMax,
  );
  const found = `found a table of ${modalityOf(proposal.task).noun}s in which several columns could be the label (${names})`;
  const columns = flowText({ ...proposal.columns, label: 'NAME' });
  return unexplained(proposal, `${found}; name one of them in a job file`, [`columns: ${columns}`]);
}

/** Returns the note about a table that lost against the class folders. */
export function rivalDoubt(table: string | undefined): string | undefined {
  const remedy = 'to use one of its columns, set data.columns: {label: NAME}';
  return table && `the folder names were chosen as labels, but ${table} names the same files; ${remedy}`;
}

/** Checks the samples that the proposed job lists. Throws DataInvalid. */
export function requireExplained(proposal: Proposal, samples: SampleList, ledger: InputLedger): void {
  if (proposal.dataPath.isFile) return;
  if (!proposal.isTaskGiven && ledger.reading.format === classFolder.title)
    requireClassFolders(proposal, samples, ledger);
  requireUsedMedia(proposal, samples, ledger);
}

function requireClassFolders(proposal: Proposal, samples: SampleList, ledger: InputLedger): void {
  const { task, rivalTable } = proposal;
  const override = `if they are classes, use --task ${task}`;
  const pair = task === 'imageClassification' ? pairedFolders(samples) : null;
  if (pair) {
    const found = `the folders "${pair.images}" and "${pair.masks}" look like images and their masks, and not like classes`;
    const remedy = 'otherwise give each mask the name of its image, save it as a PNG, and use this job file';
    throw unexplained({ ...proposal, task: 'semanticSegmentation' }, `${found}; ${override}; ${remedy}`, []);
  }
  const tables = [...ledger.unclaimedFiles].filter((file) => recordFileNames.some((names) => names.test(file)));
  const role = folderRole(samples, {
    areVideos: task === 'videoClassification',
    hasTables: tables.length > 0,
    hasRival: rivalTable !== undefined,
  });
  if (role === null) return;
  const names = listText(
    samples.labels.map((name) => JSON.stringify(name)),
    namedMax,
  );
  const found =
    samples.labels.length > 1
      ? `the folders ${names} look like ${role}; ${override}`
      : `all files are in the folder ${names}`;
  if (rivalTable !== undefined)
    throw unexplained(proposal, `${found}; otherwise name the label column of ${rivalTable} in a job file`, [
      'columns: {label: NAME}',
    ]);
  const unjoined = tables.length > 0 ? `; no column of ${listText(tables, namedMax)} names the files` : '';
  const remedy = 'to label them, write a table with one row per file, and name its columns in a job file';
  throw unexplained(proposal, `${found}${unjoined}; ${remedy}`, ['columns: {path: NAME, label: NAME}']);
}

/** Fewer unused files may be illustrations or examples. */
const unusedMediaMin = 10;

function requireUsedMedia(proposal: Proposal, samples: SampleList, ledger: InputLedger): void {
  const { task, isTaskGiven, columns } = proposal;
  const of = modalityOf(task);
  if (of.canBeInline && isTaskGiven) return;
  const media = isTaskGiven ? of : anyMedia;
  const unused = [...ledger.unclaimedFiles].filter((file) => isSampleFile(media, file) && !isWithheld(file));
  const [example] = unused;
  if (example === undefined || unused.length < unusedMediaMin) return;
  // A table of texts is probably about the files if there is one for every other row.
  if (unused.length <= (of.canBeInline ? samples.length / 2 : new Set(samples.files).size)) return;
  const mediaTask = isSampleFile(imageModality, example) ? 'imageClassification' : 'videoClassification';
  const left = `${plural(unused.length, mediaTask === 'imageClassification' ? 'image' : 'video')} unused`;
  const source = ledger.reading.input ?? ledger.reading.format;
  const found = `${task} would read ${plural(samples.length, of.noun)} (${source}) and leave ${left}, such as ${example}`;
  if (of.canBeInline) {
    const remedy = `if the texts are the input, use --task ${task}; otherwise add a column with the path of each file, and name it in a job file`;
    throw unexplained({ ...proposal, task: mediaTask }, `${found}; ${remedy}`, ['columns: {path: NAME, label: NAME}']);
  }
  const locations = new Set(unused);
  const globs = ledger.entries.filter(({ kind, location }) => kind === 'file' && locations.has(location));
  const names = globs.slice(0, namedMax).map(({ name }) => JSON.stringify(name));
  const ignore = globs.length > namedMax ? [] : [`ignore: [${names.join(', ')}]`];
  const fields = [...(columns ? [`columns: ${flowText(columns)}`] : []), ...ignore];
  throw unexplained(proposal, `${found}; add their labels, or train without them with a job file`, fields);
}

/** Whether a file's path marks it as a sample that is distributed without a label. */
function isWithheld(file: string): boolean {
  return splitInName(file) === 'test' || /unlabell?ed/i.test(file);
}

/** `fields` are the lines of the job's `data` section after its source. */
function unexplained({ dataPath, task, modelFor }: Proposal, problem: string, fields: readonly string[]): ThawError {
  const data = [`source: ${JSON.stringify(`file:${dataPath.location}`)}`, ...fields].map((line) => `  ${line}`);
  const lines = [`task: ${task}`, `model: ${modelFor(task)}`, 'data:', ...data].map((line) => `  ${line}`);
  return new ThawError('DataInvalid', [`${dataPath.location}: ${problem}:`, ...lines].join('\n'));
}

function flowText(columns: ColumnNames): string {
  const quoted = (name: unknown): string => (name === 'NAME' ? name : JSON.stringify(name));
  const fields = Object.entries(columns).flatMap(([role, name]) =>
    name === undefined ? [] : [`${role}: ${quoted(name)}`],
  );
  return `{${fields.join(', ')}}`;
}
