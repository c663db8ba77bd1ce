// Reads every sample of a job's dataset before training, and reports missing, unreadable and duplicate samples.

import { badSampleLimitOf, badSamplesAllowed } from '@thaw/common/data/bad-sample-limit.ts';
import type { DataReading } from '@thaw/common/data/data-reading.ts';
import { findLostClass, SplitClasses } from '@thaw/common/data/lost-classes.ts';
import { type DataManifest, fileNameOf, type SplitName, splitNames, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { contentOf, requireOpenable } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { mirroredClassWarnings } from '@thaw/common/labels/mirrored-classes.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import type { ChosenAugmentation } from '@thaw/tasks/modalities/images/input-fields.ts';
import { readConcurrency } from '@thaw/tasks/modalities/read-concurrency.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import pMap from 'p-map';
import { type ChunkingOptions, openChunkerFor, readerOf, type UnchunkedData } from './chunking/chunk-samples.ts';
import { dataSpecOf } from './data-spec.ts';
import { flipWarnings } from './formats/annotations/keypoints/flip-warnings.ts';
import { incompleteRowText } from './formats/tables/missing.ts';
import { findSamples, type IndexedDataset, indexFound, withLikelyCauses } from './index-dataset.ts';
import type { IndexOptions } from './locate-source.ts';
import { findMissingClass } from './missing-classes.ts';
import type { SampleList } from './sample-list.ts';
import { perSplit } from './splits/per-split.ts';
import { errorWithAddresses, withAddresses } from './storage/mounts.ts';

export interface FoundSample {
  readonly id: string;
  /** The sample's split; null for a listed sample that cannot be used. */
  readonly set: SplitName | null;
  readonly reason: string;
  /** The sample's label as written in the source; absent if unknown. */
  readonly label?: string;
  /** Line of the sample in its CSV/JSONL file; absent for folders and missing files. */
  readonly line?: number;
}

export interface CheckedData {
  readonly samples: number;
  /** Listed samples whose files are missing, or whose rows lack a value. */
  readonly missing: readonly FoundSample[];
  /** Number of listed action segments, and those that do not fit their videos; absent for other tasks. */
  readonly moments?: { readonly listed: number; readonly unusable: readonly FoundSample[] };
  /** Samples that cannot be read, ordered by split and then by manifest row. */
  readonly unreadable: readonly FoundSample[];
  /** Duplicate samples, which are still trained on. Each entry names the first occurrence. */
  readonly copies: readonly FoundSample[];
  /** Usable samples that have a warning, such as truncated conversations; absent if there are none. */
  readonly doubtful?: readonly FoundSample[];
  /** Whether a job could run without the missing and unreadable samples. */
  readonly isEnough: boolean;
  /** The splits with too many bad samples, and the listing itself if too many files or values are missing. */
  readonly over: readonly TooManyBad[];
  /** Why a job could not start with the remaining samples. If this is set, no sample was read. */
  readonly problem?: string;
  readonly reading?: DataReading;
  /** Warnings about how the dataset was parsed and split. */
  readonly warnings: readonly string[];
}

export interface TooManyBad {
  /** The scope of the counts: one split, all listed samples, or all action segments ('moments'). */
  readonly of: SplitName | 'listed' | 'moments';
  /** Set if the counts are those of one class in that scope. */
  readonly name?: string;
  readonly bad: number;
  readonly samples: number;
  /** Maximum number of bad samples that a job may skip. */
  readonly allowed: number;
}

export interface CheckOptions extends IndexOptions {
  /** The job's model, for checks that need its tokenizer. */
  readonly model?: (Pick<ChunkingOptions, 'source'> & Pick<UnchunkedData, 'samples'>) | undefined;
  /** Reads the samples as a trainer does. Clips need it, because the model's settings choose their frames. */
  readonly decode?: ((data: IndexedDataset) => Promise<ReadFindings>) | undefined;
}

export interface ReadFindings {
  readonly unreadable: readonly FoundSample[];
  readonly doubtful?: readonly FoundSample[];
  readonly warnings?: readonly string[];
  /** Digests by fileNameOf(), for a manifest without any. Copies can have different ETags, as with SSE-KMS. */
  readonly contents?: ReadonlyMap<string, string>;
  /** The number of samples in each split, to which the job's limit on bad samples applies. */
  readonly samples: Readonly<Record<SplitName, number>>;
}

/** Checks a job's dataset. Reports missing files and values, and throws for other problems with the source. */
export async function checkData(
  spec: JobSpec,
  { model, decode, ...options }: CheckOptions,
  onProgress: (done: number, total: number) => void,
): Promise<CheckedData> {
  const dataSpec = { ...dataSpecOf(spec), missingMax: 1 };
  const found = await findSamples(dataSpec, options);
  const { segmentCount } = found.listed;
  const misplaced = withAddresses(found.listed.misplaced).map((one) => ({ ...one, set: null }));
  const missing = [
    ...found.listed.missing.map((id) => ({ id, set: null, reason: 'is missing' })),
    ...found.listed.lacking.map((row) => ({
      id: row.id,
      set: null,
      reason: withAddresses(incompleteRowText(row)),
      line: row.line,
    })),
    ...(segmentCount > 0 ? [] : misplaced),
  ];
  const samples = found.listed.length + missing.length;
  const overLimit = (of: TooManyBad['of'], bad: number, all: number): TooManyBad[] => {
    const allowed = badSamplesAllowed(badSampleLimitOf(spec.data), all);
    return bad > allowed ? [{ of, bad, samples: all, allowed }] : [];
  };
  const segmentReport = segmentCount > 0 && { moments: { listed: segmentCount, unusable: misplaced } };
  const listingOverLimit = [
    ...overLimit('listed', missing.length, samples),
    ...(segmentReport ? overLimit('moments', misplaced.length, segmentCount) : []),
  ];
  const data = await indexFound(found, dataSpec).catch((thrown: unknown) => {
    if (missing.length + misplaced.length === 0 || !(thrown instanceof ThawError))
      throw errorWithAddresses(withLikelyCauses(thrown, found));
    return thrown;
  });
  if (data instanceof ThawError) {
    const nothing = { unreadable: [], copies: [], isEnough: false, reading: found.reading, warnings: found.warnings };
    return {
      samples,
      missing,
      ...segmentReport,
      ...nothing,
      over: listingOverLimit,
      ...(found.listed.length > 0 && { problem: withAddresses(data.message) }),
    };
  }
  const {
    unreadable,
    doubtful = [],
    warnings = [],
    samples: counts,
    contents,
  } = await (decode?.(data) ?? checkEach(spec, data, model, onProgress));
  const splitsOverLimit = splitNames.flatMap((set) =>
    overLimit(set, unreadable.filter((one) => one.set === set).length, counts[set]),
  );
  const over = [...listingOverLimit, ...splitsOverLimit];
  const limit = badSampleLimitOf(spec.data);
  const classes = new SplitClasses(data.manifest.sets.train, data.manifest.classes, dataSpec.labels);
  const badIds = unreadable.flatMap(({ set, id }) => (set === 'train' ? [id] : []));
  const lost =
    findMissingClass(found.listed, dataSpec.labels, limit) ?? findLostClass(classes.of(badIds), classes.all, limit);
  if (lost && over.length === 0) over.push({ of: 'train', ...lost });
  const bad = new Set(unreadable.map(({ set, id }) => `${set} ${id}`));
  const copies = findDuplicates(data.manifest, bad, contents);
  const withDetails = sourceDetailsFrom(found.listed);
  return {
    samples,
    ...segmentReport,
    missing,
    unreadable: unreadable.map(withDetails),
    copies: copies.map(withDetails),
    ...(doubtful.length > 0 && { doubtful: doubtful.map(withDetails) }),
    isEnough: over.length === 0,
    over,
    reading: data.reading,
    warnings: [...warnings, ...data.listingWarnings, ...augmentationWarnings(spec, data.manifest)],
  };
}

function augmentationWarnings({ data }: JobSpec, { skeleton, classes }: DataManifest): string[] {
  const axes = (data.augment ?? []).flatMap(({ flip }: ChosenAugmentation) => (flip ? [flip.axis] : []));
  return [...flipWarnings(skeleton, axes.length > 0), ...mirroredClassWarnings(classes, axes)];
}

/** Returns a function that adds a sample's label and line number to a finding. */
function sourceDetailsFrom(listed: SampleList): (one: FoundSample) => FoundSample {
  const indices = new Map(Array.from(listed.ids, (id, index) => [id, index]));
  const lines = listed.lists.flatMap(({ lines }) => [...lines]);
  return (one) => {
    const index = indices.get(one.id) ?? -1;
    const [label, line] = [listed.at(index)?.label, lines[index]];
    return { ...one, ...(label && { label }), ...(line !== undefined && { line }) };
  };
}

/** Reads samples whose readability does not depend on the model's input settings. */
async function checkEach(
  spec: JobSpec,
  data: IndexedDataset,
  model: CheckOptions['model'],
  onProgress: (done: number, total: number) => void,
): Promise<ReadFindings> {
  const [{ manifest }, modality] = [data, modalityOf(spec.task)];
  const chunker =
    model && (await openChunkerFor({ data, samples: model.samples }, { modality, spec, source: model.source }));
  invariant(modality.openCheck !== undefined, `${modality.noun}s are checked by decoding them as a trainer does`);
  const reader = await modality.openCheck({ arePairs: data.arePairs });
  const positions = splitNames.flatMap((set) => Array.from(manifest.sets[set].ids, (id, row) => ({ set, id, row })));
  const [reasons, sampleWarnings] = [new Map<number, readonly string[]>(), new Map<number, readonly string[]>()];
  const read = readerOf(data, modality.canBeInline ? spec.data : {});
  const contents = new Map<string, string>();
  let done = 0;
  const check = async ({ set, row }: (typeof positions)[number], position: number): Promise<void> => {
    const columns = manifest.sets[set];
    try {
      requireOpenable(columns.byteLengths[row]);
      const bytes = await read(set, row);
      if (!columns.contents) contents.set(fileNameOf(columns, row), contentOf(bytes));
      await reader.read({ bytes }, null);
      if (chunker?.issuesOf) sampleWarnings.set(position, chunker.issuesOf(bytes));
    } catch (thrown) {
      if (!(thrown instanceof BadSample)) throw thrown;
      reasons.set(position, [thrown.message]);
    }
    done += 1;
    onProgress(done, positions.length);
  };
  const concurrency = readConcurrency(
    reader,
    splitNames.flatMap((set) => Array.from(manifest.sets[set].byteLengths)),
  );
  await pMap(positions, check, { concurrency });
  const foundIn = (messages: typeof reasons): FoundSample[] =>
    positions.flatMap(({ set, id }, index) => messages.get(index)?.map((reason) => ({ set, id, reason })) ?? []);
  return {
    contents,
    unreadable: foundIn(reasons),
    doubtful: foundIn(sampleWarnings),
    samples: perSplit((set) => manifest.sets[set].ids.length),
  };
}

/** Finds exact duplicates. `bad` contains the split and id of each sample that is skipped anyway. */
function findDuplicates(
  { sets, classes }: DataManifest,
  bad: ReadonlySet<string>,
  contents: ReadFindings['contents'],
): FoundSample[] {
  const firsts = new Map<string, { readonly name: string; readonly label: number }>();
  return splitNames.flatMap((set) =>
    Array.from(sets[set].ids, (id, row) => ({ set, id, row })).flatMap(({ id, row }) => {
      const content = sets[set].contents?.at(row) ?? contents?.get(fileNameOf(sets[set], row));
      if (content === undefined || bad.has(`${set} ${id}`)) return [];
      const key = JSON.stringify([content, timeRangeOf(sets[set], row)]);
      const label = sets[set].labels[row] as number;
      const first = firsts.get(key);
      if (first === undefined) firsts.set(key, { name: `${id} (${set})`, label });
      if (first === undefined) return [];
      const [one, other] = [classes[first.label], classes[label]];
      const labelConflict = one !== other ? `, but has the label "${other}" instead of "${one}"` : '';
      return [{ set, id, reason: `is an exact duplicate of ${first.name}${labelConflict}` }];
    }),
  );
}
