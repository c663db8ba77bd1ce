// Finds validation and test samples that are near-duplicates of a sample in an earlier split. Automatic splitting can
// separate resized or recompressed copies, which inflates test metrics. The search runs during training on a bounded
// number of samples. It is advisory and never fails the job: trainers report unreadable samples.

import { resolveSample } from '@thaw/common/data/frames/frame-folder.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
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
}

export interface CheckOptions {
  readonly fingerprints: Fingerprints;
  readonly dataRoot: string;
  /** Returns true to stop the search early. */
  readonly isEnough?: () => boolean;
}

/** Compares one sample after the other until none is left, or `isEnough` returns true. Never throws. */
export async function checkSplits(
  samples: readonly ComparedSample[],
  { fingerprints, dataRoot, isEnough = () => false }: CheckOptions,
): Promise<Checked> {
  const fingerprinted: Record<SplitName, Fingerprinted[]> = { train: [], validation: [], test: [] };
  let read = 0;
  for (const sample of samples) {
    if (isEnough()) break;
    const bytes = await readSample(sample, dataRoot).catch(() => null);
    if (bytes === null) continue;
    read += 1;
    const print = await fingerprints.of(bytes, sample.timeRange).catch(() => null);
    if (print) fingerprinted[sample.set].push({ ...sample, print });
  }
  const { train, validation, test } = fingerprinted;
  const nearDuplicatesIn = (later: readonly Fingerprinted[], earlier: readonly Fingerprinted[]): NearDuplicate[] =>
    later.flatMap((one) => {
      const found = mostSimilar(fingerprints, one, earlier);
      return found ? [{ set: one.set as NearDuplicate['set'], id: one.id, ...found }] : [];
    });
  const nearest = [...nearDuplicatesIn(validation, train), ...nearDuplicatesIn(test, [...train, ...validation])];
  nearest.sort((a, b) => b.likeness - a.likeness || (a.id < b.id ? -1 : 1));
  const count = (set: SplitName): number => nearest.filter((one) => one.set === set).length;
  const check = {
    compared: { train: train.length, validation: validation.length, test: test.length },
    found: { validation: count('validation'), test: count('test') },
    listed: nearest.slice(0, nearDuplicatesListedMax),
  };
  return { check, isWhole: read === samples.length };
}

/** Timeout for downloading one sample, so that an unresponsive server cannot block a finished job. */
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

function mostSimilar(
  fingerprints: Fingerprints,
  one: Fingerprinted,
  others: readonly Fingerprinted[],
): Pick<NearDuplicate, 'other' | 'likeness'> | null {
  let best: { other: Fingerprinted; likeness: number } | null = null;
  for (const other of others) {
    const found = fingerprints.likeness(one.print, other.print);
    if (found !== null && (best === null || found > best.likeness)) best = { other, likeness: found };
  }
  if (best === null) return null;
  const { set, id } = best.other;
  return { other: { set, id }, likeness: Math.round(best.likeness * 1e4) / 1e4 };
}
