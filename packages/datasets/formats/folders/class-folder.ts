// Reads the ImageFolder layout, ROOT/CLASS/…/FILE, on disk or in a bucket. Rejects a folder without classes and a class
// without samples.

import path from 'node:path';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import type { FolderListing } from '../../storage/storage.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import { isSampleFile, listingBelow } from '../data-path.ts';
import { type LabelWriter, labelOf } from '../label-writer.ts';
import type { SampleFormat } from '../sample-format.ts';
import { skipFiles } from '../shared/skip-files.ts';
import { splitFilesText } from '../shared/split-names.ts';
import { isUnlabeledName, mayBeUnlabeledName, unlabeledRemedy } from '../shared/unlabeled-names.ts';
import { animatedClips } from './animations.ts';
import { fileKinds, noClassesError } from './file-kinds.ts';
import { withFrameGroups } from './frame-groups.ts';
import { numberedFolderWarnings } from './numbered-folders.ts';
import { findSplitFolders, rejectSplitFolders, siblingSplits, splitNameWarnings } from './split-folders.ts';

/** Writes predictions as one folder per class, so that users can correct a label by moving the file. */
export const folderWriter: LabelWriter = {
  name: 'folders',
  of: 'classes',
  copyTo: (sample) => `${folderNamed(labelOf(sample, 'classes').name)}/${sample.name}`,
  write: () => [],
};

export const classFolder: SampleFormat = {
  title: 'one folder per class',
  writers: [folderWriter],
  async find(options, { of, ledger, modelClasses }) {
    if (options.isFile) return null;
    const { location: root, field } = options;
    const read = async (): Promise<SampleListing> => {
      const listing = await options.listing();
      const animations = new Set((await animatedClips(root, listing.files, of)).map((file) => path.join(root, file)));
      return readClassFolders(listing, { root, field, of, ledger, animations, modelClasses });
    };
    return { read, files: async () => (await read()).samples.files };
  },
};

const sourceField = 'spec.data.source';

interface FolderOptions {
  readonly root: string;
  /** The job field to name in errors. */
  readonly field: string;
  readonly of: SampleFiles;
  readonly ledger: InputLedger;
  /** Absolute paths of the animated images that are samples too. */
  readonly animations?: ReadonlySet<string>;
  /** The classes of an existing model. */
  readonly modelClasses?: readonly string[] | undefined;
}

/** The samples of a listing, in its order. Frames of one video form a group. Throws DataInvalid. */
export function readClassFolders(listing: FolderListing, options: FolderOptions): SampleListing {
  const found = readClasses(listing, options);
  const samples = withFrameGroups(found.samples, options.root);
  return { samples, warnings: [...found.warnings, ...numberedFolderWarnings(samples)] };
}

function readClasses(listing: FolderListing, options: FolderOptions): SampleListing {
  const { root, field, of, ledger, animations } = options;
  const folders = listing.folders.filter((folder) => !folder.includes('/'));
  const classes = folders.filter((folder) => !isUnlabeledName(folder, options));
  for (const folder of folders.filter((one) => isUnlabeledName(one, options))) {
    const files = [...listing.files].filter((file) => file.startsWith(`${folder}/`));
    skipFiles(files, options, { name: `**${folder}/**`, remedy: unlabeledRemedy(folder) });
  }
  const samples = new SampleList(root);
  /** The files of each class that are not samples. */
  const skippedByClass = new Map(classes.map((label) => [label, [] as string[]]));
  const nonEmptyClasses = new Set<string>();
  const topLevel: string[] = [];
  const below = path.join(root, path.sep);
  for (const id of listing.files) {
    const label = id.slice(0, Math.max(0, id.indexOf('/')));
    const others = (id.includes('/') && skippedByClass.get(label)) || topLevel;
    if (others === topLevel || !(isSampleFile(of, id) || animations?.has(below + id))) others.push(id);
    else {
      samples.push({ id, file: below + id, label });
      nonEmptyClasses.add(label);
    }
  }
  const empty = [...skippedByClass]
    .filter(([label]) => !nonEmptyClasses.has(label))
    .map(([label, others]) => (others.length === 0 ? `"${label}"` : `"${label}" (${fileKinds(others)})`));
  const sets = field === sourceField ? findSplitFolders(classes, samples.ids) : null;
  if (sets?.has('train')) return readSplits(sets, listing, options);
  rejectSplitFolders(classes, samples.ids, { root, field });
  if (samples.length > 0 && empty.length === 0) {
    const frames = isFrameFolder(samples.ids.at(0)) ? ', with one folder of frames per clip' : '';
    ledger.describe({ format: classFolder.title + frames, labels: 'the folder names' });
    const siblings = field === sourceField ? siblingSplits(classes, samples.ids) : new Map();
    const doubtful = classes.find((folder) => !siblings.has(folder) && mayBeUnlabeledName(folder));
    // Other data is checked against the classes of a model.
    if (doubtful !== undefined && field.startsWith('spec.data.')) {
      const found = `the folder "${doubtful}" would be a class, but its name suggests unlabeled samples of all classes`;
      const remedy = 'add it to data.ignore or move it out of the dataset, or rename it if it is a class';
      throw new ThawError('DataInvalid', `${field}: ${root}: ${found}; ${remedy}`);
    }
    if (siblings.size > 0) return withSplits(samples, { ledger, sets: siblings, root });
    return { samples, warnings: splitNameWarnings(listing.folders) };
  }
  const found = empty.length > 0 ? `no ${of.noun} in ${empty.slice(0, 5).join(', ')}` : withoutClassesText(topLevel);
  throw noClassesError(found, { root, field, of });
}

function withoutClassesText(entries: readonly string[]): string {
  const frames = entries.find(isFrameFolder);
  if (frames === undefined) return `${plural(entries.length, 'entry', 'entries')} and no folder`;
  return `folders of numbered images, such as "${frames}", that are not inside class folders`;
}

interface SiblingSplits {
  readonly root: string;
  /** Splits by folder name. */
  readonly sets: ReadonlyMap<string, SplitName>;
  readonly ledger: InputLedger;
}

/** Labels the samples in split folders by their subfolder, and assigns all other samples to the training set. */
function withSplits(samples: SampleList, { root, sets, ledger }: SiblingSplits): SampleListing {
  const divided = new SampleList(root);
  for (const sample of samples) {
    const set = sets.get(sample.label);
    const label = set ? (sample.id.split('/')[1] as string) : sample.label;
    divided.push({ ...sample, label, set: set ?? 'train' });
  }
  ledger.describe({ splits: `train from the class folders, ${splitFilesText(sets)}` });
  return { samples: divided, warnings: [] };
}

/** Reads the layout ROOT/SPLIT/CLASS/…/FILE. */
function readSplits(
  sets: ReadonlyMap<SplitName, string>,
  listing: FolderListing,
  { root, field, ledger, ...others }: FolderOptions,
): SampleListing {
  const samples = new SampleList(root);
  const warnings: string[] = [];
  ledger.describe({ splits: splitFilesText(new Map([...sets].map(([set, folder]) => [`${folder}/`, set]))) });
  for (const [set, folder] of sets) {
    const options = { ...others, root: path.join(root, path.sep) + folder, field: `${field} (${folder})`, ledger };
    const found = readClasses(listingBelow(listing, folder), options);
    for (const sample of found.samples) samples.push({ ...sample, id: `${folder}/${sample.id}`, set });
    warnings.push(...found.warnings);
  }
  return { samples, warnings };
}

/** Throws NotSupported if the class name is not a valid folder name. */
function folderNamed(name: string): string {
  if (!/[/\\\0]|^\.{0,2}$/.test(name)) return name;
  const expected = 'expected a name without / or \\, or use --as csv';
  throw new ThawError('NotSupported', `--as folders: the class "${name}" is not a valid folder name; ${expected}`);
}
