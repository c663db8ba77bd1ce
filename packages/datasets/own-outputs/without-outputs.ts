// Removes Thaw's own outputs from a folder's listing, so that no command changes a dataset by writing into it (ADR 54).
// A file or folder that the user names is never removed.

import { createHash } from 'node:crypto';
import path from 'node:path';
import { TextList } from '@thaw/common/data/columns.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { drawingsMarkName } from '@thaw/results/migration/unmarked-outputs.ts';
import { marksName, type OutputKind, parseMarks } from '@thaw/results/output-marks.ts';
import { modalities } from '@thaw/tasks/tasks.ts';
import { isMetadataFile } from '../formats/accounting/metadata.ts';
import { storageOf } from '../storage/mounts.ts';
import type { FolderListing, WalkedFolder } from '../storage/storage.ts';
import { outputName, signedFile, signedKind } from './output-signatures.ts';

export interface DatasetListing extends FolderListing {
  /** The outputs that could serve as labels. They are read only if the folder has no labels of its own. */
  readonly labelOutputs?: { readonly paths: readonly string[]; readonly areRead: boolean };
}

/** The kinds of outputs, by relative path. */
type Outputs = ReadonlyMap<string, OutputKind>;

/** Throws the errors of a bucket. */
export async function withoutOutputs(
  root: string,
  walked: WalkedFolder,
  needsLabels: boolean,
): Promise<DatasetListing> {
  const outputs = new Map([...namedOutputs(walked), ...(await markedOutputs(root, walked))]);
  for (const [file, kind] of await signedOutputs(root, walked, outputs)) outputs.set(file, kind);
  if (outputs.size === 0 && walked.traced.length === 0) return { files: walked.files, folders: walked.folders };
  const own = without(walked, outputs);
  const content = contentOf(own);
  const images = [...outputs].filter(([name, kind]) => (kind === 'drawing' || kind === 'mask') && !name.includes('/'));
  // The user has named the folder of --draw or --masks itself.
  if (content === 'nothing' && images.length > 0) return { files: walked.files, folders: own.folders };
  const labels = [...outputs].filter(([, kind]) => kind !== 'other' && kind !== 'drawing');
  if (labels.length === 0 || (!needsLabels && content !== 'nothing')) return own;
  // A folder of pre-labels has copies of its samples, so it cannot label the files around it.
  const read = labels.filter(([, kind]) => content === 'nothing' || (content === 'media' && kind !== 'labelFolder'));
  if (read.length === 0) return { ...own, labelOutputs: { paths: labels.map(([name]) => name), areRead: false } };
  for (const [name] of read) outputs.delete(name);
  return { ...without(walked, outputs), labelOutputs: { paths: read.map(([name]) => name), areRead: true } };
}

/** Says which predictions or pre-labels a dataset has left out, or has taken as its labels. */
export function outputWarnings(root: string, { labelOutputs }: DatasetListing): string[] {
  if (!labelOutputs) return [];
  const { paths, areRead } = labelOutputs;
  const more = paths.length > 1 ? ` and ${paths.length - 1} more` : '';
  const found = `Thaw's own predictions in ${path.join(root, paths[0] ?? '')}${more}`;
  const remedy = `to use them as labels, name their file or folder as the dataset, or delete any ${marksName} there`;
  return [areRead ? `the labels are ${found}, because the folder has no others` : `not used: ${found}; ${remedy}`];
}

function namedOutputs({ files, folders }: FolderListing): Outputs {
  const outputs = new Map<string, OutputKind>();
  const sidecars = new Set<string>();
  for (const list of [folders, files]) {
    for (const name of list) {
      if (outputName.test(name)) outputs.set(name, 'other');
      else if (name.endsWith('.about.json') || name.endsWith('.ids.jsonl')) sidecars.add(name);
    }
  }
  for (const name of sidecars) {
    const stem = name.replace(/\.about\.json$/, '');
    if (sidecars.has(`${stem}.ids.jsonl`))
      for (const file of [name, `${stem}.ids.jsonl`, `${stem}.npy`]) outputs.set(file, 'other');
  }
  return outputs;
}

async function markedOutputs(root: string, { traced }: WalkedFolder): Promise<Outputs> {
  const storage = storageOf(root);
  const outputs = new Map<string, OutputKind>();
  for (const folder of traced) {
    const at = (name: string): string => path.join(root, folder, name);
    if (folder !== '' && storage.kindOf(at(drawingsMarkName))) outputs.set(folder, 'other');
    if (!storage.kindOf(at(marksName))) continue;
    for (const { kind, name, sha256 } of parseMarks(String(await storage.read(at(marksName)).catch(unlessOutage)))) {
      if (kind === 'labelFolder') {
        if (path.basename(folder) === name) outputs.set(folder, kind);
        continue;
      }
      if (!storage.kindOf(at(name))) continue;
      const content = sha256 && (await storage.read(at(name)).catch(unlessOutage));
      if (!sha256 || (content && createHash('sha256').update(content).digest('hex') === sha256))
        outputs.set(path.posix.join(folder, name), kind);
    }
  }
  return outputs;
}

/** Opening a file of a bucket takes a request. */
const openedFilesMax = { disk: 2000, bucket: 32 };

/** If there are too many candidates, those of the smallest groups are opened: annotations come in thousands. */
async function signedOutputs(root: string, { files }: FolderListing, known: Outputs): Promise<Outputs> {
  const storage = storageOf(root);
  const openedMax = openedFilesMax[storage.isRemote ? 'bucket' : 'disk'];
  const groups = new Map<string, string[]>();
  for (const file of files) {
    if (!signedFile.test(file) || known.has(file)) continue;
    const key = `${file.split('/').length} ${path.extname(file)} ${/predict|embed|-of-\d/i.test(path.basename(file))}`;
    const group = groups.get(key) ?? [];
    if (group.length < openedMax) group.push(file);
    groups.set(key, group);
  }
  const candidates = [...groups.values()].sort((one, other) => one.length - other.length).flat();
  const outputs = new Map<string, OutputKind>();
  for (const file of candidates.slice(0, openedMax)) {
    const kind = await signedKind(storage, path.join(root, file)).catch(unlessOutage);
    if (kind) outputs.set(file, kind);
  }
  return outputs;
}

/** An unreadable file is left to its reader, but an outage must not change a dataset. */
function unlessOutage(thrown: unknown): null {
  if (thrown instanceof ThawError && thrown.code === 'BucketUnavailable') throw thrown;
  return null;
}

/** Also removes the folders that have nothing but outputs, which would be empty classes. */
function without({ files, folders, traced }: WalkedFolder, outputs: Outputs): FolderListing {
  const isOutput = (name: string): boolean => withParents(name).some((one) => outputs.has(one));
  const emptied = new Set([...outputs.keys(), ...traced].flatMap(withParents));
  const remaining = new TextList();
  let [folder, isInOutput] = ['', false];
  for (const file of files) {
    const parent = path.posix.dirname(file);
    if (parent !== folder) [folder, isInOutput] = [parent, isOutput(parent)];
    if (isInOutput || outputs.has(file)) continue;
    remaining.push(file);
    if (emptied.has(parent)) for (const one of withParents(parent)) emptied.delete(one);
  }
  for (const one of folders) {
    if (!emptied.has(one) && !isOutput(one)) for (const parent of withParents(one)) emptied.delete(parent);
  }
  return { files: remaining, folders: folders.filter((one) => !emptied.has(one) && !isOutput(one)) };
}

function withParents(name: string): string[] {
  return name.split('/').map((_, depth, parts) => parts.slice(0, depth + 1).join('/'));
}

const mediaExtensions = new Set(
  modalities.flatMap(({ extensions, canBeInline }) => (canBeInline ? [] : [...extensions])),
);
/** A file whose folder is no class, and whose name is not that of a mask. */
const unlabeledFile = /^((images?|imgs?|photos|videos?|clips)\/)?(?!.*(mask|label|seg|gt))[^/]+$/i;

/** Whether a listing has no data, only images or videos without labels, or anything else. */
function contentOf({ files }: FolderListing): 'nothing' | 'media' | 'dataset' {
  let content: 'nothing' | 'media' = 'nothing';
  for (const file of files) {
    if (isMetadataFile(file)) continue;
    if (!mediaExtensions.has(path.extname(file).toLowerCase()) || !unlabeledFile.test(file)) return 'dataset';
    content = 'media';
  }
  return content;
}
