// Reads unlabeled text: every file in a folder, or one large file split into parts.

import path from 'node:path';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { endMarks } from '@thaw/common/modalities/texts/end-of-text.ts';
import { type Listed, SampleList } from '../../sample-list.ts';
import { fileKinds, passedOverWarnings } from '../folders/passed-over.ts';
import { requireNoSets } from '../folders/set-folders.ts';
import { isFileOf, type ListedPlace } from '../listed-place.ts';
import type { SampleFormat, SampleWishes } from '../sample-format.ts';
import { readMarkedFiles, readTextParts } from './text-parts.ts';

export const plainTexts: SampleFormat = {
  title: 'texts',
  async find(place, wishes) {
    const { location, isFile } = place;
    if (isFile && !isFileOf(wishes.of, location)) return null;
    return {
      read: () => (isFile ? partsOf(location, place, wishes) : readFolder(place, wishes)),
      files: async () => (isFile ? [location] : (await listFolder(place, wishes)).samples.files),
    };
  },
};

/**
 * Reads the texts of a folder. A single file is split into parts, because one sample cannot fill three splits. A small
 * number of files is split at their end-of-text tokens.
 */
async function readFolder(place: ListedPlace, wishes: SampleWishes): Promise<Listed> {
  const found = await listFolder(place, wishes);
  const [only] = found.samples;
  if (found.samples.length > 1 || !only) {
    const texts = await readMarkedFiles(found.samples, { ...wishes, marks: marksFor(wishes) });
    return texts ? { ...texts, warnings: [...found.warnings, ...texts.warnings], areParts: true } : found;
  }
  const parts = await partsOf(only.file, place, wishes);
  return { ...parts, warnings: [...found.warnings, ...parts.warnings] };
}

async function partsOf(file: string, { field }: ListedPlace, wishes: SampleWishes): Promise<Listed> {
  const { encoding, written } = wishes;
  return { ...(await readTextParts({ file, field, encoding, written, marks: marksFor(wishes) })), areParts: true };
}

function marksFor({ endMark, dataRules }: SampleWishes): RegExp | null {
  return isReadBy(3, dataRules) ? null : endMarks(endMark);
}

async function listFolder(place: ListedPlace, { of }: SampleWishes): Promise<Listed> {
  const { location: root, field } = place;
  const found = [...(await place.listing()).files];
  const files = found.filter((file) => isFileOf(of, file));
  const samples = new SampleList(root);
  for (const file of files) samples.push({ id: file, file: path.join(root, file), label: '' });
  const folders = new Set(files.flatMap((file) => (file.includes('/') ? [file.slice(0, file.indexOf('/'))] : [])));
  requireNoSets([...folders], samples.ids, { root, field });
  const others = found.filter((file) => !isFileOf(of, file));
  if (files.length > 0)
    return { samples, warnings: passedOverWarnings({ root, of, read: files.length, others, beside: [] }) };
  const what = others.length === 0 ? 'no file' : `no ${of.noun} (${fileKinds(others)})`;
  throw new ThawError(
    'DataInvalid',
    `${field}: ${root}: found ${what}; expected ${[...of.extensions].join(' ')} files`,
  );
}
