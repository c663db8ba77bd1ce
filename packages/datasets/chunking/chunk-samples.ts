// Chunks a job's samples once before training: texts become token sequences, and videos become shorter
// chunks. The dataset is split first, so no sample contributes to two splits. All sequences are stored in one cache
// file, which is reused for the same samples and settings.

import path from 'node:path';
import {
  allowedText,
  type BadSampleLimit,
  badSampleLimitOf,
  badSamplesAllowed,
} from '@thaw/common/data/bad-sample-limit.ts';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { type DataManifest, type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import type { Chunker, Modality, ResolvedSamples, TokenizerFiles } from '@thaw/tasks/modalities/modality.ts';
import { type HeldOutQuestion, questionsMax } from '@thaw/tasks/modalities/texts/held-out-questions.ts';
import { readOriginalText } from '@thaw/tasks/modalities/texts/read-text.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { sampleEncoding } from '../extracted-samples.ts';
import type { Encoding } from '../formats/records/read-text.ts';
import type { IndexedDataset } from '../index-dataset.ts';
import { isRefusal, withFaultsAsBadSamples } from '../remote/object-faults.ts';
import { type CachedChunks, cacheChunks, cutFolder, findCachedChunks } from './chunk-cache.ts';
import { chunkVideos } from './chunk-videos.ts';
import { type ChunkingCallback, chunkingProgress } from './chunking-progress.ts';
import { openSequenceWriter } from './sequence-writer.ts';
import { withGroupsOf } from './text-rows.ts';

export interface ChunkingOptions {
  readonly modality: Modality;
  readonly spec: JobSpec;
  readonly source: { readonly graph: Graph; readonly tokenizer?: TokenizerFiles };
  readonly cacheDirectory: string;
  /** Receives tokenization progress messages. */
  readonly cutting?: ChunkingCallback | undefined;
}

export interface UnchunkedData {
  readonly data: IndexedDataset;
  readonly samples: ResolvedSamples;
}

export interface ChunkedData extends UnchunkedData {
  /** The first tokens of some test texts; absent unless the model continues text. */
  readonly prompts?: readonly (readonly number[])[];
  /** Test set questions for checking exports; absent unless the model generates text. */
  readonly questions?: readonly HeldOutQuestion[];
}

/** Chunks the samples, or returns them unchanged if the modality needs no chunking. Throws DataInvalid. */
export async function chunkSamples(
  { data, samples }: UnchunkedData,
  { modality, spec, source, cacheDirectory, cutting }: ChunkingOptions,
): Promise<ChunkedData> {
  const windowing = modality.windows?.(samples.settings);
  if (windowing) return { data: { ...data, manifest: chunkVideos(data.manifest, windowing) }, samples };
  const chunker = await openChunkerFor({ data, samples }, { modality, spec, source });
  if (!chunker) return { data, samples };
  const read = readerOf(data, spec.data);
  const { labels } = objectiveOf(spec.task);
  const { manifest } = data;
  const limit = badSampleLimitOf(spec.data);
  // The key is also the dataset's digest, so it must not change. The default limit counts as 0.01 in it.
  const limitKey = spec.data.maxBadSamples ?? 0.01;
  const keyParts = [chunker.key, manifest.digest, manifest.stampsDigest ?? null, limitKey];
  // A regression entry without the last part would have unsigned integers as labels.
  const digest = digestOfJson(labelRules(labels).stored === 'number' ? [...keyParts, 'any numbers'] : keyParts);
  const folder = path.join(cacheDirectory, cutFolder);
  const cached = await findCachedChunks(folder, digest);
  // Two limits share a digest. If the entry exceeds this job's limit, chunking again names the bad samples.
  const isWithinLimit = (set: SplitName): boolean =>
    (cached?.badCounts?.[set] ?? 0) <= badSamplesAllowed(limit, manifest.sets[set].ids.length);
  const cut =
    cached && splitNames.every(isWithinLimit)
      ? cached
      : await chunkAll(data, { modality, chunker, read, digest, folder, limit, cutting });
  const { remote: _, ...here } = data;
  const warnings = [...data.warnings, ...cut.warnings, ...((await chunker.vocabularyWarnings?.()) ?? [])];
  const { promptOf, questionOf } = chunker;
  const prompts = promptOf && (await sampleTestSet(manifest, { read, most: promptsMax }, promptOf));
  const isClassified = labelRules(labels).stored === 'class';
  const texts = { manifest, root: data.root, ...(data.remote && { remote: data.remote }) };
  const sequences = isClassified
    ? { manifest: withGroupsOf(manifest, cut.manifest), texts }
    : { manifest: cut.manifest };
  return {
    data: { ...here, ...sequences, root: folder, warnings },
    samples: { ...samples, settings: chunker.settings },
    ...(prompts && { prompts: prompts.filter((prompt) => prompt.length > 0) }),
    ...(questionOf && { questions: await sampleTestSet(manifest, { read, most: questionsMax }, questionOf) }),
  };
}

/** Opens the chunker that tokenizes a job's samples; null if the modality has none. */
export async function openChunkerFor(
  { data, samples }: UnchunkedData,
  { modality, spec, source }: Pick<ChunkingOptions, 'modality' | 'spec' | 'source'>,
): Promise<Chunker | null> {
  const { tokenizer } = source;
  if (!modality.openChunker || !tokenizer) return null;
  return modality.openChunker({
    settings: samples.settings,
    input: spec.model.input ?? {},
    graph: source.graph,
    tokenizer,
    labels: objectiveOf(spec.task).labels,
    classes: data.manifest.classes,
    areParts: data.areParts === true,
    arePairs: data.arePairs,
    mayBucket: true,
    encoding: spec.data.encoding,
    some: (most) => sampleTrainingSet(data.manifest, readerOf(data, spec.data), most),
    all: () => allSamples(data.manifest, readerOf(data, spec.data)),
  });
}

const promptsMax = 3;

/** Applies `make` to up to `most` samples, evenly spaced over the test set for variety. */
async function sampleTestSet<T>(
  { sets: { test } }: DataManifest,
  { read, most }: { readonly read: Read; readonly most: number },
  make: (bytes: Uint8Array) => T | null,
): Promise<T[]> {
  const { length } = test.ids;
  const count = Math.min(length, most);
  const rows = Array.from({ length: count }, (_, i) => Math.floor(((i + 0.5) * length) / count));
  const found = rows.map((row) =>
    read('test', row)
      .then(make)
      .catch(ifBad(() => null)),
  );
  return (await Promise.all(found)).filter((output) => output !== null);
}

type Read = (set: SplitName, row: number) => Promise<Uint8Array>;

/** Returns a function that reads a sample, and converts a text in `data.encoding` to UTF-8. It throws BadSample. */
export function readerOf({ manifest, root, remote }: IndexedDataset, { encoding }: Encoding): Read {
  const objects = remote && withFaultsAsBadSamples(remote, manifest);
  return async (set, row) => {
    const { paths, stamps } = manifest.sets[set];
    const sample = sampleFile(manifest, root, { set, index: row });
    const file = paths.at(row) as string;
    const bytes = await (objects
      ? objects.read({ ...sample, path: file, stamp: stamps?.at(row) })
      : readSampleFile(sample));
    return sampleEncoding(file, encoding) === undefined ? bytes : Buffer.from(readOriginalText(bytes, encoding));
  };
}

/** Sample size that is enough to estimate the 95th percentile of the sequence length. */
const lengthSampleSize = 1000;

async function* sampleTrainingSet(
  { sets }: DataManifest,
  read: Read,
  most = lengthSampleSize,
): AsyncGenerator<Uint8Array> {
  const { length } = sets.train.ids;
  const count = Math.min(length, most);
  for (let i = 0; i < count; i++) {
    const bytes = await read('train', Math.floor((i * length) / count)).catch(ifBad(() => null));
    if (bytes) yield bytes;
  }
}

async function* allSamples({ sets }: DataManifest, read: Read): AsyncGenerator<Uint8Array> {
  for (const set of splitNames) {
    for (let row = 0; row < sets[set].ids.length; row++) {
      const bytes = await read(set, row).catch(ifBad(() => null));
      if (bytes) yield bytes;
    }
  }
}

/** Returns a catch handler that converts a BadSample to a fallback value and rethrows other errors. */
function ifBad<T>(fallback: (bad: BadSample) => T): (thrown: unknown) => T {
  return (thrown) => {
    if (thrown instanceof BadSample) return fallback(thrown);
    throw thrown;
  };
}

interface ChunkingContext extends Pick<ChunkingOptions, 'cutting'> {
  readonly modality: Modality;
  readonly chunker: Chunker;
  readonly read: Read;
  readonly digest: string;
  readonly folder: string;
  readonly limit: BadSampleLimit;
}

async function chunkAll({ manifest }: IndexedDataset, context: ChunkingContext): Promise<CachedChunks> {
  const { chunker, read, digest, folder, limit, modality, cutting } = context;
  const total = splitNames.reduce((sum, set) => sum + manifest.sets[set].ids.length, 0);
  const done = chunkingProgress({ total, noun: modality.noun, cutting, clock: systemClock });
  const rows = await openSequenceWriter(folder, digest);
  const bad: string[] = [];
  const refused: string[] = [];
  const badCounts: Partial<Record<SplitName, number>> = {};
  try {
    for (const set of splitNames) {
      const { ids, labels, regions } = manifest.sets[set];
      const cut = chunker.begin(set);
      const badInSplit: string[] = [];
      for (let row = 0; row < ids.length; row++) {
        const id = ids.at(row) as string;
        try {
          const output = cut(id, await read(set, row), regions?.at(row));
          for (const one of output) await rows.add(set, { ...one, label: labels[row] as number });
        } catch (thrown) {
          badInSplit.push(ifBad(({ message }) => `${id}: ${message}`)(thrown));
          if (isRefusal((thrown as BadSample).cause)) refused.push(id);
        }
        done();
      }
      for (const one of cut.rest?.() ?? []) await rows.add(set, { ...one, label: 0 });
      requireFewBadSamples(badInSplit, { set, all: ids.length, limit, noun: modality.noun });
      badCounts[set] = badInSplit.length;
      for (const one of badInSplit) bad.push(one);
      if (rows.count(set) === 0) throw noSequencesError(set, chunker.emptyReason ?? tooShort(modality));
    }
    // A refused object may be readable for the next job, which must not find these sequences under its digest.
    const ownDigest = refused.length > 0 ? digestOfJson([digest, refused]) : digest;
    const sets = await rows.finish(ownDigest);
    const warnings = [...skippedWarnings(bad, modality.noun), ...chunker.warnings()];
    const classes = chunker.classesOf?.(manifest.classes) ?? manifest.classes;
    const entry = { manifest: { ...manifest, classes, sets, digest: ownDigest }, warnings, badCounts };
    await cacheChunks(folder, entry);
    return entry;
  } finally {
    await rows.close();
  }
}

/** Maximum number of bad samples that a message names. */
const namedMax = 3;

interface CheckedSplit {
  readonly set: SplitName;
  readonly all: number;
  readonly limit: BadSampleLimit;
  readonly noun: string;
}

function requireFewBadSamples(bad: readonly string[], { set, all, limit, noun }: CheckedSplit): void {
  if (bad.length <= badSamplesAllowed(limit, all)) return;
  const found = `${bad.length} of ${all} ${set} ${noun}s cannot be read: ${listText(bad, namedMax, '; ')}`;
  const expected = `data.maxBadSamples allows at most ${allowedText(limit, all)}; run \`thaw data check\` to list them`;
  throw new ThawError('DataInvalid', `spec.data.source: ${found}; ${expected}`);
}

function skippedWarnings(bad: readonly string[], noun: string): string[] {
  if (bad.length === 0) return [];
  return [`${bad.length} ${noun}${bad.length === 1 ? ' is' : 's are'} skipped: ${listText(bad, namedMax, '; ')}`];
}

function noSequencesError(set: SplitName, why: string): ThawError {
  return new ThawError('DataInvalid', `spec.data.source: the ${set} set yields no sequence: ${why}`);
}

function tooShort({ noun }: Modality): string {
  return `its ${noun}s are too short to fill one; add more ${noun}s, or lower model.input.tokens`;
}
