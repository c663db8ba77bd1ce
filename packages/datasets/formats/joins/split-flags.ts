// Reads HMDB51's split files. CLASS_test_split1.txt lists the videos of one class, each with 1 for training, 2 for
// testing or 0 for neither.

import path from 'node:path';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import type { DataPath } from '../data-path.ts';
import { textOf } from '../records/read-text.ts';
import type { SplitFile } from '../records/split-files.ts';
import { linesOf } from '../records/text-lines.ts';
import type { ReaderOptions, SampleFormat } from '../sample-format.ts';
import { accountForAlternatives, type ChosenSplit, firstAlternative } from './alternative-splits.ts';
import { DatasetFiles } from './dataset-files.ts';

const listName = /([^/]+)_test_split\d+\.txt$/;
const splitsByFlag: Readonly<Record<string, SplitName>> = { 1: 'train', 2: 'test' };

export const splitFlags: SampleFormat = {
  title: 'class folders with a split file per class',
  async find(dataPath, options) {
    if (dataPath.isFile || options.of.canBeInline) return null;
    const all: SplitFile[] = [];
    for (const name of (await dataPath.listing()).files)
      if (name.endsWith('.txt') && listName.test(name))
        all.push({ name, file: path.join(dataPath.location, name), set: 'test' });
    if (all.length === 0) return null;
    const media = (await DatasetFiles.at(dataPath)).media(options.of);
    // A download may have only some of the classes.
    const lists = firstAlternative(all.filter(({ name }) => media.hasFolder(classOf(name))));
    if (lists.chosen.length < 2) return null;
    const read = () => readLists(lists, dataPath, options);
    return { read, files: async () => [...lists.chosen.map(({ file }) => file), ...(await read()).samples.files] };
  },
};

function classOf(name: string): string {
  return listName.exec(name)?.[1] ?? '';
}

async function readLists(
  lists: ChosenSplit<SplitFile>,
  dataPath: DataPath,
  options: ReaderOptions,
): Promise<SampleListing> {
  const { ledger } = options;
  const root = dataPath.location;
  const media = (await DatasetFiles.at(dataPath)).media(options.of);
  const samples = new SampleList(root);
  const seen = new Set<string>();
  for (const { file, name } of lists.chosen) {
    ledger.useFile(file);
    const label = classOf(name);
    for (const { content, line } of linesOf(await textOf(file, options))) {
      const [, listed, flag = ''] = /^(.+?)\s+([012])$/.exec(content.trim()) ?? [];
      if (listed === undefined) {
        const problem = `${file}:${line}: found "${content}"; expected a file name and 0, 1 or 2`;
        ledger.rejectRow({ file, line }, new ThawError('DataInvalid', problem));
        continue;
      }
      const found = media.inFolder(label, listed).map((one) => media.listedPath(one));
      const id = found.find((one) => !ledger.ignore.patternOf(one));
      const [set, location] = [splitsByFlag[flag], `${file}:${line}`];
      if (!set) {
        for (const one of found) ledger.useFile(path.join(root, one));
        ledger.skip({ kind: 'row', name: 'unassigned', location, isMetadata: true });
      } else if (found.length === 0) {
        samples.missing.push(`${label}/${listed}`);
        if (set === 'train') samples.missingClasses.push(label);
      } else if (id !== undefined && seen.has(id)) ledger.skip({ kind: 'row', name: 'repeated', location });
      else if (id !== undefined) {
        seen.add(id);
        samples.push({ id, file: path.join(root, id), label, set });
      }
    }
  }
  samples.searched = `the class folders in ${root}`;
  const example = path.basename(lists.chosen[0]?.name ?? '');
  ledger.describe({ labels: 'the folder names', splits: `${example} and ${lists.chosen.length - 1} more` });
  accountForAlternatives(lists, ledger);
  return { samples, warnings: [] };
}
