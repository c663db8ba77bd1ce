// Finds the samples that a job's model has already been trained on, if an earlier run exported it.

import path from 'node:path';
import { digestOf } from '@thaw/common/data/digest.ts';
import { encodePrints, withEarlierPrints } from '@thaw/common/data/print-record.ts';
import { keySet, type SeenSamples } from '@thaw/common/data/trained-samples.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { readFingerprints, readTrainedSamples, trainedSamplesFile } from '@thaw/results/trained-samples.ts';
import type { PreparedJob } from './prepared-job.ts';

/** Returns the samples of all these models; undefined if none has a record. Throws ModelInvalid. */
export async function seenBy(
  models: readonly JobSpec['model'][],
  baseDirectory: string,
): Promise<SeenSamples | undefined> {
  const files = models
    .flatMap(({ source, weights, adapters }) => [source, weights?.source, adapters?.source])
    .flatMap((source) => (source?.startsWith('file:') ? [source.slice('file:'.length)] : []))
    .flatMap((location) => trainedSamplesFile(path.resolve(baseDirectory, location)) ?? []);
  if (files.length === 0) return undefined;
  const records = await Promise.all(files.map(readTrainedSamples));
  const [first, ...others] = (await Promise.all(files.map(readFingerprints))).filter((prints) => prints !== undefined);
  return {
    keys: keySet(records.flatMap((record) => (record ? [record.keys] : []))),
    prints: first && others.reduce(withEarlierPrints, first),
  };
}

/** Makes the trainers of a job on images or videos compare its held-out samples with those that its model has seen. */
export function withEarlierRecord(job: ResolvedJob, seen?: SeenSamples): Pick<PreparedJob, 'job' | 'earlierPrints'> {
  if (!seen?.prints || !job.data.nearDuplicates) return { job };
  const earlierPrints = encodePrints(seen.prints);
  return { job: { ...job, data: { ...job.data, earlierPrints: digestOf(earlierPrints) } }, earlierPrints };
}
