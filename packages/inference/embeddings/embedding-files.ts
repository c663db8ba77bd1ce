// Selects the format of an embeddings file by its extension and prevents overwriting unrelated files.

import { constants } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { kindOf, mountedPath, readFile, withMount } from '@thaw/datasets/storage/mounts.ts';
import { suggestSimilarFile } from '@thaw/terminal/command/similar-file.ts';
import type { InferenceContext } from '../inference-context.ts';
import { copyObject } from '../inputs/input-downloads.ts';
import { openOutput } from '../outputs/open-output.ts';
import type { OutputFile } from '../outputs/output-file.ts';
import type { EmbeddingSet, EmbeddingSource } from './embedding-set.ts';
import { npyFiles, npySidecars, openNpy } from './npy-embeddings.ts';

const activity = 'writing the embeddings';

export function isNpy(name: string): boolean {
  return /\.npy$/i.test(name);
}

function isParquet(name: string): boolean {
  return /\.parquet$/i.test(name);
}

export function embeddingFileNames(name: string): string[] {
  return isNpy(name) ? [name, ...Object.values(npySidecars(name))] : [name];
}

/** Returns the folder from which `name` resolves to a set's files. Those in a bucket are downloaded first. */
export async function embeddingsBase({ world, scratch, buckets }: InferenceContext, name: string): Promise<string> {
  if (!isBucketAddress(name)) return world.cwd;
  await buckets.include(name);
  for (const address of embeddingFileNames(name)) {
    const [object, file] = [buckets.objectOf({ file: mountedPath(address) }), path.resolve(scratch, address)];
    if (!object || !file.startsWith(scratch + path.sep)) continue;
    await writeFileAtomic(file, '', `downloading ${address}`);
    if (isNpy(name) || isParquet(name)) await copyObject(object, file);
  }
  return scratch;
}

/** Opens the destination of `thaw embed`. Throws NotSupported, OutputConflict, StorageFailed or the errors of a bucket. */
export async function openEmbeddingOutput(context: InferenceContext, name: string): Promise<OutputFile> {
  const check = () => requireOutputPath(context.world.cwd, name);
  const bucket = isBucketAddress(name) && (await context.buckets.include(name));
  await (bucket ? withMount(bucket.location, bucket, check) : check());
  return openOutput(context, { target: name, option: '--out', activity, replacesLinks: true });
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
 * OutputConflict or the errors of a bucket.
 */
export async function requireOutputPath(cwd: string, name: string): Promise<void> {
  if (!isNpy(name) && !isParquet(name)) {
    throw new ThawError('NotSupported', `--out: found ${name}; expected a name that ends in .npy or .parquet`);
  }
  const locationOf = (one: string): string => (isBucketAddress(one) ? mountedPath(one) : path.resolve(cwd, one));
  const existing = embeddingFileNames(name).find((one) => kindOf(locationOf(one)));
  if (existing !== undefined && !(await isEmbeddingFile(locationOf(name)))) {
    const found = `${existing} exists and was not written by \`thaw embed\``;
    throw new ThawError('OutputConflict', `--out: ${found}; choose another name, or remove the file first`);
  }
}

/** Whether the path contains Thaw embeddings. Damaged files count too if their metadata sidecar exists. */
async function isEmbeddingFile(file: string): Promise<boolean> {
  try {
    if (isNpy(file)) return (await readFile(npySidecars(file).about)).includes('"vectorsSha256"');
    await (await import('./parquet-embeddings.ts')).openParquet(file, file);
    return true;
  } catch (thrown) {
    if (thrown instanceof ThawError && !['DataInvalid', 'VersionUnknown'].includes(thrown.code)) throw thrown;
    return false;
  }
}

/** Streams embeddings to the output, in the format that its name selects. Throws the output's errors. */
export async function writeEmbeddingSet(output: OutputFile, source: EmbeddingSource): Promise<void> {
  const { name } = output;
  if (isNpy(name)) await output.write(...(await npyFiles(name, source)));
  else await output.write({ name, chunks: (await import('./parquet-embeddings.ts')).parquetChunks(source) });
}
