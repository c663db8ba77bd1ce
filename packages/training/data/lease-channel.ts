// Lends downloaded files to the thread that decodes them. Each group of samples has its own message channel from the
// comms thread to that thread, so downloads and decoding continue while the compute thread is blocked. A channel that
// closes, for any reason, releases all its files.

import { MessageChannel, type MessagePort } from 'node:worker_threads';
import type { SamplePosition } from '@thaw/common/data/sample-file.ts';
import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { FileLease } from './download-scheduler.ts';

type Positions = readonly SamplePosition[];

/** Requests the files of some groups of samples. Returns a port for each group, to be passed to withLeases(). */
export type RequestDownloads = (groups: readonly Positions[], following: Positions) => MessagePort[];

export interface DownloadRequest {
  readonly groups: readonly { readonly positions: Positions; readonly port: MessagePort }[];
  readonly following: Positions;
}

export interface SampleLease extends Pick<FileLease, 'release'> {
  /** Null if the sample is not downloaded, but read from the dataset's folder. */
  readonly path: Promise<string | null>;
}

/** The outcome for one sample of the group. The borrower sends its `row` back to release it. */
type Lent = { readonly row: number } & (
  | { readonly path: string | null }
  | { readonly code: string; readonly message: string }
);

export function downloadRequester(send: (request: DownloadRequest) => void): RequestDownloads {
  return (groups, following) => {
    const channels = groups.map((positions) => ({ positions, channel: new MessageChannel() }));
    send({ groups: channels.map(({ positions, channel }) => ({ positions, port: channel.port1 })), following });
    return channels.map(({ channel }) => channel.port2);
  };
}

/** The comms thread's end of a channel. */
export function lend(port: MessagePort, leases: readonly SampleLease[]): void {
  const post = (message: Lent): void => port.postMessage(message);
  port.on('message', (row: number) => leases[row]?.release());
  port.once('close', () => {
    // In this order, the freed room does not start downloads that are about to be withdrawn.
    for (const lease of leases.toReversed()) lease.release();
  });
  for (const [row, lease] of leases.entries()) {
    lease.path.then(
      (path) => post({ row, path }),
      (thrown: unknown) => {
        const { code, message } = toThawError(thrown);
        post({ row, code, message });
      },
    );
  }
}

/** The decoding thread's end of a channel for `count` samples, which closes when `work` ends. */
export async function withLeases<T>(
  port: MessagePort,
  count: number,
  work: (leases: readonly SampleLease[]) => Promise<T>,
): Promise<T> {
  const receivers: ((lent: Lent) => void)[] = [];
  const leases = Array.from({ length: count }, (_, row) => ({
    path: new Promise<Lent>((resolve) => receivers.push(resolve)).then((lent) => {
      if ('code' in lent) throw new ThawError(errorCodeOf(lent.code), lent.message);
      return lent.path;
    }),
    release: () => port.postMessage(row),
  }));
  port.on('message', (lent: Lent) => receivers[lent.row]?.(lent));
  try {
    return await work(leases);
  } finally {
    port.close();
  }
}
