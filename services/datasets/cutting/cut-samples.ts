// Chunks a job's samples once before training: texts become token sequences, and videos become shorter
// chunks. The dataset is split first, so no sample contributes to two splits. All sequences are stored in one cache
// file, which is reused for the same samples and settings.

import path from 'node:path';
import { allowedText, badSamplesAllowed } from '@thaw/common/data/bad-sample-limit.ts';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import type { EarlierRules } from '@thaw/common/data/earlier-rules.ts';
import { type DataManifest, type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { JobSpec } from '@thaw/common/job/schema/job.ts';
import { BadSample } from '@thaw/common/modalities/bad-sample.ts';
import type { Cutter, Modality, SettledSamples, TokenizerFiles } from '@thaw/common/modalities/modality.ts';
import type { Graph } from '@thaw/common/model/graph.ts';
import { type HeldOutQuestion, questionsMax } from '@thaw/common/results/held-out-questions.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';
import type { IndexedDataSet } from '../index-data-set.ts';
import { type Cutting, cutProgress } from './cut-progress.ts';
import { cutVideos } from './cut-videos.ts';
import { cutFolder, findKept, type KnownCut, keepCut } from './kept-cuts.ts';
import { openRows } from './row-writer.ts';

export interface CutOptions {
  readonly modality: Modality;
  readonly spec: JobSpec;
  readonly source: { readonly graph: Graph; readonly tokenizer?: TokenizerFiles };
  readonly cacheDirectory: string;
  readonly dataRules?: EarlierRules | undefined;
  readonly cutting?: Cutting | undefined;
}

export interface UncutData {
  readonly data: IndexedDataSet;
  readonly samples: SettledSamples;
}

export interface CutData extends UncutData {
  /** The first tokens of some test texts; absent unless the model continues text. */
  readonly prompts?: readonly (readonly number[])[];
  /** Test set questions for checking exports; absent unless the model generates text. */
  readonly questions?: readonly HeldOutQuestion[];
}

/** Chunks the samples, or returns them unchanged if the modality needs no chunking. Throws DataInvalid. */
export async function cutSamples(
  { data, samples }: UncutData,
  { modality, spec, source, cacheDirectory, dataRules, cutting }: CutOptions,
): Promise<CutData> {
  const windowing = modality.windows?.(samples.settings);
  if (windowing) return { data: { ...data, manifest: cutVideos(data.manifest, windowing) }, samples };
  const cutter = await openCutterFor({ data, samples }, { modality, spec, source, dataRules });
  if (!cutter) return { data, samples };
  const read = readerOf(data);
  const { labels } = objectiveOf(spec.task);
  const { manifest } = data;
  const { maxBadSamples: badMax } = spec.data;
  const told = [cutter.key, manifest.digest, manifest.looksDigest ?? null, badMax];
  // Regression has its own cache key, because older cache entries store labels as unsigned integers.
  const digest = digestOfJson(labels === 'numbers' ? [...told, 'any numbers'] : told);
  const folder = path.join(cacheDirectory, cutFolder);
  const kept = await findKept(folder, digest);
  const cut = kept ?? (await cutAll(data, { modality, cutter, read, digest, folder, badMax, cutting }));
  const { remote: _, ...here } = data;
  const { promptOf, questionOf } = cutter;
  const prompts = promptOf && (await ofTestSet(manifest, { read, most: promptsMax }, promptOf));
  return {
    data: { ...here, root: folder, manifest: cut.manifest, warnings: [...data.warnings, ...cut.warnings] },
    samples: { ...samples, settings: cutter.settings },
    ...(prompts && { prompts: prompts.filter((prompt) => prompt.length > 0) }),
    ...(questionOf && { questions: await ofTestSet(manifest, { read, most: questionsMax }, questionOf) }),
  };
}

/** Opens the chunker that tokenizes a job's samples; null if the modality has none. */
export async function openCutterFor(
  { data, samples }: UncutData,
  { modality, spec, source, dataRules }: Pick<CutOptions, 'modality' | 'spec' | 'source' | 'dataRules'>,
): Promise<Cutter | null> {
  const { tokenizer } = source;
  if (!modality.openCutter || !tokenizer) return null;
  return modality.openCutter({
    settings: samples.settings,
    input: spec.model.input ?? {},
    graph: source.graph,
    tokenizer,
    labels: objectiveOf(spec.task).labels,
    classes: data.manifest.classes,
    areParts: data.areParts === true,
    arePairs: data.arePairs,
    encoding: spec.data.encoding,
    dataRules,
    some: () => someOf(data.manifest, readerOf(data)),
  });
}

const promptsMax = 3;

/** Applies `make` to up to `most` samples, evenly spaced over the test set for variety. */
async function ofTestSet<T>(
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
  return (await Promise.all(found)).filter((made) => made !== null);
}

type Read = (set: SplitName, row: number) => Promise<Uint8Array>;

function readerOf({ manifest, root, remote }: IndexedDataSet): Read {
  return (set, row) => {
    const { paths, looks } = manifest.sets[set];
    const sample = sampleFile(manifest, root, { set, index: row });
    if (remote) return remote.read({ ...sample, path: paths.at(row) as string, look: looks?.at(row) });
    return readSampleFile(sample);
  };
}

/** Sample size that is enough to estimate the 95th percentile of the sequence length. */
const someMax = 1000;

async function* someOf({ sets }: DataManifest, read: Read): AsyncGenerator<Uint8Array> {
  const { length } = sets.train.ids;
  const count = Math.min(length, someMax);
  for (let i = 0; i < count; i++) {
    const bytes = await read('train', Math.floor((i * length) / count)).catch(ifBad(() => null));
    if (bytes) yield bytes;
  }
}

function ifBad<T>(instead: (bad: BadSample) => T): (thrown: unknown) => T {
  return (thrown) => {
    if (thrown instanceof BadSample) return instead(thrown);
    throw thrown;
  };
}

interface WholeCut extends Pick<CutOptions, 'cutting'> {
  readonly modality: Modality;
  readonly cutter: Cutter;
  readonly read: Read;
  readonly digest: string;
  readonly folder: string;
  /** Maximum fraction of bad samples per split, from 0 to 1. */
  readonly badMax: number;
}

async function cutAll({ manifest }: IndexedDataSet, whole: WholeCut): Promise<KnownCut> {
  const { cutter, read, digest, folder, badMax, modality, cutting } = whole;
  const total = splitNames.reduce((sum, set) => sum + manifest.sets[set].ids.length, 0);
  const done = cutProgress({ total, noun: modality.noun, cutting, clock: systemClock });
  const rows = await openRows(folder, digest);
  const bad: string[] = [];
  try {
    for (const set of splitNames) {
      const { ids, labels, regions } = manifest.sets[set];
      const cut = cutter.begin(set);
      const ofSet: string[] = [];
      for (let row = 0; row < ids.length; row++) {
        const id = ids.at(row) as string;
        try {
          const made = cut(id, await read(set, row), regions?.at(row));
          for (const one of made) await rows.add(set, { ...one, label: labels[row] as number });
        } catch (thrown) {
          ofSet.push(ifBad(({ message }) => `${id}: ${message}`)(thrown));
        }
        done();
      }
      for (const one of cut.rest?.() ?? []) await rows.add(set, { ...one, label: 0 });
      requireEnough(ofSet, { set, all: ids.length, badMax, noun: modality.noun });
      for (const one of ofSet) bad.push(one);
      if (rows.count(set) === 0) throw noRows(set, cutter.lacking ?? tooShort(modality));
    }
    const sets = await rows.finish();
    const warnings = [...badWords(bad, modality.noun), ...cutter.said()];
    const classes = cutter.classesOf?.(manifest.classes) ?? manifest.classes;
    const known = { manifest: { ...manifest, classes, sets, digest }, warnings };
    await keepCut(folder, known);
    return known;
  } finally {
    await rows.close();
  }
}

const namedMax = 3;

function listed(bad: readonly string[]): string {
  const more = bad.length > namedMax ? `; and ${bad.length - namedMax} more` : '';
  return `${bad.slice(0, namedMax).join('; ')}${more}`;
}

interface Enough {
  readonly set: SplitName;
  readonly all: number;
  readonly badMax: number;
  readonly noun: string;
}

function requireEnough(bad: readonly string[], { set, all, badMax, noun }: Enough): void {
  if (bad.length <= badSamplesAllowed(badMax, all)) return;
  const found = `${bad.length} of ${all} ${set} ${noun}s cannot be read: ${listed(bad)}`;
  const expected = `data.maxBadSamples allows at most ${allowedText(badMax)}; run \`thaw data check\` to list them`;
  throw new ThawError('DataInvalid', `spec.data.source: ${found}; ${expected}`);
}

function badWords(bad: readonly string[], noun: string): string[] {
  if (bad.length === 0) return [];
  return [`${bad.length} ${noun}${bad.length === 1 ? ' is' : 's are'} skipped: ${listed(bad)}`];
}

function noRows(set: SplitName, why: string): ThawError {
  return new ThawError('DataInvalid', `spec.data.source: the ${set} set yields no sequence: ${why}`);
}

function tooShort({ noun }: Modality): string {
  return `its ${noun}s are too short to fill one; add more ${noun}s, or lower model.input.tokens`;
}
