// Distinguishes the fault of one object from an error of the whole bucket. Both can be a 403 or a 404, so the error's
// code does not decide: a few other objects of the dataset are read instead.

import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles, RemoteSample } from '@thaw/common/data/remote-files.ts';
import type { SamplePosition } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { remoteSample } from './remote-files.ts';

/** Whether a sample's read error concerns only its object, which is archived, deleted, replaced or denied. */
export type IsObjectFault = (thrown: unknown) => Promise<boolean>;

/** With 5 % of the objects faulty, most of this many are so in one dataset of 170,000. */
const witnessesMax = 11;

/** The returned function throws BucketUnavailable if the other objects cannot be requested. */
export function objectFaultCheck(
  remote: Pick<RemoteFiles, 'read'>,
  manifest: Pick<DataManifest, 'sets'>,
): IsObjectFault {
  const sampleAt = (index: number): RemoteSample => remoteSample(manifest, { set: 'train', index });
  return faultCheckAmong(remote, manifest.sets.train.ids.length, sampleAt);
}

/** Returns a reader that throws BadSample for the fault of one object, as a decoder does for a corrupt file. */
export function withFaultsAsBadSamples(
  remote: Pick<RemoteFiles, 'read'>,
  manifest: Pick<DataManifest, 'sets'>,
): Pick<RemoteFiles, 'read'> {
  const isObjectFault = objectFaultCheck(remote, manifest);
  return {
    read: (sample, options) =>
      remote.read(sample, options).catch(async (cause: Error) => {
        if (!(await isObjectFault(cause))) throw cause;
        throw new BadSample(cause.message.replace(/^a sample: .*? cannot be read: /, ''), { cause });
      }),
  };
}

/** Like objectFaultCheck(), for a dataset that has no manifest yet. */
export function faultCheckAmong(
  remote: Pick<RemoteFiles, 'read'>,
  samples: number,
  sampleAt: (index: number) => RemoteSample,
): IsObjectFault {
  const areMostReadable = async (): Promise<boolean> => {
    const count = Math.min(witnessesMax, samples);
    const witnesses = Array.from({ length: count }, (_, i) =>
      isReadable(remote, sampleAt(Math.floor(((i + 0.5) * samples) / count))),
    );
    return (await Promise.all(witnesses)).filter(Boolean).length > count / 2;
  };

  // Errors share a check that has yet to start. An earlier one could predate the loss of a permission.
  let running: Promise<unknown> = Promise.resolve();
  let next: Promise<boolean> | null = null;
  return async (thrown) => {
    if (!isRefusal(thrown)) return false;
    next ??= running.then(() => {
      next = null;
      const check = areMostReadable();
      running = check.catch(() => undefined);
      return check;
    });
    return next;
  };
}

/** Returns a function that finds out whether a sample's object can be read now. It throws BucketUnavailable. */
export function readabilityCheck(
  remote: Pick<RemoteFiles, 'read'>,
  manifest: Pick<DataManifest, 'sets'>,
): (sample: SamplePosition) => Promise<boolean> {
  return async (sample) => isReadable(remote, remoteSample(manifest, sample));
}

function isReadable(remote: Pick<RemoteFiles, 'read'>, sample: RemoteSample): Promise<boolean> {
  // A web server, whose files have no listed size, may not support range requests.
  const isRanged = Boolean(sample.bytes) && !isFrameFolder(sample.path);
  return remote.read(isRanged ? { ...sample, offset: sample.offset ?? 0, bytes: 1 } : sample).then(
    () => true,
    (thrown: unknown) => (isRefusal(thrown) ? false : Promise.reject(thrown)),
  );
}

export function isRefusal(thrown: unknown): thrown is ThawError {
  return thrown instanceof ThawError && (thrown.code === 'SourceNotFound' || thrown.code === 'DataInvalid');
}
