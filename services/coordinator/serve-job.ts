// A job's lifecycle: prepares it, claims the output folder, runs it and records the outcome. A resumed run uses the job
// file in its output folder. Another file may be given, but must describe the same job, apart from corrections.

import { readFile } from 'node:fs/promises';
import { invariant, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { RetryDeadline } from '@thaw/common/network/retry-deadline.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { isRemoteData } from '@thaw/datasets/remote/remote-files.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { lowerRateSettings, settingAdvice } from '@thaw/job/corrections.ts';
import type { PausePoint } from '@thaw/job/job-plan.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { cacheWarning, requireRoomForCopies } from '@thaw/plan/feature-space.ts';
import { jobFolder, withMovedHint } from '@thaw/plan/job-folder.ts';
import type { PrepareOptions } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { runEstimates } from '@thaw/plan/run-estimates.ts';
import { writeSavedJob } from '@thaw/plan/save-job.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import {
  claimOutput,
  reclaimOutput,
  removeStates,
  requireJobMarker,
  writeJobMarker,
} from '@thaw/results/output-folder/claim-folder.ts';
import { openToken } from '@thaw/results/output-folder/job-token.ts';
import { type JobText, readSavedJob, type SavedJob } from '@thaw/results/output-folder/saved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { checkPackBucket } from './adapters/pack-bucket.ts';
import { restartRateFactors } from './core/stages/rate-check.ts';
import type { JobState } from './core/state/state.ts';
import { claimModelFolder, modelUriField } from './output/model-upload.ts';
import { saveDataset } from './output/saved-dataset.ts';
import { concludeRun } from './repeat/conclude-run.ts';
import { withServed } from './repeat/served-model.ts';
import { prepareRun, type RunPreparation, replaceEarlier } from './resume/prepare-run.ts';
import { finishPlan } from './resume/run-history.ts';
import { type NatsUrls, type RunOptions, runJob, type ShutdownHandle } from './run-job.ts';
import { bucketWaitStatus } from './runtime/bucket-wait.ts';
import { claimRoom, roomRequest } from './workspace/claim-room.ts';

export interface ServeOptions
  extends Omit<PrepareOptions, keyof JobText>,
    Pick<RunPreparation, 'earlierJob'>,
    Omit<RunOptions, 'started' | 'taken' | 'log' | 'natsUrls' | 'uid' | 'replaced'> {
  /** The job file, or null to use that of the resumed run. */
  readonly given: JobText | null;
  /** Replaces the overrides of the resumed run's job file. */
  readonly set?: readonly string[];
  /** Generates the uid of a new run. */
  readonly newUid: () => string;
  /** Opens the log, once the output folder belongs to the job: nothing may be written there before. */
  readonly openLog: () => Logger;
  /** Returns the broker's addresses, once the output folder belongs to the job. */
  readonly openNats: () => Promise<NatsUrls>;
  /** Set in a process that is restarted whenever it ends: resolves when it may exit after the job's end. */
  readonly dismissed?: Promise<void>;
  /** True when the user allows everything in the output folder to be removed. */
  readonly overwrite: boolean;
  /** The epoch after which a sweep trial stops for comparison. Absent if the job runs to completion. */
  readonly pause?: PausePoint | undefined;
  /** True to skip further training, and only test and export the resumed run's best epoch. */
  readonly finish?: boolean | undefined;
  /** True if the run may continue on an engine with different results. */
  readonly allowEngineChange?: boolean | undefined;
  /** True if no trainer may be idle. */
  readonly useAllTrainers?: boolean | undefined;
  /** Receives the shutdown functions immediately, because a job can be cancelled during preparation. */
  readonly onShutdownHandle: (shutdown: ShutdownHandle) => void;
}

/** Resolves with the job's final state. Throws startup errors, Cancelled and TermSuperseded. */
export async function serveJob(options: ServeOptions): Promise<JobState> {
  const { out, resume, takeOver } = options;
  const early = cancelledEarly();
  let shutdown: ShutdownHandle = early;
  options.onShutdownHandle({ stop: (reason) => shutdown.stop(reason), cancel: (reason) => shutdown.cancel(reason) });
  const savedJob = resume || takeOver ? await readSavedJob(out) : null;
  const text =
    options.given ??
    (savedJob && { ...savedJob, ...(options.set && { set: options.set }), baseDir: jobFolder(savedJob, out) });
  invariant(text !== null, 'a new run must have a job file');
  const { s3, onListed, deadline, endPreparation } = watchedPreparation(options, text, savedJob);
  const given = { ...options, ...text, s3, onListed, isFailover: takeOver && !(await wasSuspended(out)) };
  const {
    prepared: alone,
    history,
    changes,
    isNew,
    startsOver,
  } = await Promise.race([prepareRun(given, savedJob), early.requested]).catch((thrown: unknown) => {
    throw savedJob && !options.given ? withMovedHint(thrown, out) : thrown;
  });
  let prepared = await withServed(alone, out);
  // A job that is running must not fail for a permission that it has lost since. Its trainers report that.
  const checking = prepared.sharedBucket && !takeOver ? checkPackBucket(prepared.sharedBucket) : undefined;
  const readOnly = await Promise.race([checking, early.requested]);
  const { modelUri } = prepared.job.output;
  const modelBucket = modelUri === undefined ? undefined : bucketRoot(modelUri, modelUriField, s3);
  if (modelBucket && !takeOver) await Promise.race([claimModelFolder(modelBucket, prepared.job.name), early.requested]);
  endPreparation();
  const cache = { ...options, isWorkspace: options.dismissed !== undefined };
  if (!takeOver && !history) requireRoomForCopies(prepared, cache);
  const request = cache.isWorkspace ? await roomRequest(prepared, given) : null;
  const room = request && (await claimRoom(request, options));
  if (startsOver) prepared = await replaceEarlier(prepared, out, startsOver);
  const warning = readOnly ?? cacheWarning(prepared, cache);
  const plan = planWithOptions(prepared, text, { ...options, history, cacheWarning: warning });
  const isContinued = plan.earlierJob?.isResumed === true;
  const { uid, isFinished, ...claimed } = await claim(options, prepared);
  room?.clear();
  // A restarted coordinator reads the saved job file, which must therefore follow corrections and moved datasets.
  if (isNew || !takeOver) await writeSavedJob(out, text, prepared, changes, options.stagesSince);
  await saveDataset(out, prepared, isNew);
  const token = await openToken(out, options.token);
  const log = options.openLog();
  let isOurs = !takeOver && !isContinued;
  const mark = async (pid: number | null, state: string): Promise<void> => {
    await writeJobMarker(out, { uid, ...claimed, pid, state });
    if (pid === null) room?.release();
    if (pid === null) await concludeRun(out, { job: prepared.job, hasSucceeded: state === 'Succeeded', log });
    // The run stays resumable until its folder is marked as succeeded.
    if (state !== 'Succeeded') return;
    await removeStates(out).catch((err: unknown) =>
      log.warn({ err }, "could not remove the finished run's checkpoints"),
    );
  };
  const runOptions = {
    uid,
    token,
    log,
    bucketDeadline: deadline,
    modelBucket,
    resume: resume || isContinued,
    history,
    changes,
    started(runHandle: ShutdownHandle): void {
      early.check();
      shutdown = runHandle;
    },
    // Called once this coordinator owns the job, and therefore the output folder.
    async taken() {
      // A finished folder has no checkpoints, so the next job must never mistake it for one to continue.
      if (isFinished) return;
      if (!isOurs) await mark(process.pid, 'Running');
      isOurs = true;
    },
    // A process that is restarted on exit records the outcome, then waits until it may exit.
    ...(options.dismissed && {
      replaced: {
        async afterEnd({ phase }: JobState) {
          await mark(null, phase);
          await options.dismissed;
        },
      },
    }),
  };
  let state = 'Failed';
  try {
    const natsUrls = await Promise.race([options.openNats(), early.requested]);
    const final = await Promise.race([
      runJob(
        { ...prepared, plan },
        { ...options, ...runOptions, natsUrls, cacheWarning: warning, isBucketReadOnly: readOnly !== undefined },
      ),
      early.requested,
    ]);
    state = final.phase;
    return final;
  } catch (thrown) {
    const { code } = toThawError(thrown);
    if (code === 'Cancelled') state = 'Cancelled';
    const isTakenOver = code === 'TermSuperseded' || (options.dismissed !== undefined && code === 'BrokerLost');
    if (isTakenOver) isOurs = false;
    throw thrown;
  } finally {
    const marked = isOurs ? mark(null, state) : Promise.resolve();
    await marked.catch((error: unknown) =>
      log.error({ err: error }, 'could not record the outcome in the output folder'),
    );
  }
}

/** Returns the options through which the metrics, the operator and the terminal follow the dataset's indexing. */
function watchedPreparation(options: ServeOptions, text: JobText, savedJob: SavedJob | null) {
  const { metadata, spec } = parseJobFile(text.jobText, text.fileName, text.set).job;
  let [isPreparing, listed] = [true, 0];
  // A running job reports its waits itself.
  const deadline = new RetryDeadline((problem) => isPreparing && reportWait(options, problem));
  if (spec.bucket) deadline.retrySeconds = spec.bucket.retrySeconds;
  options.metrics.indexing(savedJob?.resolved.name ?? metadata.name, () => ({
    isRemote: isRemoteData(spec.data.source),
    isWaitingForBucket: deadline.problem !== null,
    listed: savedJob ? null : listed,
  }));
  const onListed = (files: number): void => {
    listed += files;
  };
  const endPreparation = (): void => {
    isPreparing = false;
  };
  const outages = { deadline, isEndpointConfirmed: savedJob !== null };
  return { s3: { ...options.s3, outages }, onListed, deadline, endPreparation };
}

/** Reports a wait for the bucket to the operator or the terminal, before the job has a status of its own. */
function reportWait({ waiting, warn }: ServeOptions, problem: string | null): void {
  if (problem === null) waiting?.report({ reason: 'Preparing', message: 'the coordinator is loading the dataset' });
  else if (waiting) waiting.report(bucketWaitStatus(problem));
  else warn?.(bucketWaitStatus(problem).message);
}

/** On a cluster, the coordinator that resumes a suspended job also starts by taking it over. */
async function wasSuspended(out: string): Promise<boolean> {
  const events = await readFile(resultFiles(out).events, 'utf8').catch(() => '');
  const lastOf = (kind: JobEvent['kind']): number => events.lastIndexOf(`"kind":"${kind}"`);
  return lastOf('jobSuspended') > lastOf('jobResumed');
}

function planWithOptions(prepared: PreparedJob, text: JobText, options: ServeOptions): PreparedJob['plan'] {
  const { job, plan } = prepared;
  const { pause, finish, allowEngineChange, useAllTrainers } = options;
  const { spec } = parseJobFile(text.jobText, text.fileName, text.set).job;
  const lowerRates = (rateFactor: number) =>
    lowerRateSettings(spec, job, rateFactor).map((setting) => setting && settingAdvice(setting, text.set));
  return {
    ...plan,
    ...runEstimates(prepared, options),
    ...(options.cacheWarning && { warnings: [...(plan.warnings ?? []), options.cacheWarning] }),
    ...(useAllTrainers && { usesAllTrainers: true }),
    ...(pause && { pause }),
    lowerRates: lowerRates(1),
    ...(job.stages.some(({ mayRestart }) => mayRestart) && { restartedLowerRates: restartRateFactors.map(lowerRates) }),
    ...(finish && options.history && finishPlan(options.history, plan)),
    ...(finish && { isToFinish: true }),
    ...(allowEngineChange && { allowsEngineChange: true }),
  };
}

/** Claims the output folder. A run that is resumed or taken over keeps everything there, its uid too. */
async function claim(options: ServeOptions, { job, jobDigest, plan }: PreparedJob) {
  const { out, resume, takeOver, launched, overwrite, newUid } = options;
  if (resume || takeOver) {
    // Without a launcher (on Kubernetes), compare-and-set on the job's JetStream key decides which coordinator owns it.
    const { uid, name, state } = takeOver && !launched ? await requireJobMarker(out) : await reclaimOutput(out);
    return { uid, name, jobDigest, isFinished: state === 'Succeeded' };
  }
  const claimed = { uid: newUid(), name: job.name, jobDigest };
  // The marker keeps an earlier job's uid until its state is in the broker, so that a restart continues that job again.
  if (!plan.earlierJob?.isResumed) await claimOutput(out, { ...claimed, overwrite });
  return { ...claimed, isFinished: false };
}

/**
 * Shutdown functions for a job that is still being prepared. After either is called, `requested` rejects and `check`
 * throws, both with Cancelled.
 */
function cancelledEarly(): ShutdownHandle & { readonly requested: Promise<never>; check(): void } {
  const abortController = new AbortController();
  const { signal } = abortController;
  const requested = new Promise<never>((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason));
  });
  requested.catch(() => undefined);
  const cancel = (reason: string): void => {
    abortController.abort(new ThawError('Cancelled', `cancelled before training started: ${reason}`));
  };
  return { requested, cancel, stop: cancel, check: () => signal.throwIfAborted() };
}
