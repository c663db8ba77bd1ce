// The runs of the large-video benchmark. Its small version in the slow tests uses the same ones.

import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { GpuScaling } from '@thaw/plan/gpu-scaling.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { nullGpu } from '../../test/gpu/null-gpu.ts';
import { ffmpeg } from '../../test/support/fixtures/small-video.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import {
  type BucketOptions,
  type SimulatedBucket,
  startSimulatedBucket,
} from '../../test/support/s3/simulated-bucket.ts';
import { thawOutput } from '../../test/support/thaw-process.ts';
import { HostedJob } from './hosts.ts';

export interface Setup extends Omit<BucketOptions, 'videos'> {
  /** By default, tiny generated ones. */
  readonly videos?: BucketOptions['videos'];
  readonly folder: string;
  /** The job's `model`. */
  readonly model: object;
  /** The null driver's settings; absent for CPU trainers. */
  readonly gpu?: NodeJS.ProcessEnv;
  /** The settings in which the first trainer's GPU differs. */
  readonly firstGpu?: NodeJS.ProcessEnv | undefined;
  /** The duration of each clip, which determines the default number of segments. By default 3, for one segment. */
  readonly clipSeconds?: number;
  /** Extra seconds that a trainer's decoder takes for each video. */
  readonly decodeSeconds?: number;
}

export interface RunOptions {
  readonly replicas: number;
  /** The workspace of an earlier run; by default an empty one. */
  readonly workspace?: string;
  /** Limits the features in the workspace. */
  readonly storeBytes?: number;
  /** Further fields of the job, and of its `trainers`. */
  readonly fields?: object;
  readonly trainers?: object;
  readonly disturb?: Disturbance;
  /** Runs once the preprocessing pods have started. */
  readonly whilePreprocessing?: Disturbance;
  readonly metricsPort?: number;
  /** Runs once the job has succeeded, while its processes are still alive. */
  readonly linger?: () => Promise<void>;
}

export type Disturbance = (job: HostedJob, bucket: SimulatedBucket) => Promise<void>;

export type Run = Awaited<ReturnType<typeof runJob>>;

/** A job without a schedule is only the extraction pass and the head, at the model's full depth. */
function jobOf({ model, gpu }: Setup, { replicas, fields, trainers }: RunOptions) {
  const { train }: { readonly train?: { readonly schedule?: object } } = fields ?? {};
  const cut = 'source' in model && String(model.source).includes('vjepa2') ? 'patch_grid' : undefined;
  const headOnly = {
    model: { cut, pooling: 'mean', ...model },
    train: { ...train, schedule: { preset: 'linear-probe' } },
  };
  return {
    task: 'videoClassification',
    model,
    data: 's3://data/clips',
    ...fields,
    ...(!train?.schedule && headOnly),
    trainers: { gpus: gpu ? 1 : 0, replicas, ...trainers },
  };
}

export async function withBucket<T>(setup: Setup, work: (bucket: SimulatedBucket) => Promise<T>): Promise<T> {
  // One video more than there are classes gives the clips of a class different contents.
  const videos = setup.videos ?? (await tinyVideos(setup.folder, setup.classes + 1, setup.clipSeconds));
  const bucket = await startSimulatedBucket({ ...setup, videos });
  return work(bucket).finally(() => bucket.close());
}

/**
 * The videos are tiny, so that two cores decode them about as fast as a GPU node decodes real ones. They differ only in
 * brightness, like takes from one camera, so their few copies are not left out as near-duplicates.
 */
export async function tinyVideos(folder: string, count: number, seconds = 3): Promise<Buffer[]> {
  const videos: Buffer[] = [];
  for (let i = 0; i < count; i++) {
    const file = path.join(folder, 'clip.mp4');
    const source = `testsrc2=s=128x112:r=4:d=${seconds},hue=s=0,lutyuv=y=val/2+${16 + Math.round((96 * i) / count)}`;
    await ffmpeg(['-y', '-f', 'lavfi', '-i', source, '-pix_fmt', 'yuv420p', '-movflags', '+faststart', file]);
    videos.push(await readFile(file));
  }
  return videos;
}

/** Runs a job on new hosts, from the start of its processes to the exported model. */
export async function runJob(setup: Setup, options: RunOptions) {
  const { folder, gpu, clips, decodeSeconds } = setup;
  const workspace = options.workspace ?? (await emptyWorkspace(folder));
  const hosts = {
    folder,
    workspace,
    gpu,
    firstGpu: setup.firstGpu,
    decodeSeconds,
    metricsPort: options.metricsPort,
    storeBytes: options.storeBytes,
  };
  const hostsWith = (bucket: SimulatedBucket) => ({
    ...hosts,
    bucketEnv: bucket.env,
    whilePreprocessing: async (job: HostedJob) => options.whilePreprocessing?.(job, bucket),
  });
  return withBucket(setup, (bucket) =>
    HostedJob.run({ ...hostsWith(bucket), job: jobOf(setup, options) }, async (job) => {
      await options.disturb?.(job, bucket);
      await job.until(isTraining);
      const passEnd = job.seconds;
      const { weightsDigest, trainerNeeds } = await job.until(({ state }) => state === 'Succeeded');
      const [{ seconds, peakBytes }, events] = [job, job.events()];
      const secondsAgo = (kind: string): number =>
        (Date.now() - Date.parse(String(events.find((event) => event.kind === kind)?.at))) / 1000;
      const lastTime = (kind: string): number =>
        Date.parse(String(lastStageEvents(events).find((event) => event.kind === kind)?.at));
      const startSeconds = seconds - secondsAgo('stageStarted');
      const headSeconds = seconds - secondsAgo('stageEnded') - passEnd;
      await options.linger?.();
      return {
        workspace,
        out: job.out,
        events,
        measured: {
          clips,
          hosts: options.replicas,
          seconds,
          startSeconds,
          /** This time is part of `startSeconds`. */
          preprocessingSeconds: job.preprocessingSeconds,
          passSeconds: passEnd - startSeconds,
          /** From the end of the pass to the end of the first stage. */
          headSeconds,
          lastStageSeconds: (lastTime('stageEnded') - lastTime('stageStarted')) / 1000,
          downloadsPerClip: bucket.counts.downloads / clips,
          decodesPerClip: ((await job.decodes('trainer')) + (await job.decodes('coordinator'))) / clips,
          /** Without the coordinator's checks of the dataset, which read a limited number of clips. */
          trainerDecodesPerClip: (await job.decodes('trainer')) / clips,
          storedBytesPerClip: bucket.counts.uploadedBytes / clips,
          fetchedBytesPerClip: bucket.counts.featureBytes / clips,
          refusedRequests: bucket.counts.refused,
          stalledRequests: bucket.counts.stalled,
          trainerPeakBytes: peakBytes.trainer,
          trainerRequestBytes: trainerNeeds?.memoryBytes ?? 0,
          coordinatorPeakBytes: peakBytes.coordinator,
          weightsDigest,
        },
      };
    }),
  );
}

/** The events of the schedule's last stage. The null driver's constant loss rolls it back, so `full-head` may follow. */
export function lastStageEvents(events: readonly JobEvent[]): JobEvent[] {
  const start = events.findLastIndex((event) => event.kind === 'stageStarted' && event.name !== 'full-head');
  const end = events.findIndex(({ kind }, index) => index > start && kind === 'stageEnded');
  return events.slice(start, end + 1);
}

/** The estimates of `thaw plan --measure` for the whole job, by number of hosts. */
export async function plannedSeconds(setup: Setup, options: Partial<RunOptions> = {}): Promise<Map<number, number>> {
  return new Map((await plannedTimes(setup, options)).map(({ gpus, configured }) => [gpus, configured.seconds]));
}

/** `flags` are further options of `thaw plan`. */
export function plannedTimes(setup: Setup, options: Partial<RunOptions>, flags: readonly string[] = []) {
  const { folder: cwd, gpu } = setup;
  return withBucket(setup, async (bucket) => {
    await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(jobOf(setup, { ...options, replicas: 1 })));
    const env = { ...(await nullGpu(cwd, { ...gpu, NODE_OPTIONS: '' })).env, ...bucket.env };
    const plan = JSON.parse(await thawOutput(['plan', 'job.yaml', '--measure', '--json', ...flags], { cwd, env }));
    return (plan.gpuScaling as GpuScaling).estimates.filter(({ placement }) => placement === 'nodes');
  });
}

/** Has the pretrained models, but no result of any earlier job. */
export async function emptyWorkspace(folder: string): Promise<string> {
  return ownCache(await mkdtemp(path.join(folder, 'workspace-')));
}

/** Whether the pass is running and has stored at least this fraction of the clips. */
export const hasExtracted =
  (share: number) =>
  (status: JobStatus__Output): boolean =>
    isExtracting(status) && (status.progress?.phaseDone ?? 0) >= share * (status.progress?.phaseTotal ?? 0);

const isExtracting = ({ reason }: JobStatus__Output): boolean => reason.startsWith('extracting');

export const isTraining = ({ reason, progress }: JobStatus__Output): boolean =>
  reason.startsWith('stage') || (progress?.step ?? 0) > 0;

/** Scales from 1 to 4 to 2 trainers during the pass. In between, one trainer is killed and its disk is deleted. */
export const scaleAndKill: Disturbance = async (job) => {
  await job.until(hasExtracted(0.05));
  await job.scale(4);
  await job.until((status) => status.trainersReady === 4 && hasExtracted(0.4)(status));
  await job.replaceTrainer();
  await job.until(hasExtracted(0.7));
  await job.scale(2);
};

/** Injects each fault once during the pass, and once during training. `outageSeconds` is the duration of the 503s. */
export function everyFault(outageSeconds: number, { stalls }: { readonly stalls: boolean }): Disturbance {
  return async (job, bucket) => {
    /** Keeps a fault until at least `requests` requests have met it, and for `seconds`. */
    const inject = async (kind: 'refused' | 'stalled', share: number, { requests = 1, seconds = 0 }): Promise<void> => {
      const [count, end] = [bucket.counts[kind] + requests, job.seconds + seconds];
      bucket.faults = { [kind]: share };
      await job.until(() => bucket.counts[kind] >= count && job.seconds >= end);
      bucket.faults = {};
    };
    for (const isInPhase of [hasExtracted(0.05), isTraining]) {
      await job.until(isInPhase);
      await inject('refused', 1, { seconds: outageSeconds });
      await inject('refused', 0.02, { requests: 2 });
      if (stalls) await inject('stalled', 0.2, { requests: 3 });
      await job.until(isInPhase);
      await job.restartCoordinator();
    }
  };
}

/** With this cache, every training step reads its features from the bucket, and so meets the bucket's faults. */
export const streamedFeatures = { cache: { shared: 's3://data/features', memory: '0', disk: '0' } };
