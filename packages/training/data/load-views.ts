// Reads the views of one sample: from its file, or from its compact copy. The copy itself is read like a view.

import type { DurationCache } from '@thaw/common/data/duration-cache.ts';
import { viewStream } from '@thaw/common/data/epoch-order.ts';
import { columnsOf, type DataManifest, fileIdentityOf, timeRangeOf } from '@thaw/common/data/manifest.ts';
import { readSampleFile, requireOpenable, sampleFile, sampleStamp } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { readRetries } from '@thaw/common/errors/read-retries.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Content, RowReader, Sample, SampleCopies } from '@thaw/tasks/modalities/modality.ts';
import { isCopyRef, type SampleRef, takesAugmentation } from '../cache/level.ts';
import type { SampleReader } from './sample-reader.ts';
import type { ViewOutcome } from './view-buffer.ts';

export interface ViewOptions {
  readonly manifest: DataManifest;
  /** Folder that the manifest's relative paths start from. */
  readonly root: string;
  readonly samples: SampleReader;
  readonly reader: RowReader;
  /** A cache of file durations; absent if the process reads only a few samples. */
  readonly lengths?: DurationCache | undefined;
  readonly seed: number;
}

export interface WantedViews {
  readonly views: readonly SampleRef[];
  /** The path of the sample's download, if it has one. */
  readonly downloaded: string | null;
  readonly copy: Uint8Array | undefined;
}

/** All reads of the file start in the same turn of the event loop, so the decoder can merge them. */
export async function loadViews(
  options: ViewOptions,
  { views, downloaded, copy }: WantedViews,
): Promise<ViewOutcome[]> {
  const { manifest, root, reader, seed } = options;
  const ref = views[0] as SampleRef;
  const id = columnsOf(manifest, ref.set).ids.at(ref.index) as string;
  const streamOf = (one: SampleRef) => (takesAugmentation(one) ? viewStream(seed, one.view, id) : null);
  const retryOptions = {
    code: 'Internal',
    what: `${sampleFile(manifest, root, ref).file} cannot be decoded here, for a reason unrelated to its content`,
    isFinal: (thrown: unknown) => thrown instanceof BadSample,
  } as const;
  const attempt = <T>(work: () => Promise<T>): Promise<T | BadSample> =>
    retry(work, readRetries(retryOptions)).catch(async (thrown: unknown) => {
      // ffmpeg cannot tell a download that was deleted from a corrupt video, and only the latter may be skipped.
      if (downloaded !== null) await sampleStamp({ file: downloaded, bytes: undefined, content: undefined });
      return requireBadSample(thrown);
    });
  if (copy) return Promise.all(views.map((view) => attempt(() => copiesOf(reader).read(copy, streamOf(view)))));
  const sample = await openSample(options, ref, downloaded).catch(requireBadSample);
  if (sample instanceof BadSample) return views.map(() => sample);
  const read = (view: SampleRef) =>
    isCopyRef(view) ? copiesOf(reader).make(sample) : reader.read({ ...sample, framing: view.framing }, streamOf(view));
  return Promise.all(views.map((view) => attempt(() => read(view))));
}

function copiesOf({ copies }: RowReader): SampleCopies {
  invariant(copies !== undefined, 'only a reader with compact copies is asked for one');
  return copies;
}

async function openSample(options: ViewOptions, ref: SampleRef, downloaded: string | null): Promise<Sample> {
  const [columns, { secondsOf }] = [columnsOf(options.manifest, ref.set), options.reader];
  const bytes = await contentOf(options, ref, downloaded);
  const fileSeconds =
    secondsOf && (await options.lengths?.of(fileIdentityOf(columns, ref.index), () => secondsOf(bytes)));
  return { bytes, timeRange: ref.window?.timeRange ?? timeRangeOf(columns, ref.index), fileSeconds };
}

/** Returns the sample's file to a reader that opens files itself, and otherwise its bytes. */
async function contentOf(
  { manifest, samples, reader }: ViewOptions,
  ref: SampleRef,
  downloaded: string | null,
): Promise<Content> {
  if (reader.opensFiles) return downloaded ?? samples.fileOf(ref);
  requireOpenable(bytesListed(manifest, ref));
  return downloaded === null
    ? samples.read(ref)
    : readSampleFile({ file: downloaded, bytes: undefined, content: undefined });
}

/** Rethrows any other error. */
function requireBadSample(thrown: unknown): BadSample {
  if (thrown instanceof BadSample) return thrown;
  throw thrown;
}

/** A file's size according to the manifest; 0 if the manifest has no sizes. */
export function bytesListed(manifest: DataManifest, { set, index }: SampleRef): number {
  return columnsOf(manifest, set).byteLengths[index] ?? 0;
}
