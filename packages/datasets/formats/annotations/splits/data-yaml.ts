// Reads the split paths of a data.yaml (https://docs.ultralytics.com/datasets/detect). `path` is the dataset root;
// `train`, `val` and `test` are folders, image lists, or arrays of these. Tools write paths from the machine that they
// ran on, so only a suffix of a path may exist locally.

import path from 'node:path';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import { parse } from 'yaml';
import { z } from 'zod';
import { kindOf, readFile } from '../../../storage/mounts.ts';
import type { InputLedger } from '../../accounting/input-ledger.ts';
import { yamlText } from '../../records/read-text.ts';

export interface SplitPath {
  readonly set: SplitName;
  /** Absolute path of a folder or an image list. */
  readonly location: string;
  readonly isFolder: boolean;
}

const text = z.string().trim().min(1);
const paths = z
  .union([text.transform((one) => [one]), z.array(text)])
  .optional()
  .catch(undefined);
const schema = z.looseObject({
  path: text.optional().catch(undefined),
  train: paths,
  val: paths,
  valid: paths,
  test: paths,
});
type DataYaml = z.infer<typeof schema>;

/**
 * Returns the split paths that exist, without duplicates: if `val` equals `train`, there is no validation set. `within`
 * restricts the paths to a folder.
 */
export async function splitPathsIn(file: string, within?: string): Promise<SplitPath[]> {
  const config = await openYaml(file);
  const found = new Map<string, SplitPath>();
  for (const [set, written] of declaredPaths(config)) {
    const match = await firstOf(candidates(file, { root: config?.path, written, within }));
    if (match && !found.has(match.location)) found.set(match.location, { ...match, set });
  }
  return [...found.values()];
}

/**
 * Returns the dataset folder of a data.yaml, which may be elsewhere. `field` is the job field to name in errors. Throws
 * DataInvalid.
 */
export async function dataFolderOf(file: string, field: string): Promise<string> {
  const folder = path.dirname(file);
  const config = await openYaml(file);
  const found = await splitPathsIn(file);
  const paths = found.map(({ location, isFolder }) => (isFolder ? location : path.dirname(location)));
  const roots = [folder, ...(config?.path === undefined ? [] : [await withLabels(path.resolve(folder, config.path))])];
  const root = roots.find((one) => paths.every((location) => isWithin(location, one)));
  if (root !== undefined) return root;
  const common = (await Promise.all(paths.map(withLabels))).reduce(commonFolder);
  if (common !== path.parse(common).root) return common;
  const expected = 'expected one folder that contains all splits';
  throw new ThawError('DataInvalid', `${field}: ${file}: found splits in ${paths.join(' and ')}; ${expected}`);
}

/** Returns the ancestor that contains both `images` and `labels`, or else the folder itself. */
async function withLabels(folder: string): Promise<string> {
  const parts = folder.split(path.sep);
  const above = parts.slice(0, Math.max(0, parts.lastIndexOf('images'))).join(path.sep);
  const hasLabels = above !== '' && kindOf(path.join(above, 'labels')) !== null;
  return hasLabels ? above : folder;
}

/** Throws SourceNotFound if a data.yaml has split paths and none of them exists. */
export async function requireSplitPaths(file: string, field: string): Promise<void> {
  const config = await openYaml(file);
  const [first] = declaredPaths(config);
  if (!first || (await splitPathsIn(file)).length > 0) return;
  const where = path.resolve(path.dirname(file), config?.path ?? '', first[1]);
  const expected = 'expected `path`, `train` and `val` to point to the images, relative to this file';
  throw new ThawError('SourceNotFound', `${field}: ${file}: found nothing at ${where}; ${expected}`);
}

const yamlFields = {
  used: [...Object.keys(schema.shape), 'names', 'nc', 'kpt_shape', 'kpt_names', 'flip_idx', 'kpt_oks_sigmas'],
  metadata: ['download', 'roboflow', 'channels'],
};

/** Accounts for the keys of a data.yaml. CVAT writes one for each subset, which names one of the `splitFiles`. */
export async function accountForYaml(file: string, splitFiles: readonly string[], ledger: InputLedger): Promise<void> {
  const isRead = (value: unknown) => splitFiles.some((one) => path.basename(one) === value);
  const fields = Object.entries((await openYaml(file)) ?? {}).filter(([, value]) => !isRead(value));
  ledger.useFields(Object.fromEntries(fields), yamlFields, file);
}

async function openYaml(file: string): Promise<DataYaml | undefined> {
  const content = yamlText(await readFile(file), file);
  try {
    return schema.safeParse(parse(content)).data;
  } catch {
    // The class list reader reports the syntax error.
    return undefined;
  }
}

function declaredPaths(config: DataYaml | undefined): [SplitName, string][] {
  const of = (set: SplitName, written: readonly string[] = []): [SplitName, string][] =>
    written.map((one) => [set, one]);
  return [
    ...of('train', config?.train),
    ...of('validation', config?.val ?? config?.valid),
    ...of('test', config?.test),
  ];
}

interface DeclaredPath {
  readonly root: string | undefined;
  readonly written: string;
  readonly within: string | undefined;
}

/** Returns the candidate local paths for a split, most likely first. */
function candidates(file: string, { root, written, within }: DeclaredPath): string[] {
  const folder = path.dirname(file);
  const parts = (one: string): string[] => one.split(/[/\\]+/).filter((part) => !['', '.', '..'].includes(part));
  // Roboflow writes ../train/images for a folder next to the file.
  const sibling = root === undefined ? [path.join(folder, ...parts(written))] : [];
  const all = [...parts(root ?? ''), ...parts(written)];
  const ends = all.flatMap((_, i) => [within ?? folder, folder].map((above) => path.join(above, ...all.slice(i))));
  const found = [...sibling, path.resolve(folder, root ?? '', written), ...ends];
  return within === undefined ? found : found.filter((one) => isWithin(one, within));
}

async function firstOf(candidates: readonly string[]): Promise<Omit<SplitPath, 'set'> | undefined> {
  for (const location of candidates) {
    const found = kindOf(location);
    if (found) return { location, isFolder: found === 'folder' };
  }
  return undefined;
}

function isWithin(location: string, folder: string): boolean {
  return !escapesFolder(path.relative(folder, location));
}

function commonFolder(one: string, other: string): string {
  let common = one;
  while (!isWithin(other, common)) common = path.dirname(common);
  return common;
}
