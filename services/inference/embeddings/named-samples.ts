// Lists the samples passed to `thaw embed` and `thaw nearest`, and builds the entries that identify them in an
// embedding set.

import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { downloadReporter } from '@thaw/common/command/download-progress.ts';
import { shownPath } from '@thaw/common/command/paths.ts';
import { unlessStopped } from '@thaw/common/command/unless-stopped.ts';
import type { World } from '@thaw/common/command/world.ts';
import { resolveSample } from '@thaw/common/data/frames/frame-folder.ts';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import type { ColumnNames } from '@thaw/common/job/resolved-job.ts';
import { clipModality } from '@thaw/common/modalities/clips/clips.ts';
import { imageModality } from '@thaw/common/modalities/images/images.ts';
import type { Modality, SampleFiles } from '@thaw/common/modalities/modality.ts';
import { readText } from '@thaw/common/modalities/texts/read-text.ts';
import { isSampleFile } from '@thaw/datasets/formats/data-path.ts';
import { fromStdin, type ListedFiles, listFiles, type NamedFile } from '../inputs/list-files.ts';
import type { Entry, EntryField } from './embedding-set.ts';

/** Context of a running command. */
export interface EmbeddingContext {
  readonly world: World;
  /** Temporary folder for texts extracted from tables and for stdin. */
  readonly scratch: string;
  /** Aborted at Ctrl-C. */
  readonly ending: AbortSignal;
}

/** Runs a command with a temporary folder. Returns false after Ctrl-C. */
export async function withScratch(world: World, work: (work: EmbeddingContext) => Promise<void>): Promise<boolean> {
  const scratch = mkdtempSync(path.join(tmpdir(), 'thaw-vectors-'));
  const ending = new AbortController();
  try {
    const begin = (): Promise<void> => work({ world, scratch, ending: ending.signal });
    return (await unlessStopped(world, begin, () => ending.abort())) !== null;
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

interface Listing {
  /** The kind of sample files to look for. */
  readonly of: SampleFiles;
  readonly columns?: ColumnNames | undefined;
}

/**
 * Lists samples like `thaw predict`, and also supports `example:NAME`. Throws DataInvalid for an unreadable CSV/JSONL
 * file.
 */
export async function listSamples(
  { world, scratch }: EmbeddingContext,
  names: readonly string[],
  { of, columns }: Listing,
): Promise<ListedFiles> {
  const listed: ListedFiles[] = [];
  for (const name of new Set(names)) {
    if (name === fromStdin) {
      listed.push({ files: [await scratchSample(scratch, name, await buffer(world.stdin))], unreadable: [] });
      continue;
    }
    const { cwd, given } = isExample(name) ? await exampleLocation(world, name) : { cwd: world.cwd, given: name };
    const { files, unreadable } = await listFiles([given], { cwd, cacheDirectory: scratch, columns }, of);
    listed.push({ files, unreadable: unreadable.map(({ reason }) => ({ name, reason })) });
  }
  return { files: listed.flatMap(({ files }) => files), unreadable: listed.flatMap(({ unreadable }) => unreadable) };
}

export function isExample(name: string): boolean {
  return name.startsWith('example:');
}

/** Prepares an example dataset. Paths are relative to it, so that ids do not contain the cache folder. */
async function exampleLocation(world: World, name: string): Promise<{ readonly cwd: string; readonly given: string }> {
  const { exampleData } = await import('@thaw/datasets/examples/example-data.ts');
  const { cacheDirectory } = world;
  const location = await exampleData(name.slice('example:'.length), name, {
    cacheDirectory,
    fetching: downloadReporter(world),
  });
  return statSync(location).isDirectory()
    ? { cwd: location, given: '.' }
    : { cwd: path.dirname(location), given: path.basename(location) };
}

/** Writes an in-memory sample to a temporary file, because samples are read from files. */
export async function scratchSample(scratch: string, name: string, bytes: Uint8Array): Promise<NamedFile> {
  const file = path.join(mkdtempSync(path.join(scratch, 'given-')), 'sample');
  await writeFile(file, bytes);
  return { name, file };
}

/** Whether the names refer to clips and not to any images. */
export async function areClips(work: EmbeddingContext, names: readonly string[]): Promise<boolean> {
  const given = names.filter((name) => name !== fromStdin);
  const of = { noun: 'image or clip', extensions: new Set([...imageModality.extensions, ...clipModality.extensions]) };
  const { files } = await listSamples(work, given, { of });
  return (
    files.some(({ name }) => isSampleFile(clipModality, name)) &&
    !files.some(({ name }) => isSampleFile(imageModality, name))
  );
}

/** The entry of a sample, without its text. */
export function entryWithoutText({ world, scratch }: EmbeddingContext, { name, file, piece }: NamedFile): Entry {
  const needsNoPath = file.startsWith(scratch + path.sep) || (!piece && resolveSample(world.cwd, name) === file);
  return needsNoPath ? { id: name } : { id: name, file: shownPath(world, file), ...piece };
}

/** Builds the entry of a readable sample. A text without its own file is stored in the entry. */
export async function entryOf(work: EmbeddingContext, sample: NamedFile, modality: Modality): Promise<Entry> {
  const entry = entryWithoutText(work, sample);
  if (!hasOwnText(work, sample, modality)) return entry;
  const bytes = await readSampleFile({ file: sample.file, bytes: undefined, content: undefined, ...sample.piece });
  return { ...entry, text: readText(bytes) };
}

/** Returns the union of the fields of the samples' entries. */
export function entryFields(work: EmbeddingContext, samples: readonly NamedFile[], modality: Modality): EntryField[] {
  const fields = new Set<string>(['id']);
  for (const sample of samples) {
    if (hasOwnText(work, sample, modality)) fields.add('text');
    for (const field of Object.keys(entryWithoutText(work, sample))) fields.add(field);
  }
  return [...fields] as EntryField[];
}

/** Whether the sample is a text that exists only in the temporary folder, so that its entry must contain the text. */
export function hasOwnText(
  { scratch }: EmbeddingContext,
  { file }: NamedFile,
  { canBeInline = false }: Modality,
): boolean {
  return canBeInline && file.startsWith(scratch + path.sep);
}
