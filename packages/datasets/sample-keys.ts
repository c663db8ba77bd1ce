// Computes the keys by which a model remembers its training samples, and finds those samples in any dataset (ADR 57). The
// keys are stored with models, so their computation must not change.

import { hash } from 'node:crypto';
import path from 'node:path';
import type { Column } from '@thaw/common/data/columns.ts';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { type DataManifest, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { areComparable, type PrintRecord, withEarlierPrints } from '@thaw/common/data/print-record.ts';
import { hasKey, keySet, type SeenSamples, type TrainedSamples } from '@thaw/common/data/trained-samples.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { hashSplitOf } from '@thaw/job/resolve.ts';
import type { SampleFiles } from '@thaw/tasks/modalities/modality.ts';
import type { FileDigestColumn, StampedFiles } from './digests/digest-files.ts';
import type { DataSpec } from './list-samples.ts';
import { printWords, textRules, textsSeenIn } from './near-duplicates/text-prints.ts';
import type { ListedSample, SampleList } from './sample-list.ts';
import { hasFileNames, type LikelyGroups, noGrouping } from './splits/likely-groups.ts';
import type { Assignment } from './splits/related-samples.ts';
import { possibleSources } from './splits/source-names.ts';

/** Samples of a list, with one digest or stamp each. */
export interface IdentifiedSamples {
  readonly listed: SampleList;
  readonly samples: Column<ListedSample>;
  readonly files: readonly (FileDigestColumn | StampedFiles)[];
  /** The fingerprints of the samples, if they are texts. */
  readonly textPrints?: Uint32Array | undefined;
}

interface RecordOptions extends Pick<DataSpec, 'split' | 'seen'> {
  readonly sets: Assignment;
  readonly groups: LikelyGroups | null;
  readonly manifest: DataManifest;
}

/** Returns the record of a job's training samples, which includes those of the model that it starts from. */
export function trainedSamplesOf(identified: IdentifiedSamples, options: RecordOptions): TrainedSamples {
  const { sets, groups, split, seen, manifest } = options;
  const { group } = hashSplitOf(split);
  const column = group === noGrouping ? undefined : group;
  const names = new Set<string | undefined>();
  for (const [index, set] of column !== undefined || groups?.hasOwnNames ? sets.entries() : []) {
    const sample = identified.samples.at(index) as ListedSample;
    if (set === 'train') names.add(groups ? groups.of(sample) : sample.group);
  }
  const contents = contentKeys(identified).map((keys) => keys.filter((_, index) => sets[index] === 'train'));
  return {
    keys: keySet([...contents, BigUint64Array.from(names, groupKey), ...(seen ? [seen.keys] : [])]),
    groupColumn: column ?? groups?.column,
    validationDigest: validationDigest(manifest),
    prints: identified.textPrints && withEarlierPrints(trainedTexts(identified.textPrints, sets), seen?.prints),
  };
}

function trainedTexts(textPrints: Uint32Array, sets: Assignment): PrintRecord {
  const prints = textPrints.filter((_, i) => sets[Math.floor(i / printWords)] === 'train');
  return { ...textRules, prints: viewBytes(prints), labels: new Int32Array(prints.length / printWords) };
}

/** Returns whether each sample has a content, a similar text or, unless `of` is null, a group in the record. */
export function seenSamples(
  identified: IdentifiedSamples,
  { keys, prints }: SeenSamples,
  of: SampleFiles | null,
): boolean[] {
  const { listed, samples, textPrints } = identified;
  const similar =
    textPrints && prints && areComparable(prints, textRules) ? textsSeenIn(prints, textPrints) : undefined;
  const contents = contentKeys(identified);
  // A dataset can have too few samples of a group to show that it is one, so every possible group counts.
  const groupsOf = (sample: ListedSample, files: SampleFiles) => [
    sample.group,
    sample.likelyGroup,
    ...(hasFileNames(listed, files)
      ? [files.sourceOf?.(listed.nameOf(sample)), ...possibleSources(listed, sample)]
      : []),
  ];
  return Array.from(
    samples,
    (sample, index) =>
      similar?.has(index) ||
      contents.some((column) => hasKey(keys, column[index] as bigint)) ||
      (of !== null && groupsOf(sample, of).some((name) => hasKey(keys, groupKey(name)))),
  );
}

/** Returns columns with one key per sample, or 0. All time ranges of a video have the keys of its file. */
function contentKeys({ listed, samples, files: all }: IdentifiedSamples): BigUint64Array[] {
  const column = (key: (index: number) => bigint) => BigUint64Array.from({ length: samples.length }, (_, i) => key(i));
  return all.flatMap((files) => {
    // Empty files are bad samples rather than copies of each other.
    if (!('stamps' in files))
      return [column((i) => (files.bytes[i] ? BigInt(`0x${files.digests.at(i)?.slice(0, 16)}`) : 0n))];
    // A stamp identifies a content only if no other file has it. The members of a tar share theirs.
    const names = Array.from(samples, (sample) => listed.nameOf(sample));
    const owners = new Map<string | undefined, string | undefined>();
    for (const [i, name] of names.entries()) {
      const stamp = files.stamps.at(i);
      owners.set(stamp, owners.has(stamp) && owners.get(stamp) !== name ? undefined : name);
    }
    const isUnique = (i: number) => owners.get(files.stamps.at(i)) !== undefined || files.copies?.has(i);
    return [
      column((i) => (isUnique(i) ? keyOf(`stamp ${files.stamps.at(i)}`) : 0n)),
      column((i) => keyOf(`stamp ${files.stamps.at(i)} ${path.basename(names[i] as string)}`)),
    ];
  });
}

function groupKey(name: string | null | undefined): bigint {
  return name ? keyOf(`group ${name}`) : 0n;
}

function keyOf(text: string): bigint {
  return BigInt(`0x${hash('sha256', text).slice(0, 16)}`);
}

function validationDigest({ classes, sets: { validation } }: DataManifest): string {
  const { contents, stamps, labels, regions } = validation;
  const samples = Array.from(contents ?? stamps ?? [], (content, row) => {
    const annotations = regions && hash('sha256', regions.at(row) as Uint8Array);
    return JSON.stringify([content, labels[row], timeRangeOf(validation, row), annotations]);
  });
  return digestOfJson([classes, samples.sort()]);
}
