// A comms thread with nothing in it but the collective, for tests and benchmarks of the real thing.

import { pathToFileURL } from 'node:url';
import { MessageChannel, type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { startThread } from '@thaw/common/system/start-thread.ts';
import { collectiveClient } from '@thaw/training/collective/client.ts';
import type { Collective } from '@thaw/training/collective/collective.ts';
import { type CollectiveServerOptions, startCollectiveServer } from '@thaw/training/collective/server.ts';

type PlainOptions = Omit<CollectiveServerOptions, 'onWaiting' | 'onRefused' | 'onFallback' | 'onSent'>;

interface CollectiveThreadData {
  readonly collectiveThread: PlainOptions;
  readonly port: MessagePort;
}

export type CollectiveNotice =
  | { readonly kind: 'waiting'; readonly who: string }
  | { readonly kind: 'refused'; readonly reason: string; readonly count: number }
  | { readonly kind: 'fallback'; readonly peer: string; readonly reason: string }
  | { readonly kind: 'closed' };

export interface CollectiveThread {
  readonly collective: Collective;
  close(): Promise<void>;
}

export function startCollectiveThread(
  options: PlainOptions,
  onNotice: (notice: CollectiveNotice) => void = () => {},
): CollectiveThread {
  const { port1, port2 } = new MessageChannel();
  const data: CollectiveThreadData = { collectiveThread: options, port: port2 };
  const worker = startThread(pathToFileURL(import.meta.filename), { workerData: data, transferList: [port2] });
  const closed = new Promise<void>((resolve) => {
    worker.on('message', (notice: CollectiveNotice) => {
      if (notice.kind === 'closed') resolve();
      else onNotice(notice);
    });
    worker.once('exit', () => resolve());
  });
  return {
    collective: collectiveClient(port1),
    async close() {
      worker.postMessage('close');
      await closed;
      await worker.terminate();
    },
  };
}

async function serve({ collectiveThread, port }: CollectiveThreadData): Promise<void> {
  const tell = (notice: CollectiveNotice): void => parentPort?.postMessage(notice);
  const host = startCollectiveServer([port], {
    ...collectiveThread,
    onWaiting: (who) => tell({ kind: 'waiting', who }),
    onFallback: (peer, reason) => tell({ kind: 'fallback', peer, reason }),
    onRefused: (reason, count) => tell({ kind: 'refused', reason, count }),
  });
  // A failure reaches the compute thread through the port.
  host.catch(() => {});
  parentPort?.once('message', async () => {
    await host.then((started) => started.close()).catch(() => {});
    tell({ kind: 'closed' });
  });
}

const data = workerData as CollectiveThreadData | null;
if (data?.collectiveThread) await serve(data);
