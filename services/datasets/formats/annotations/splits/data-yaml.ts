// Reads where a data.yaml says that the pictures of each set lie. `path` is the root of the data; `train`, `val` and
// `test` are folders, lists of pictures, or several of these. Tools write places of the machine that they ran on, so
// that only the end of a path may be there. (https://docs.ultralytics.com/datasets/detect)

import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { leadsOut } from '@thaw/common/system/leads-out.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';
import { parse } from 'yaml';
import { z } from 'zod';

export interface SetPlace {
  readonly set: SplitName;
  /** Absolute path of a folder or a list. */
  readonly place: string;
  readonly isFolder: boolean;
}

const text = z.string().trim().min(1);
const places = z
  .union([text.transform((one) => [one]), z.array(text)])
  .optional()
  .catch(undefined);
const schema = z.object({
  path: text.optional().catch(undefined),
  train: places,
  val: places,
  valid: places,
  test: places,
});
type Said = z.infer<typeof schema>;

/**
 * The places of the sets that are there, each once: who validates with the training pictures has no validation set.
 * `within`: a folder in which they have to lie.
 */
export async function setPlacesIn(file: string, within?: string): Promise<SetPlace[]> {
  const said = await openYaml(file);
  const found = new Map<string, SetPlace>();
  for (const [set, written] of writtenIn(said)) {
    const place = await firstOf(candidates(file, { root: said?.path, written, within }));
    if (place && !found.has(place.place)) found.set(place.place, { ...place, set });
  }
  return [...found.values()];
}

/**
 * The folder of the data that a data.yaml is about, which may lie elsewhere. `field`: the job's field, which error
 * messages name. Throws DataInvalid.
 */
export async function dataFolderOf(file: string, field: string): Promise<string> {
  const folder = path.dirname(file);
  const said = await openYaml(file);
  const found = await setPlacesIn(file);
  const places = found.map(({ place, isFolder }) => (isFolder ? place : path.dirname(place)));
  const roots = [folder, ...(said?.path === undefined ? [] : [await withLabels(path.resolve(folder, said.path))])];
  const root = roots.find((one) => places.every((place) => isWithin(place, one)));
  if (root !== undefined) return root;
  const common = (await Promise.all(places.map(withLabels))).reduce(commonFolder);
  if (common !== path.parse(common).root) return common;
  const expected = 'expected one folder that has all sets';
  throw new ThawError('DataInvalid', `${field}: ${file}: found the sets ${places.join(' and ')}; ${expected}`);
}

/** A folder of pictures, or the one above that has its labels too, where they lie in `labels` beside `images`. */
async function withLabels(folder: string): Promise<string> {
  const parts = folder.split(path.sep);
  const above = parts.slice(0, Math.max(0, parts.lastIndexOf('images'))).join(path.sep);
  const hasLabels = above !== '' && (await stat(path.join(above, 'labels')).catch(() => null)) !== null;
  return hasLabels ? above : folder;
}

/** Throws SourceNotFound where a data.yaml names places and none is there. `field`: as for dataFolderOf. */
export async function requirePlaces(file: string, field: string): Promise<void> {
  const said = await openYaml(file);
  const [first] = writtenIn(said);
  if (!first || (await setPlacesIn(file)).length > 0) return;
  const where = path.resolve(path.dirname(file), said?.path ?? '', first[1]);
  const expected = 'expected `path`, `train` and `val` to lead to the pictures from where the file lies';
  throw new ThawError('SourceNotFound', `${field}: ${file}: found nothing at ${where}; ${expected}`);
}

async function openYaml(file: string): Promise<Said | undefined> {
  const content = decodeText(await readFile(file));
  if (typeof content !== 'string') return undefined;
  try {
    return schema.safeParse(parse(content)).data;
  } catch {
    // Whoever reads the names of classes tells what is wrong.
    return undefined;
  }
}

function writtenIn(said: Said | undefined): [SplitName, string][] {
  const of = (set: SplitName, written: readonly string[] = []): [SplitName, string][] =>
    written.map((one) => [set, one]);
  return [...of('train', said?.train), ...of('validation', said?.val ?? said?.valid), ...of('test', said?.test)];
}

interface Written {
  readonly root: string | undefined;
  readonly written: string;
  readonly within: string | undefined;
}

/** Where a place may be, the most likely first. */
function candidates(file: string, { root, written, within }: Written): string[] {
  const folder = path.dirname(file);
  const parts = (one: string): string[] => one.split(/[/\\]+/).filter((part) => !['', '.', '..'].includes(part));
  // Roboflow writes ../train/images for a folder beside the file.
  const beside = root === undefined ? [path.join(folder, ...parts(written))] : [];
  const all = [...parts(root ?? ''), ...parts(written)];
  const ends = all.flatMap((_, i) => [within ?? folder, folder].map((above) => path.join(above, ...all.slice(i))));
  const found = [...beside, path.resolve(folder, root ?? '', written), ...ends];
  return within === undefined ? found : found.filter((one) => isWithin(one, within));
}

async function firstOf(candidates: readonly string[]): Promise<Omit<SetPlace, 'set'> | undefined> {
  for (const place of candidates) {
    const found = await stat(place).catch(() => null);
    if (found) return { place, isFolder: found.isDirectory() };
  }
  return undefined;
}

function isWithin(place: string, folder: string): boolean {
  return !leadsOut(path.relative(folder, place));
}

function commonFolder(one: string, other: string): string {
  let common = one;
  while (!isWithin(other, common)) common = path.dirname(common);
  return common;
}
