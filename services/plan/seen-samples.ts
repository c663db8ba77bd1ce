// Finds the samples that a job's model has already been trained on, if an earlier run exported it.

import path from 'node:path';
import { keySet } from '@thaw/common/data/trained-samples.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { readTrainedSamples, trainedSamplesFile } from '@thaw/results/trained-samples.ts';

/** Returns the keys of the samples of all these models; undefined if none has a record. Throws ModelInvalid. */
export async function seenKeys(
  models: readonly JobSpec['model'][],
  baseDirectory: string,
): Promise<BigUint64Array | undefined> {
  const files = models
    .flatMap(({ source, weights, adapters }) => [source, weights?.source, adapters?.source])
    .flatMap((source) => (source?.startsWith('file:') ? [source.slice('file:'.length)] : []))
    .flatMap((location) => trainedSamplesFile(path.resolve(baseDirectory, location)) ?? []);
  const records = await Promise.all(files.map(readTrainedSamples));
  return files.length === 0 ? undefined : keySet(records.flatMap((record) => (record ? [record.keys] : [])));
}
