// A preprocessing pod's connections: to the coordinator, and through presigned URLs to the bucket.

import { isBucketSource } from '@thaw/common/data/bucket-address.ts';
import { retry } from '@thaw/common/errors/retry.ts';
import type { PackStore } from '@thaw/common/features/pack-store.ts';
import { RetryDeadline } from '@thaw/common/network/retry-deadline.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { fetchBlob } from '@thaw/common/wire/client/blob-client.ts';
import { callRetries, replyOf } from '@thaw/common/wire/client/calls.ts';
import {
  type ClientAccess,
  connectBlobs,
  connectFeatures,
  connectPreprocessing,
  connectSamples,
} from '@thaw/common/wire/client/connect.ts';
import { servedPacks } from '@thaw/common/wire/client/feature-client.ts';
import type { PreprocessingJob__Output } from '@thaw/proto/gen/thaw/v1/PreprocessingJob.ts';
import type { PreprocessingReport } from '@thaw/proto/gen/thaw/v1/PreprocessingReport.ts';
import type { PreprocessingWork__Output } from '@thaw/proto/gen/thaw/v1/PreprocessingWork.ts';
import { protocolVersion } from '@thaw/proto/protocol-version.ts';
import { downloadRequester } from '@thaw/training/data/lease-channel.ts';
import { type SampleDownloads, sampleDownloads } from '@thaw/training/data/sample-downloads.ts';
import { bucketClient } from '@thaw/training/link/bucket-client.ts';
import type { CommsLink } from '@thaw/training/link/comms-link.ts';
import { sampleFetcher } from '@thaw/training/link/sample-fetcher.ts';
import { featureBucket } from '../comms/feature-bucket.ts';
import { coordinatorSeconds } from '../comms/reconnect-timeouts.ts';

export interface ConnectOptions extends ClientAccess {
  /** host:port. */
  readonly coordinator: string;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}

export interface CoordinatorLink extends Pick<CommsLink, 'fetch' | 'openDownloads' | 'requestDownloads'> {
  readonly job: PreprocessingJob__Output;
  readonly features: PackStore;
  readonly bucket: RetryDeadline;
  report(report: PreprocessingReport): Promise<PreprocessingWork__Output>;
}

/** All calls wait for a coordinator that restarts. Throws CoordinatorLost or AccessDenied. */
export async function connectCoordinator(options: ConnectOptions): Promise<CoordinatorLink> {
  const { coordinator: address, log } = options;
  const patience = () => ({ patienceSeconds: coordinatorSeconds({ launched: true, isWelcome: true }) });
  const retries = () => callRetries(`the coordinator at ${address}`, patience());
  const [client, blobs] = [connectPreprocessing(address, options), connectBlobs(address, options)];
  const job = await retry(
    () => replyOf<PreprocessingJob__Output>((done) => client.open({ protocolVersion }, done)),
    retries(),
  );
  const bucket = new RetryDeadline((problem) =>
    problem === null ? log.info('no longer waiting for the bucket') : log.warn({ problem }, 'waiting for the bucket'),
  );
  const [transfers, served] = [bucketClient(bucket), servedPacks(connectFeatures(address, options), patience)];
  const fetchSample = sampleFetcher({
    client: connectSamples(address, options),
    retryWindow: patience,
    bucket: transfers,
    onUnreachable: (reason) =>
      log.warn({ reason }, 'cannot reach the data server; downloading through the coordinator'),
    onFetched: () => undefined,
  });
  let downloads: SampleDownloads | undefined;
  return {
    job,
    bucket,
    features: isBucketSource(job.sharedFolder) ? featureBucket(served, transfers) : served,
    fetch: (digest) => fetchBlob(blobs, digest, patience()),
    report: (report) =>
      retry(() => replyOf<PreprocessingWork__Output>((done) => client.report(report, done)), retries()),
    async openDownloads(settings) {
      downloads = await sampleDownloads(settings, fetchSample, log);
    },
    requestDownloads: downloadRequester((request) => downloads?.request(request)),
  };
}
