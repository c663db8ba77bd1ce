// Both ends of the exchange in which the inference process borrows downloaded files. Its parent downloads them, because
// the parent has the credentials and is never blocked by the model.

import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { invariant, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { isMountedPath } from '@thaw/datasets/storage/mounts.ts';
import type { FileLease } from '@thaw/training/data/download-scheduler.ts';
import type { SampleLease } from '@thaw/training/data/lease-channel.ts';
import type { LeaseReply, LeaseRequest, SampleLocation } from './messages.ts';

export interface Lending {
  /** Lends the samples that have mounted paths. Absent if there are none. */
  readonly lend?: ((sample: SampleLocation) => FileLease) | undefined;
}

const receivers = new Map<number, (reply: LeaseReply) => void>();
let leases = 0;

/** Requests a sample's file from the parent. The path is null for a sample that is on this machine. */
export function borrowFile(sample: SampleLocation): SampleLease {
  if (!isMountedPath(sample.file)) return { path: Promise.resolve(null), release: () => undefined };
  const lease = leases++;
  const send = (request: LeaseRequest): void => void process.send?.(request);
  const replied = new Promise<LeaseReply>((resolve) => receivers.set(lease, resolve));
  send({ kind: 'borrow', lease, sample });
  return {
    path: replied.then((reply) => {
      if ('code' in reply) throw new ThawError(errorCodeOf(reply.code), reply.message);
      return reply.path;
    }),
    release() {
      if (receivers.delete(lease)) send({ kind: 'release', lease });
    },
  };
}

export function receiveLease(reply: LeaseReply): void {
  receivers.get(reply.lease)?.(reply);
}

/** Returns the parent's handler for the requests of one process. */
export function fileLender({ lend }: Lending, send: (reply: LeaseReply) => void): (request: LeaseRequest) => void {
  const lent = new Map<number, FileLease>();
  return (request) => {
    const { lease } = request;
    if (request.kind === 'release') {
      lent.get(lease)?.release();
      lent.delete(lease);
      return;
    }
    invariant(lend !== undefined, 'a command that lists samples in a bucket also lends them');
    const file = lend(request.sample);
    lent.set(lease, file);
    file.path.then(
      (path) => send({ kind: 'lent', lease, path }),
      (thrown: unknown) => {
        const { code, message } = toThawError(thrown);
        send({ kind: 'lent', lease, code, message });
      },
    );
  };
}
