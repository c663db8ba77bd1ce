// Decodes blocks of samples into rows of bytes, augmenting training samples. Several samples are read concurrently,
// overlapping with compute. A sample with undecodable content is marked bad and reported once. Other failures, such as
// a file that cannot be opened, are retried and then fail this trainer. A file that changed since the dataset was
// indexed is an error.

import type { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { viewStream } from '@thaw/common/data/epoch-order.ts';
import { columnsOf, type DataManifest, fileIdentityOf, type SetName, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { requireOpenable, sampleBytesMax, sampleFile } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { withRetries } from '@thaw/common/errors/with-retries.ts';
import type { RowReader } from '@thaw/common/modalities/modality.ts';
import { readConcurrency } from '@thaw/common/modalities/read-concurrency.ts';
import type { InputBlock, LoadBlock } from '../cache/input-level.ts';
import type { SampleRef } from '../cache/level.ts';
import { localSamples, type SampleReader } from './sample-reader.ts';
import { semaphore } from './semaphore.ts';

export interface UnreadableSample {
  readonly set: SetName;
  readonly id: string;
  readonly reason: string;
}

export interface RowSourceOptions {
  readonly manifest: DataManifest;
  /** Folder that the manifest's relative paths start from. */
  readonly root: string;
  /** Reads the samples' bytes; by default from the files below `root`. */
  readonly samples?: SampleReader;
  readonly reader: RowReader;
  /** A cache of file durations; absent if the process reads only a few samples. */
  readonly lengths?: DurationCache | undefined;
  readonly seed: number;
  readonly blockSize: number;
  /** Called with the bad samples of a block that were not reported before, if there are any. */
  readonly onBad: (samples: readonly UnreadableSample[]) => void;
}

export interface RowSource {
  /** Reads a block of samples; rows beyond `refs` are zero. */
  loadBlock: LoadBlock;
}

/** Creates a RowSource whose loadBlock() also accepts the number of rows, for loading a part of a block. */
export function createRowSource(given: RowSourceOptions) {
  const options = { ...given, samples: given.samples ?? localSamples(given) };
  const { reader, blockSize, manifest } = options;
  const { rowBytes } = reader;
  const reportOnce = reportingOnce(options.onBad);
  /** Limits the reads of all pending blocks together. A block with large samples takes more slots for each. */
  const slots = readConcurrency(reader, []);
  const withSlots = semaphore(slots);
  return {
    async loadBlock(
      refs: readonly SampleRef[],
      following: readonly SampleRef[] = [],
      rows = blockSize,
    ): Promise<InputBlock> {
      const input = new Uint8Array(rows * rowBytes);
      const reasons = new Map<number, string>();
      const isOpenable = (ref: SampleRef): boolean => bytesListed(manifest, ref) <= sampleBytesMax;
      options.samples.expect([...refs, ...following].filter(isOpenable));
      const concurrency = readConcurrency(
        reader,
        refs.map((ref) => bytesListed(manifest, ref)),
      );
      let hasFailed = false;
      const loadRow = async (ref: SampleRef, row: number): Promise<void> => {
        try {
          if (!hasFailed) input.set(await loadSample(options, ref), row * rowBytes);
        } catch (thrown) {
          if (thrown instanceof BadSample) return void reasons.set(row, thrown.message);
          hasFailed = true;
          throw thrown;
        }
      };
      await Promise.all(refs.map((ref, row) => withSlots(Math.ceil(slots / concurrency), () => loadRow(ref, row))));
      const bad = new Map<string, UnreadableSample>();
      for (const [row, { set, index }] of refs.entries()) {
        const reason = reasons.get(row);
        const id = columnsOf(manifest, set).ids.at(index) as string;
        if (reason !== undefined) bad.set(`${set}/${id}`, { set, id, reason });
      }
      reportOnce([...bad.values()]);
      return { input, present: refs.map((_, row) => !reasons.has(row)) };
    },
  };
}

async function loadSample(
  options: RowSourceOptions & { readonly samples: SampleReader },
  ref: SampleRef,
): Promise<Uint8Array> {
  const { manifest, root, samples, reader, lengths, seed } = options;
  const { set, index, view, framing } = ref;
  const file = reader.opensFiles ? await samples.fileOf(ref) : null;
  if (file === null) requireOpenable(bytesListed(manifest, ref));
  const bytes = file ?? (await samples.read(ref));
  const retryOptions = {
    code: 'Internal',
    what: `${sampleFile(manifest, root, ref).file} cannot be decoded here, for a reason unrelated to its content`,
    isFinal: (thrown: unknown) => thrown instanceof BadSample,
  } as const;
  const columns = columnsOf(manifest, set);
  const id = columns.ids.at(index) as string;
  const timeRange = ref.window?.timeRange ?? timeRangeOf(columns, index);
  const { secondsOf } = reader;
  const fileSeconds = secondsOf && (await lengths?.of(fileIdentityOf(columns, index), () => secondsOf(bytes)));
  return withRetries(retryOptions, () =>
    reader.read({ bytes, timeRange, fileSeconds, framing }, set === 'train' ? viewStream(seed, view, id) : null),
  );
}

/** A file's size according to the manifest; 0 if the manifest has no sizes. */
export function bytesListed(manifest: DataManifest, { set, index }: SampleRef): number {
  return columnsOf(manifest, set).byteLengths[index] ?? 0;
}

/** Wraps `onBad` so that it receives each sample once, and no empty list. */
export function reportingOnce(onBad: RowSourceOptions['onBad']): RowSourceOptions['onBad'] {
  const reported = new Set<string>();
  return (samples) => {
    const fresh = samples.filter(({ set, id }) => !reported.has(`${set}/${id}`));
    for (const { set, id } of fresh) reported.add(`${set}/${id}`);
    if (fresh.length > 0) onBad(fresh);
  };
}
