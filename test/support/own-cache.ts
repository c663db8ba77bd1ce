// An isolated cache folder in its freshly set-up state: links to this machine's engine, broker, decoder, examples and
// downloads, but no blobs, features or stages. Tests therefore neither reuse nor leave training results.

import { existsSync, readFileSync } from 'node:fs';
import { mkdir, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import {
  decodeIndex,
  encodePack,
  indexRange,
  isPackName,
  type PackIndex,
  type PackLevel,
  rowRange,
} from '@thaw/common/features/pack.ts';
import { cacheDirectory } from '../../packages/setup/locations.mjs';

/** Makes the folder and returns its path. */
export async function ownCache(folder: string): Promise<string> {
  const shared = cacheDirectory(process.env);
  await mkdir(folder, { recursive: true });
  // Link them even if they do not exist yet, so that the first test to download an example shares it with all.
  const filled = ['examples', 'sources'];
  for (const part of filled) await mkdir(path.join(shared, part), { recursive: true });
  for (const part of [...filled, 'engine', 'nats-server', 'ffmpeg']) {
    if (existsSync(path.join(shared, part))) await symlink(path.join(shared, part), path.join(folder, part));
  }
  return folder;
}

/** The packs below a folder, with their levels and indexes. */
export async function packsBelow(folder: string) {
  const names = await readdir(folder, { recursive: true }).catch(() => []);
  const files = names.filter((name) => isPackName(path.basename(name))).map((name) => path.join(folder, name));
  return files.map((file) => {
    const [directory, name, bytes] = [path.dirname(file), path.basename(file), readFileSync(file)];
    const level: PackLevel = {
      ...JSON.parse(readFileSync(path.join(directory, 'level.json'), 'utf8')),
      key: path.basename(directory),
    };
    const index = decodeIndex(level, name, bytes.subarray(0, indexRange(level, name).bytes)) as PackIndex;
    const rowAt = (row: number) => bytes.subarray(rowRange(level, name, row).offset).subarray(0, level.rowBytes);
    return { file, level, index, rows: new Map(index.samples.map((sample, row) => [sample, rowAt(row)])) };
  });
}

/** Makes the features in a cache look like those of another job on another machine. */
export async function forgetWriters(folder: string): Promise<void> {
  const origin = { check: '0'.repeat(32), machine: '0'.repeat(32) };
  for (const { file, level, index, rows } of await packsBelow(folder)) {
    const { name, bytes } = encodePack(level, { ...index, origin }, rows);
    await rm(file);
    await writeFile(path.join(path.dirname(file), name), bytes);
  }
}
