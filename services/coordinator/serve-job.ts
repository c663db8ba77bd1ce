// Takes one job from its file to its result: prepares it, claims the output folder, runs it, and marks how it ended.
// For a resumed run the job file is the one in the output folder; another may be given, but must describe the same job.

import { invariant, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PausePoint } from '@thaw/common/job/job-plan.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { type PrepareOptions, prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { JobState } from './core/state/state.ts';
import { type JobText, readGivenJob, requireSameJob, writeGivenJob } from './output/given-job.ts';
import { jobFolder, orMoved } from './output/job-folder.ts';
import { openToken } from './output/job-token.ts';
import { claimOutput, reclaimOutput, removeStates, runningMark, writeMark } from './output/output-folder.ts';
import { prepareAgain } from './prepare-again.ts';
import { concludeRun } from './repeat/conclude-run.ts';
import { withServed } from './repeat/served-model.ts';
import { type NatsUrls, type RunOptions, runJob, type WaysToEnd } from './run-job.ts';

export interface ServeOptions
  extends Omit<PrepareOptions, keyof JobText>,
    Omit<RunOptions, 'started' | 'taken' | 'log' | 'natsUrls' | 'uid' | 'replaced'> {
  /** The job file; null takes that of the resumed run. */
  readonly given: JobText | null;
  /** Makes the uid of a run that begins. */
  readonly newUid: () => string;
  /** Opens the log, once the output folder belongs to the job: nothing may be written there before. */
  readonly openLog: () => Logger;
  /** Returns the broker's addresses, once the output folder belongs to the job. */
  readonly openNats: () => Promise<NatsUrls>;
  /** Set in a process that is restarted whenever it ends: resolves when it may exit after the job's end. */
  readonly dismissed?: Promise<void>;
  /** True when the user allows everything in the output folder to be removed. */
  readonly overwrite: boolean;
  /** Where the run stops by itself; absent for one that goes on to its end. */
  readonly pause?: PausePoint | undefined;
  /** True for a run that trains no more, but tests and exports the best epoch of the one that it takes up. */
  readonly finish?: boolean | undefined;
  /** Gets the functions that end the job at once, because a job may be cancelled while it is prepared. */
  readonly onEndable: (ways: WaysToEnd) => void;
}

/** Resolves with the job's last state. Throws what keeps the job from being started, Cancelled, and TermSuperseded. */
export async function serveJob(options: ServeOptions): Promise<JobState> {
  const { out, resume, takeOver } = options;
  const early = cancelledEarly();
  let ways: WaysToEnd = early;
  options.onEndable({ stop: (reason) => ways.stop(reason), cancel: (reason) => ways.cancel(reason) });
  const before = resume || takeOver ? await readGivenJob(out) : null;
  const text = options.given ?? (before && { ...before, baseDir: jobFolder(before, out) });
  invariant(text !== null, 'a run that is begun has a job file');
  const given = { ...options, ...text };
  const preparing = before ? prepareAgain(given, before) : prepareJob(given);
  const beside = preparing.then((alone) => withServed(alone, out));
  const prepared = await Promise.race([beside, early.asked]).catch((thrown: unknown) => {
    throw before && !options.given ? orMoved(thrown, out) : thrown;
  });
  if (before) requireSameJob(before, prepared);
  const { pause, finish } = options;
  const plan = { ...prepared.plan, ...(pause && { pause }), ...(finish && { isToFinish: true as const }) };
  const { uid, ...claimed } = await claim(options, prepared);
  if (!before) await writeGivenJob(out, text, prepared);
  const token = await openToken(out, options.token);
  const log = options.openLog();
  let isOurs = !takeOver;
  const mark = async (pid: number | null, state: string): Promise<void> => {
    await writeMark(out, { uid, ...claimed, pid, state });
    if (pid === null) await concludeRun(out, { job: prepared.job, hasSucceeded: state === 'Succeeded', log });
    // Until the folder says that the run has succeeded, it may be taken up.
    if (state !== 'Succeeded') return;
    await removeStates(out).catch((err: unknown) =>
      log.warn({ err }, 'the states of the finished run are still there'),
    );
  };
  const runOptions = {
    uid,
    token,
    log,
    started(ofRun: WaysToEnd): void {
      early.check();
      ways = ofRun;
    },
    async taken() {
      if (!isOurs) await mark(process.pid, 'Running');
      isOurs = true;
    },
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
    const natsUrls = await Promise.race([options.openNats(), early.asked]);
    const final = await Promise.race([
      runJob({ ...prepared, plan }, { ...options, ...runOptions, natsUrls }),
      early.asked,
    ]);
    state = final.phase;
    return final;
  } catch (thrown) {
    const { code } = toThawError(thrown);
    if (code === 'Cancelled') state = 'Cancelled';
    const isGoneOnWith = code === 'TermSuperseded' || (options.dismissed !== undefined && code === 'BrokerLost');
    if (isGoneOnWith) isOurs = false;
    throw thrown;
  } finally {
    const marked = isOurs ? mark(null, state) : Promise.resolve();
    await marked.catch((error: unknown) => log.error({ err: error }, 'the output folder could not be marked'));
  }
}

/** Claims the output folder. A run that is resumed or taken over keeps everything there, its uid too. */
async function claim(options: ServeOptions, { job, jobDigest }: PreparedJob) {
  const { out, resume, takeOver, launched, overwrite, newUid } = options;
  if (resume || takeOver) {
    // Between two coordinators that are not children of one launcher, the job's key decides.
    const { uid, name } = takeOver && !launched ? await runningMark(out) : await reclaimOutput(out);
    return { uid, name, jobDigest };
  }
  const claimed = { uid: newUid(), name: job.name, jobDigest };
  await claimOutput(out, { ...claimed, overwrite });
  return claimed;
}

/** Ways to end a job that is still being prepared: cancelling it ends the preparation. */
function cancelledEarly(): WaysToEnd & { readonly asked: Promise<never>; check(): void } {
  const asking = new AbortController();
  const { signal } = asking;
  const asked = new Promise<never>((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason));
  });
  asked.catch(() => undefined);
  const cancel = (reason: string): void => {
    asking.abort(new ThawError('Cancelled', `cancelled before training began: ${reason}`));
  };
  return { asked, cancel, stop: cancel, check: () => signal.throwIfAborted() };
}
