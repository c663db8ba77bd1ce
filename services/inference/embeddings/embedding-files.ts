// Selects the format of an embeddings file by its extension and prevents overwriting unrelated files.

import { constants, existsSync } from 'node:fs';
import { access, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { makeFolder, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { mountedPath } from '@thaw/datasets/storage/mounts.ts';
import { requireWritableFile } from '@thaw/terminal/command/local-paths.ts';
import { suggestSimilarFile } from '@thaw/terminal/command/similar-file.ts';
import type { InferenceContext } from '../inference-context.ts';
import { isBucketAddress } from '../inputs/input-buckets.ts';
import { copyObject } from '../inputs/input-downloads.ts';
import { openOutput } from '../outputs/open-output.ts';
import type { OutputFile } from '../outputs/output-file.ts';
import type { EmbeddingMetadata, EmbeddingSet, EmbeddingWriter, EntryField } from './embedding-set.ts';
import { npySidecars, npyWriter, openNpy } from './npy-embeddings.ts';

const activity = 'writing the embeddings';

export function isNpy(name: string): boolean {
  return /\.npy$/i.test(name);
}

function isParquet(name: string): boolean {
  return /\.parquet$/i.test(name);
}

/** The files of a set, with the metadata first. */
export function embeddingFileNames(name: string): string[] {
  return isNpy(name) ? [npySidecars(name).about, npySidecars(name).ids, name] : [name];
}

/**
 * Returns the folder from which `name` resolves to a set's files. Those in a bucket are downloaded first, except that
 * files other than `needed` are left empty.
 */
export async function embeddingsBase(
  { world, scratch, buckets }: InferenceContext,
  name: string,
  needed = embeddingFileNames(name),
): Promise<string> {
  if (!isBucketAddress(name)) return world.cwd;
  await buckets.include(name);
  for (const address of embeddingFileNames(name)) {
    const [object, file] = [buckets.objectOf({ file: mountedPath(address) }), path.resolve(scratch, address)];
    if (!object || !file.startsWith(scratch + path.sep)) continue;
    await writeFileAtomic(file, '', `downloading ${address}`);
    if (needed.includes(address) && (isNpy(name) || isParquet(name))) await copyObject(object, file);
  }
  return scratch;
}

/** Opens the destination of `thaw embed`. Throws NotSupported, OutputConflict, StorageFailed or the errors of a bucket. */
export async function openEmbeddingOutput(context: InferenceContext, name: string): Promise<OutputFile> {
  await requireOutputPath(await embeddingsBase(context, name, embeddingFileNames(name).slice(0, 1)), name);
  return openOutput(context, { target: name, option: '--out', activity });
}

/** Opens an embeddings file. Throws SourceNotFound, DataInvalid or VersionUnknown. */
export async function openEmbeddingSet(cwd: string, name: string): Promise<EmbeddingSet> {
  const file = path.resolve(cwd, name);
  const expected = 'expected a .npy or .parquet file written by `thaw embed`';
  const found = await access(file, constants.R_OK)
    .then(() => stat(file))
    .catch(async (cause: NodeJS.ErrnoException) => {
      const what =
        cause.code === 'ENOENT' ? `does not exist; ${expected}${await suggestSimilarFile(file)}` : cause.message;
      throw new ThawError('SourceNotFound', `${name}: ${what}`, { cause });
    });
  if (found.isFile() && isNpy(name)) return openNpy(file, name);
  if (found.isFile() && isParquet(name)) return (await import('./parquet-embeddings.ts')).openParquet(file, name);
  throw new ThawError(
    'DataInvalid',
    `${name}: found ${found.isFile() ? 'another kind of file' : 'no file'}; ${expected}`,
  );
}

/**
 * Validates the output path before any computation. Existing embeddings may be overwritten. Throws NotSupported,
 * OutputConflict or StorageFailed.
 */
export async function requireOutputPath(cwd: string, name: string): Promise<void> {
  if (!isNpy(name) && !isParquet(name)) {
    throw new ThawError('NotSupported', `--out: found ${name}; expected a name that ends in .npy or .parquet`);
  }
  const names = isNpy(name) ? [name, ...Object.values(npySidecars(name))] : [name];
  const existing = names.find((one) => existsSync(path.resolve(cwd, one)));
  if (existing !== undefined && !(await isEmbeddingFile(cwd, name))) {
    const found = `${existing} exists and was not written by \`thaw embed\``;
    throw new ThawError('OutputConflict', `--out: ${found}; choose another name, or remove the file first`);
  }
  await requireWritableFile(path.resolve(cwd, name), activity);
}

/** Whether the path contains Thaw embeddings. Damaged files count too if their metadata sidecar exists. */
function isEmbeddingFile(cwd: string, name: string): Promise<boolean> {
  const check = isNpy(name)
    ? readFile(npySidecars(path.resolve(cwd, name)).about, 'utf8').then((text) => text.includes('"vectorsSha256"'))
    : openEmbeddingSet(cwd, name).then(() => true);
  return check.catch(() => false);
}

/**
 * Starts an embeddings file. `fields` is the union of all entries' fields. This function and the writer throw
 * StorageFailed.
 */
export async function embeddingWriter(
  file: string,
  about: EmbeddingMetadata,
  fields: readonly EntryField[],
): Promise<EmbeddingWriter> {
  const fail = (thrown: unknown): never => {
    throw storageFailed(thrown, file, activity);
  };
  const begin = async (): Promise<EmbeddingWriter> => {
    await makeFolder(path.dirname(file));
    return isNpy(file)
      ? npyWriter(file, about)
      : (await import('./parquet-embeddings.ts')).parquetWriter(file, about, fields);
  };
  const writer = await begin().catch(fail);
  return {
    add(entries, vectors) {
      try {
        writer.add(entries, vectors);
      } catch (thrown) {
        fail(thrown);
      }
    },
    finish: (unreadable) => writer.finish(unreadable).catch(fail),
    discard: writer.discard,
  };
}
