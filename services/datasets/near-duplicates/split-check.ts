// Finds validation and test samples that are near-duplicates of a sample in an earlier split. Automatic splitting can
// separate resized or recompressed copies, which inflates test metrics. The search runs during training on a bounded
// number of samples. It is advisory and never fails the job: trainers report unreadable samples.

import { resolveSample } from '@thaw/common/data/frames/frame-folder.ts';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { readSampleFile } from '@thaw/common/data/sample-file.ts';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import type { NearDuplicate, SplitCheck } from '@thaw/results/report.ts';
import type { Fingerprints } from '@thaw/tasks/modalities/modality.ts';
import type { ComparedSample } from './compared-samples.ts';

export interface Checked {
  readonly check: SplitCheck;
  /** True when all given samples were read, so that another search would find the same. */
  readonly isWhole: boolean;
}

const nearDuplicatesListedMax = 24;

interface Fingerprinted extends ComparedSample {
  /** The sample's fingerprint, in a format that depends on the modality. */
  readonly print: unknown;
  /** The most similar sample of an earlier split so far. */
  match?: { readonly other: ComparedSample; readonly likeness: number };
}

export interface CheckOptions {
  readonly fingerprints: Fingerprints;
  readonly dataRoot: string;
  /** Called after each sample, with a function that summarizes the findings so far. */
  readonly onProgress?: (found: () => SplitCheck) => void;
}

/** Compares each sample with those before it, so that the search has a result at any time. Never throws. */
export async function checkSplits(
  samples: readonly ComparedSample[],
  { fingerprints, dataRoot, onProgress }: CheckOptions,
): Promise<Checked> {
  const seen: Record<SplitName, Fingerprinted[]> = { train: [], validation: [], test: [] };
  const compare = (later: Fingerprinted, other: Fingerprinted): void => {
    const likeness = fingerprints.likeness(later.print, other.print);
    if (likeness === null) return;
    const { match } = later;
    if (!match || likeness > match.likeness || (likeness === match.likeness && isBefore(other.set, match.other.set)))
      later.match = { other, likeness };
  };
  let read = 0;
  for (const sample of samples) {
    const bytes = await readSample(sample, dataRoot).catch(() => null);
    if (bytes === null) continue;
    read += 1;
    const print = await fingerprints.of(bytes, sample.timeRange).catch(() => null);
    if (!print) continue;
    const added = { ...sample, print };
    for (const split of splitNames) {
      if (isBefore(split, sample.set)) for (const earlier of seen[split]) compare(added, earlier);
      if (isBefore(sample.set, split)) for (const later of seen[split]) compare(later, added);
    }
    seen[sample.set].push(added);
    onProgress?.(() => summaryOf(seen));
  }
  return { check: summaryOf(seen), isWhole: read === samples.length };
}

function isBefore(one: SplitName, other: SplitName): boolean {
  return splitNames.indexOf(one) < splitNames.indexOf(other);
}

function summaryOf({ train, validation, test }: Record<SplitName, Fingerprinted[]>): SplitCheck {
  const matches = [...validation, ...test].flatMap(({ set, id, match }): NearDuplicate[] => {
    if (!match) return [];
    const other = { set: match.other.set, id: match.other.id };
    return [{ set: set as NearDuplicate['set'], id, other, likeness: Math.round(match.likeness * 1e4) / 1e4 }];
  });
  matches.sort((a, b) => b.likeness - a.likeness || (a.id < b.id ? -1 : 1));
  const count = (set: SplitName): number => matches.filter((one) => one.set === set).length;
  return {
    compared: { train: train.length, validation: validation.length, test: test.length },
    found: { validation: count('validation'), test: count('test') },
    listed: matches.slice(0, nearDuplicatesListedMax),
  };
}

/** Timeout for downloading one sample, so that an unresponsive server cannot stall the search. */
const fetchMilliseconds = 30_000;

async function readSample({ path: location, piece }: ComparedSample, dataRoot: string): Promise<Buffer> {
  if (!/^https?:/.test(location))
    return readSampleFile({ file: resolveSample(dataRoot, location), content: undefined, bytes: undefined, ...piece });
  const { offset = 0, bytes = 0 } = piece ?? {};
  const response = await fetchExternal(new URL(location), {
    ...(piece && { headers: { range: `bytes=${offset}-${offset + bytes - 1}` } }),
    redirect: 'error',
    signal: AbortSignal.timeout(fetchMilliseconds),
  });
  if (response.status !== (piece ? 206 : 200)) throw new Error(`unexpected HTTP status ${response.status}`);
  return Buffer.from(await response.arrayBuffer());
}
