// Packs a model of the hub for the cache folder of a machine that cannot reach the hub: the model's files, and the
// notes by which `openSnapshot` finds them.

import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { parseHubName } from './hub-name.ts';
import { noteSnapshot, openSnapshot, type Snapshot, type SnapshotOptions } from './open-snapshot.ts';

export interface PackedFile {
  /** Path from the cache folder, with '/' between its parts. */
  readonly path: string;
  /** Absolute path of the file on this machine. */
  readonly place: string;
  readonly bytes: number;
  /** Digest of the file, in hexadecimal. */
  readonly sha256: string;
}

export interface PackOptions extends SnapshotOptions {
  /** Names of the wanted files; those that the model does not have are passed over. */
  readonly names: readonly string[];
  /** Names the files that are wanted in their place, if any, once it is known what the model has. */
  readonly namesInstead?: (snapshot: Snapshot) => readonly string[] | null;
  /** An empty folder for the notes, which differ from those in the cache folder. */
  readonly scratch: string;
}

/**
 * Lists the files to send. Notes come last, as whoever finds one may look for the files. Throws what `openSnapshot` and
 * its `fetch` throw.
 */
export async function packSnapshot(source: string, wishes: PackOptions): Promise<PackedFile[]> {
  const { names, namesInstead, scratch, ...options } = wishes;
  const named = parseHubName(source);
  const snapshot = await openSnapshot(source, options);
  const packed: PackedFile[] = [];
  for (const name of namesInstead?.(snapshot) ?? names) {
    const listed = snapshot.files.find((file) => file.name === name);
    const fetched = await snapshot.fetch(name);
    if (!(listed && fetched)) continue;
    const { file: place, sha256 } = fetched;
    packed.push({ path: below(options.cacheDirectory, place), place, bytes: listed.bytes, sha256 });
  }
  for (const revision of new Set([snapshot.commit, named.revision])) {
    const place = await noteSnapshot(scratch, { ...named, revision }, snapshot);
    const text = await readFile(place);
    const sha256 = createHash('sha256').update(text).digest('hex');
    packed.push({ path: below(scratch, place), place, bytes: text.length, sha256 });
  }
  return packed;
}

function below(folder: string, file: string): string {
  return path.relative(folder, file).split(path.sep).join('/');
}
