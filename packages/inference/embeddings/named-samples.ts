// Builds the entries that identify samples in an embedding set.

import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { isFrameFolder, resolveSample } from '@thaw/common/data/frames/frame-folder.ts';
import { isSampleFile } from '@thaw/datasets/formats/data-path.ts';
import { isMountedPath, mountedAddress, mountedPath } from '@thaw/datasets/storage/mounts.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import type { Modality } from '@thaw/tasks/modalities/modality.ts';
import { readText } from '@thaw/tasks/modalities/texts/read-text.ts';
import { shownPath } from '@thaw/terminal/command/paths.ts';
import type { InferenceContext } from '../inference-context.ts';
import { listInputs } from '../inputs/list-inputs.ts';
import { fromStdin, type NamedFile, sampleBytes } from '../inputs/named-file.ts';
import type { Entry, EntryField } from './embedding-set.ts';

/** Whether the names refer to clips and not to any images. */
export async function areClips(work: InferenceContext, names: readonly string[]): Promise<boolean> {
  const given = names.filter((name) => name !== fromStdin);
  const of = { noun: 'image or clip', extensions: new Set([...imageModality.extensions, ...clipModality.extensions]) };
  const { files } = await listInputs(work, given, { of });
  const has = (modality: Modality) =>
    files.some(({ name, file, piece }) => isSampleFile(modality, piece ? name : file));
  return has(clipModality) && !has(imageModality);
}

/** The entry of a sample, without its text. */
export function entryWithoutText(
  { world, scratch }: InferenceContext,
  { name, file, piece, timeRange }: NamedFile,
): Entry {
  const needsNoPath = file.startsWith(scratch + path.sep) || (!piece && entryLocation(world.cwd, name) === file);
  if (needsNoPath) return { id: name, ...timeRange };
  return {
    id: name,
    file: isMountedPath(file) ? mountedAddress(file) : shownPath(world, file),
    ...piece,
    ...timeRange,
  };
}

/** Resolves the path or address in an entry. */
export function entryLocation(folder: string, file: string): string {
  return isBucketAddress(file) ? mountedPath(file) + (isFrameFolder(file) ? '/' : '') : resolveSample(folder, file);
}

/** Builds the entry of a readable sample. A text without its own file is stored in the entry. */
export async function entryOf(work: InferenceContext, sample: NamedFile, modality: Modality): Promise<Entry> {
  const entry = entryWithoutText(work, sample);
  if (!hasOwnText(work, sample, modality)) return entry;
  const bytes = await sampleBytes(sample);
  return { ...entry, text: readText(bytes) };
}

/** Returns the union of the fields of the samples' entries. */
export function entryFields(work: InferenceContext, samples: readonly NamedFile[], modality: Modality): EntryField[] {
  const fields = new Set<string>(['id']);
  for (const sample of samples) {
    if (hasOwnText(work, sample, modality)) fields.add('text');
    for (const field of Object.keys(entryWithoutText(work, sample))) fields.add(field);
  }
  return [...fields] as EntryField[];
}

/** Whether the sample is a text that exists only in the temporary folder, so that its entry must contain the text. */
export function hasOwnText(
  { scratch }: InferenceContext,
  { file }: NamedFile,
  { canBeInline = false }: Modality,
): boolean {
  return canBeInline && file.startsWith(scratch + path.sep);
}
