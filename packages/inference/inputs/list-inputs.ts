// The reader of a command's input arguments: paths, bucket addresses, example datasets and stdin.

import { mkdtempSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { InferenceContext } from '../inference-context.ts';
import { readsPairs, type TrainedModel } from '../model/open-trained-model.ts';
import { type ListedFiles, type ListFilesOptions, listFiles } from './list-files.ts';
import { fromStdin, type NamedFile } from './named-file.ts';

interface InputKind extends Pick<ListFilesOptions, 'columns' | 'hasPairs'> {
  /** The kind of sample files to look for. */
  readonly of: SampleFiles;
}

/** Lists the samples in order. Throws DataInvalid for an unreadable table of texts, and the errors of a bucket. */
export async function listInputs(
  context: InferenceContext,
  names: Iterable<string>,
  { of, ...kind }: InputKind,
): Promise<ListedFiles> {
  const { world, scratch } = context;
  const listed: ListedFiles[] = [];
  for (const name of names) {
    if (name === fromStdin) {
      listed.push({ files: [await scratchSample(scratch, name, await buffer(world.stdin))], unreadable: [] });
      continue;
    }
    const { cwd, given } = isExample(name) ? await exampleLocation(world, name) : { cwd: world.cwd, given: name };
    const { files, unreadable } = await listFiles([given], { ...listingOptions(context), ...kind, cwd }, of);
    listed.push({ files, unreadable: unreadable.map(({ reason }) => ({ name, reason })) });
  }
  return { files: listed.flatMap(({ files }) => files), unreadable: listed.flatMap(({ unreadable }) => unreadable) };
}

export function listingOptions({ world, scratch, buckets, listedFiles }: InferenceContext): ListFilesOptions {
  return {
    cwd: world.cwd,
    cacheDirectory: scratch,
    indexDirectory: world.cacheDirectory,
    buckets,
    listedFiles,
    warn: (warning) => writeText(world.stderr, `warning: ${warning}\n`),
  };
}

/** The samples that a trained model reads. An action detector reads whole videos, also from a table of segments. */
export function inputKindOf(result: TrainedModel): InputKind {
  const modality = modalityOf(result.task);
  const of = modality.windows ? { ...modality, hasTimeRanges: false } : modality;
  return { of, columns: result.columns, hasPairs: readsPairs(result) };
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
