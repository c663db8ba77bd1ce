// Measures the CPU time to decode a sample on a few of the job's own files. A video's cost depends on its resolution,
// codec and keyframes, none of which a manifest has.

import { timeRangeOf } from '@thaw/common/data/manifest.ts';
import { fileLocation, readSampleFile, sampleFile, viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { withFaultsAsBadSamples } from '@thaw/datasets/remote/object-faults.ts';
import type { Sample } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { jobCopyFormat } from './copy-stages.ts';
import type { PreparedJob } from './prepared-job.ts';

const samplesMax = 6;

/**
 * Returns seconds per sample, or nothing if no sample is readable and small enough to download. `now` returns
 * milliseconds. Throws the errors of the dataset's source.
 */
export async function measureDecoding(
  prepared: PreparedJob,
  now: () => number,
): Promise<Pick<PreparedJob, 'decodeSeconds' | 'copySeconds'>> {
  const { task, model, data } = prepared.job;
  const reader = await modalityOf(task).open({ settings: model.preprocessing, augment: data.augment });
  // The first read also starts the decoders.
  const ifReadable = async (index: number): Promise<Sample[]> => {
    try {
      const sample = await loadSample(prepared, index);
      await reader.read(sample, null);
      return [sample];
    } catch (thrown) {
      if (thrown instanceof BadSample) return [];
      throw thrown;
    }
  };
  const samples = (await Promise.all(chosenRows(prepared).map(ifReadable))).flat();
  if (samples.length === 0) return {};
  const timed = async <Item>(items: readonly Item[], work: (item: Item) => Promise<unknown>): Promise<number> => {
    const started = now();
    for (const item of items) await work(item);
    return (now() - started) / 1000 / items.length;
  };
  const decodeSeconds = await timed(samples, (sample) => reader.read(sample, null));
  const copies = jobCopyFormat(prepared.job) && reader.copies;
  if (!copies) return { decodeSeconds };
  const made: Uint8Array[] = [];
  const making = await timed(samples, async (sample) => made.push(await copies.make(sample)));
  return { decodeSeconds, copySeconds: { making, reading: await timed(made, (copy) => copies.read(copy, null)) } };
}

/** Training samples from evenly spaced quantiles of the file size, which grows with the cost of decoding. */
function chosenRows({ manifest, remote }: PreparedJob): number[] {
  const { ids, byteLengths } = manifest.sets.train;
  const bytesOf = (row: number): number => byteLengths[row] ?? 0;
  const rows = Array.from({ length: ids.length }, (_, row) => row)
    .filter((row) => !remote || bytesOf(row) <= viewedBytesMax)
    .sort((a, b) => bytesOf(a) - bytesOf(b));
  const count = Math.min(rows.length, samplesMax);
  return Array.from({ length: count }, (_, i) => rows[Math.floor(((i + 0.5) * rows.length) / count)] as number);
}

async function loadSample({ job, manifest, dataRoot, remote }: PreparedJob, index: number): Promise<Sample> {
  const { train } = manifest.sets;
  const file = { ...sampleFile(manifest, dataRoot, { set: 'train', index }), content: undefined };
  const timeRange = timeRangeOf(train, index);
  if (remote)
    return {
      bytes: await withFaultsAsBadSamples(remote, manifest).read({ ...file, path: train.paths.at(index) as string }),
      timeRange,
    };
  return { bytes: modalityOf(job.task).opensFiles ? fileLocation(file) : await readSampleFile(file), timeRange };
}
