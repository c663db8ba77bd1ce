// Opens a trainer's samples with its downloads in the test's own thread, in place of the comms thread.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import type { MessagePort } from 'node:worker_threads';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import type { SamplePosition } from '@thaw/common/data/sample-file.ts';
import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { downloadRequester, type RequestDownloads, withLeases } from '../data/lease-channel.ts';
import { openSamples } from '../data/open-samples.ts';
import { type SampleDownloads, sampleDownloads } from '../data/sample-downloads.ts';
import type { FetchSample } from '../link/sample-fetcher.ts';
import type { JobContext } from '../stage/job-context.ts';

export interface DownloadingHost {
  readonly manifest: DataManifest;
  /** Serves as the host's data folder and as its cache folder. */
  readonly folder: string;
  readonly fetch: FetchSample;
  readonly task?: JobContext['job']['task'];
  readonly servedRoot?: string;
  readonly diskBytes?: number;
  /** Replaces the budget that follows from the manifest. */
  readonly scratchBytes?: number;
}

export async function openedDownloads(host: DownloadingHost) {
  const {
    manifest,
    folder,
    fetch,
    task = 'imageClassification',
    servedRoot = '/data',
    diskBytes = 0,
    scratchBytes,
  } = host;
  const stages: JobContext['job']['stages'] = [];
  const log = { info() {}, warn: assert.fail } as never;
  const job = { task, data: { source: 'file:data' }, stages, trainers: { cache: { diskBytes } } } as JobContext['job'];
  let downloads: SampleDownloads | undefined;
  const opened = await openSamples({
    context: { job, manifest, dataRoot: folder },
    servedRoot,
    cacheDirectory: folder,
    log,
    link: {
      async openDownloads(settings) {
        downloads = await sampleDownloads({ ...settings, ...(scratchBytes && { scratchBytes }) }, fetch, log);
      },
      requestDownloads: downloadRequester((request) => downloads?.request(request)),
    },
  });
  return { ...opened, close: () => downloads?.close() };
}

/** Each sample's text, its error as `CODE: MESSAGE`, or null if it is not downloaded. */
export function downloadedTexts(
  { requestDownloads }: { readonly requestDownloads?: RequestDownloads },
  positions: readonly SamplePosition[],
): Promise<(string | null)[]> {
  return withLeases(requestDownloads?.([positions], [])[0] as MessagePort, positions.length, (leases) =>
    Promise.all(
      leases.map(({ path, release }) =>
        path
          .then((file) => file && readFile(file, 'utf8'))
          .catch(({ code, message }: ThawError) => `${code}: ${message}`)
          .finally(release),
      ),
    ),
  );
}
