// Stores how a run read its dataset, so that a resumed run has the same samples, labels and splits even if the dataset
// has grown or a newer Thaw reads it differently. The manifest itself is the blob that trainers download.

import { constants, copyFile, link, stat } from 'node:fs/promises';
import path from 'node:path';
import { textColumn } from '@thaw/common/data/columns.ts';
import { type DataManifest, type SampleColumns, splitNames } from '@thaw/common/data/manifest.ts';
import { manifestPrefix, readManifest } from '@thaw/common/data/manifest-file.ts';
import { encodePrints } from '@thaw/common/data/print-record.ts';
import { writeAtomicWith, writeFileAtomic, writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import { cutFolder } from '@thaw/datasets/chunking/chunk-cache.ts';
import { writtenFolder } from '@thaw/datasets/extracted-samples.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { DatasetFacts } from '@thaw/plan/stored-dataset.ts';
import { jsonManifestPrefix, migrateManifest } from '@thaw/results/migration/manifest.ts';
import { blobsStartingWith } from '@thaw/results/output-folder/find-blobs.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readRecord } from '@thaw/results/run-files.ts';
import { writeTrainedSamples } from '@thaw/results/trained-samples.ts';

const savedDatasetVersion = 1;

export interface SavedDataset extends DatasetFacts {
  /** Location of the samples in a bucket or on a web server; absent for local samples. */
  readonly remote?: { readonly root: string; readonly hasEtags: boolean } | undefined;
}

/** Returns the facts of a prepared job's dataset that its manifest does not contain. */
export function datasetOf({
  plan,
  missing,
  labelForm,
  clipSeconds,
  questions,
  remote,
  dataRoot,
}: PreparedJob): SavedDataset {
  const { reading = { unused: [] }, prompts } = plan;
  const location = remote && { root: dataRoot, hasEtags: remote.hasEtags };
  return { reading, missing, labelForm, clipSeconds, prompts, questions, remote: location };
}

/** Saves the dataset's facts and extracted samples once, and again if its bucket has moved. Throws StorageFailed. */
export async function saveDataset(out: string, prepared: PreparedJob, isNew = false): Promise<void> {
  if (prepared.plan.lacksSamples) return;
  const before = isNew ? null : await readSavedDataset(out);
  const saved = { version: savedDatasetVersion, ...datasetOf(prepared) };
  if (before && before.remote?.root === saved.remote?.root) return;
  if (prepared.trainedSamples) await writeTrainedSamples(resultFiles(out).savedSamples, prepared.trainedSamples);
  const { prints } = prepared.trainedSamples ?? {};
  if (prints) await writeFileAtomic(resultFiles(out).fingerprints, encodePrints(prints), 'saving the fingerprints');
  await writeJsonAtomic(factsFile(out), saved, 'saving the dataset summary in the output folder');
  const extracted = extractedFile(prepared.manifest);
  if (extracted === null) return;
  const target = path.join(resultFiles(out).dataset, path.basename(extracted));
  // The run can still resume from the cache's file, or by reading the dataset again.
  await linkOrCopy(path.resolve(prepared.dataRoot, extracted), target).catch(() => undefined);
}

/** Returns null if the run has stored only the manifest. Throws StorageFailed or VersionUnknown. */
export async function readSavedDataset(out: string): Promise<SavedDataset | null> {
  const doing = 'reading the dataset summary in the output folder';
  const record = await readRecord<SavedDataset & { version: number }>(factsFile(out), savedDatasetVersion, doing);
  if (!record) return null;
  const { version: _, ...saved } = record;
  return saved;
}

/** Returns the run's manifest with this data digest; null if the run stopped before it stored one. */
export async function findManifest(out: string, dataDigest: string): Promise<DataManifest | null> {
  const readers = { [manifestPrefix]: readManifest, [jsonManifestPrefix]: migrateManifest };
  for (const [prefix, read] of Object.entries(readers)) {
    for await (const { bytes } of blobsStartingWith(resultFiles(out).blobs, prefix)) {
      const manifest = read(bytes);
      if (manifest.digest === dataDigest) return manifest;
    }
  }
  return null;
}

/**
 * Points a manifest of extracted samples at the run's own copy of their file, or else at the cache's. Returns null if
 * the samples are in the dataset's own files.
 */
export async function withExtractedFile(
  manifest: DataManifest,
  { out, cacheDirectory }: { readonly out: string; readonly cacheDirectory: string },
): Promise<{ readonly manifest: DataManifest; readonly root: string } | null> {
  const extracted = extractedFile(manifest);
  if (extracted === null) return null;
  const name = path.basename(extracted);
  const { dataset } = resultFiles(out);
  const hasCopy = await stat(path.join(dataset, name)).catch(() => null);
  const root = hasCopy ? dataset : path.join(cacheDirectory, name.endsWith('.rows') ? cutFolder : writtenFolder);
  const renamed = (columns: SampleColumns): SampleColumns => ({
    ...columns,
    paths: textColumn(columns.ids, () => name),
  });
  const sets = Object.fromEntries(splitNames.map((set) => [set, renamed(manifest.sets[set])]));
  return { manifest: { ...manifest, sets: { ...manifest.sets, ...sets } }, root: path.resolve(root) };
}

/** Returns the path of the one cache file that contains all samples, such as token sequences; null if there is none. */
function extractedFile({ sets: { train } }: DataManifest): string | null {
  const file = train.paths.at(0) ?? '';
  return train.offsets && /^[0-9a-f]{32}\.(rows|texts)$/.test(path.basename(file)) ? file : null;
}

/** Maximum size of extracted samples that are copied if the cache is on another file system. */
const copiedBytesMax = 2 ** 30;

async function linkOrCopy(source: string, target: string): Promise<void> {
  // The cache replaces a file by renaming, so a hard link keeps its content.
  await link(source, target).catch(async () => {
    if ((await stat(source)).size > copiedBytesMax) return;
    const copy = (temporary: string) => copyFile(source, temporary, constants.COPYFILE_FICLONE);
    await writeAtomicWith(target, 'saving the extracted samples in the output folder', copy);
  });
}

function factsFile(out: string): string {
  return path.join(resultFiles(out).dataset, 'dataset.json');
}
