// Runs a sweep locally: starts the trials that the scheduler (advance.ts) requests, reports their results to it and
// tests the winner. Each trial is stored before it starts, so that a killed sweep can resume.

import path from 'node:path';
import { uncheckedFileSources } from '@thaw/cluster/job-sources.ts';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { PausePoint } from '@thaw/job/job-plan.ts';
import { mapSources } from '@thaw/job/short-form.ts';
import { folderWith } from '@thaw/plan/job-folder.ts';
import { leakOf, metricsIn } from '@thaw/results/metric-text.ts';
import {
  claimOutput,
  reclaimOutput,
  requireJobMarker,
  writeJobMarker,
} from '@thaw/results/output-folder/claim-folder.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { definedTest } from '@thaw/results/undefined-metrics.ts';
import { advance, afterRun, type SweepPlan, sweepPlan, wantedRuns, withTrial } from '@thaw/sweep/advance.ts';
import type { Trial } from '@thaw/sweep/compare-trials.ts';
import { jobsOfValues, parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { trialJobWithSharedFeatures } from '@thaw/sweep/shared-features.ts';
import { typedPath } from '@thaw/terminal/command/paths.ts';
import { watchSignals } from '@thaw/terminal/command/signals.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { ulid } from 'ulid';
import type { RunOptions } from '../commands/run-options.ts';
import { requireRunDestination } from '../destinations/run-destination.ts';
import type { Child } from '../processes/child.ts';
import { comparePage } from '../runs/compare-page.ts';
import { sweepComparison } from '../runs/sweep-comparison.ts';
import { evaluateFolds } from './evaluate-folds.ts';
import { prepareSweep } from './read-sweep.ts';
import { runTrial, type TrialOutcome } from './run-trial.ts';
import { nothingShared, type Shared, SharedStages } from './shared-stages.ts';
import {
  markBest,
  type ReadSweep,
  readSweepRecord,
  type SweepRecord,
  writeSweepRecord,
  writeTrialJob,
} from './sweep-folder.ts';
import type { SweepEnding, SweepView } from './sweep-view.ts';
import { trialConcurrency } from './trial-concurrency.ts';

export interface SweepOptions
  extends Pick<RunOptions, 'trainers' | 'fresh' | 'overwrite' | 'allowEngineChange' | 'certs'> {
  readonly out: string;
}

/** Runs a sweep, or resumes a stopped one if `given` is null. */
export async function runSweep(
  world: World,
  given: ReadSweep | null,
  { options, view }: { readonly options: SweepOptions; readonly view: SweepView },
): Promise<SweepEnding> {
  const record = given ? await startSweep(world, given, options) : await resumeSweep(options.out);
  return new Sweep(world, record, options, view).run();
}

async function startSweep(world: World, given: ReadSweep, { out, overwrite }: SweepOptions): Promise<SweepRecord> {
  const parsed = parseSweep(given);
  const files = given.named ? [given.fileName, given.named.fileName] : [given.fileName];
  await requireRunDestination(world, out, { jobs: jobsOfValues(parsed), files, baseDirectory: given.baseDir });
  await refuseUnfinished(world, { out, overwrite });
  const shape = await prepareSweep(world, given, parsed);
  const jobDigest = digestOfJson({ text: given.text, named: given.named?.text ?? null, set: given.set });
  await claimOutput(out, { uid: ulid(), name: parsed.sweep.metadata.name, jobDigest, overwrite });
  const record = {
    version: 1 as const,
    ...given,
    shape,
    trials: [],
    seconds: 0,
    winner: null,
  };
  await writeSweepRecord(out, record);
  return record;
}

/** Throws OutputConflict if the folder contains a resumable sweep. */
async function refuseUnfinished(
  { command, cwd }: World,
  { out, overwrite }: Pick<SweepOptions, 'out' | 'overwrite'>,
): Promise<void> {
  const earlier = overwrite ? null : await readSweepRecord(out);
  if (!earlier || earlier.winner !== null || earlier.trials.length === 0) return;
  const folder = typedPath({ cwd }, out);
  const found = `${folder} contains a sweep that was stopped after ${plural(earlier.trials.length, 'trial')}`;
  throw new ThawError(
    'OutputConflict',
    `${found}; resume it with \`${command} run --resume ${folder}\`, or start over with --overwrite`,
  );
}

async function resumeSweep(out: string): Promise<SweepRecord> {
  await reclaimOutput(out);
  const record = await readSweepRecord(out);
  if (record) {
    const parsed = parseSweep(record);
    const { sweep } = parsed;
    const sources = jobsOfValues(parsed).flatMap(uncheckedFileSources);
    const locations = sources.map(({ location }) => location);
    const baseDir = folderWith(locations, { baseDir: record.baseDir, out });
    return { ...record, baseDir, trials: retryFailedTrials(record, sweep.spec.failuresMax) };
  }
  throw new ThawError('OutputConflict', `${out} contains no sweep to resume; start over with --overwrite`);
}

/**
 * Returns the trials of a resumed sweep. If too many failed, they are retried, because the cause may have been fixed.
 */
function retryFailedTrials({ trials }: SweepRecord, failuresMax: number): readonly Trial[] {
  if (trials.filter(({ state }) => state === 'failed').length <= failuresMax) return trials;
  return trials.map((trial) => {
    const { failure: _failure, ...rest } = trial;
    return trial.state === 'failed' ? { ...rest, state: 'running' } : trial;
  });
}

/** Makes the job's file sources absolute, so that the trial's job file works from any folder. */
function withAbsolutePaths(job: object, baseDir: string): object {
  const absolute = (source: string): string =>
    source.startsWith('file:') ? `file:${path.resolve(baseDir, source.slice('file:'.length))}` : source;
  return mapSources(job, absolute) as object;
}

class Sweep {
  readonly #world: World;
  readonly #options: SweepOptions;
  readonly #view: SweepView;
  readonly #plan: SweepPlan;
  readonly #atOnce: number;
  /** The processes of each running trial. A trial stops its own when it ends. */
  readonly #children = new Set<Child[]>();
  readonly #stopping;
  readonly #shared: SharedStages;
  readonly #begunAt = systemClock.monotonic();
  /** With --fresh, trials reuse only stages trained since the sweep started. */
  readonly #stagesSince: number;
  /** Seconds that the sweep had run before it was resumed. */
  readonly #before: number;
  #record: SweepRecord;

  constructor(world: World, record: SweepRecord, options: SweepOptions, view: SweepView) {
    this.#world = world;
    this.#options = options;
    this.#view = view;
    this.#stagesSince = options.fresh ? systemClock.wall() : (record.stagesSince ?? 0);
    this.#record = { ...record, ...(this.#stagesSince > 0 && { stagesSince: this.#stagesSince }) };
    this.#before = record.seconds;
    this.#shared = new SharedStages(record.shape);
    this.#plan = sweepPlan(parseSweep(record), record.shape);
    this.#atOnce = this.#plan.parsed.sweep.spec.atOnce ?? trialConcurrency(record.shape, options.trainers);
    this.#stopping = watchSignals(world.env, () => {
      for (const child of [...this.#children].flat()) void child.stop(0);
    });
  }

  async run(): Promise<SweepEnding> {
    const { rules, shape } = this.#plan;
    this.#view.begin({ name: this.#name, atOnce: this.#atOnce, rules, shape, trials: this.#record.trials });
    let ending: SweepEnding = {
      kind: 'failed',
      code: 'Internal',
      message: 'the sweep did not finish',
      isBegun: true,
    };
    try {
      ending = await this.#tryAll();
      return ending;
    } finally {
      this.#stopping.release();
      await this.#mark(ending.kind === 'succeeded' ? 'Succeeded' : ending.kind === 'stopped' ? 'Cancelled' : 'Failed');
    }
  }

  get #name(): string {
    return this.#plan.parsed.sweep.metadata.name;
  }

  /** After each run, asks the scheduler for the next step and stores the state before starting new runs. */
  async #tryAll(): Promise<SweepEnding> {
    const running = new Map<number, Promise<Trial>>();
    let ended: readonly Trial[] = [];
    for (;;) {
      const known = ended.reduce(withTrial, this.#record.trials);
      const state = advance(this.#plan, known, { atOnce: this.#atOnce, seconds: this.#seconds() });
      await this.#store({ trials: state.trials });
      for (const trial of [...ended, ...state.trials.slice(known.length)]) {
        if (trial.state !== 'running') this.#view.ended(trial);
      }
      const isOver = this.#stopping.isRequested || state.failure !== null;
      for (const { trial, pause } of isOver ? [] : wantedRuns(this.#plan, state)) {
        if (state.winner !== null) return this.#finish(trial);
        if (!running.has(trial.number)) running.set(trial.number, this.#train(trial, pause));
      }
      if (running.size === 0) {
        const message = this.#stopping.isRequested ? null : state.failure;
        return message === null ? { kind: 'stopped' } : { kind: 'failed', code: 'SweepFailed', message, isBegun: true };
      }
      const next = await Promise.race(running.values());
      running.delete(next.number);
      ended = [next];
    }
  }

  #seconds(): number {
    return this.#before + (systemClock.monotonic() - this.#begunAt) / 1000;
  }

  /**
   * Trains a trial to its next rung, or to the end if all trials are tested. Returns the updated trial, which stays
   * "running" if the user interrupts.
   */
  async #train(trial: Trial, pause: PausePoint | null): Promise<Trial> {
    const shared = await Promise.race([this.#shared.enter(trial), this.#stopping.requested.then(() => nothingShared)]);
    const began = systemClock.monotonic();
    await this.#writeTrialJob(trial);
    const { ending, ...progress } = await this.#runTrial(trial, pause, shared).finally(() =>
      shared.reached(Number.POSITIVE_INFINITY),
    );
    const timed = { ...trial, seconds: trial.seconds + (systemClock.monotonic() - began) / 1000 };
    if (this.#stopping.isRequested) return timed;
    if (ending.kind === 'failed') return afterRun(timed, { failure: `[${ending.code}] ${ending.message}` });
    return afterRun(
      timed,
      ending.kind === 'succeeded'
        ? { ...progress, test: { ...metricsIn(definedTest(ending.report.test)), ...leakOf(ending.report.test) } }
        : progress,
    );
  }

  /** Writes a trial's job file, also on resume, because the data may have moved with the sweep. */
  #writeTrialJob(trial: Trial): Promise<void> {
    const comment = `Trial ${trial.number} of the sweep ${this.#name}: ${JSON.stringify(trial.settings)}`;
    const job = trialJobWithSharedFeatures(this.#plan.parsed, trial);
    return this.#writeJob(sweepFiles(this.#options.out).trialJob(trial.number), comment, job);
  }

  /** Whether at most one trial is running. All eligible trials have started, so no other starts before it ends. */
  #isOneLeft(): boolean {
    return this.#record.trials.filter(({ state }) => state === 'running').length <= 1;
  }

  #runTrial(trial: Trial, pause: PausePoint | null, shared: Shared = nothingShared): Promise<TrialOutcome> {
    const { trial: folderOf, trialJob } = sweepFiles(this.#options.out);
    const view = this.#view.of(trial);
    const children: Child[] = [];
    this.#children.add(children);
    return runTrial({
      world: this.#world,
      jobFile: trialJob(trial.number),
      out: folderOf(trial.number),
      shape: this.#record.shape,
      options: this.#options,
      stagesSince: this.#stagesSince,
      pause,
      isAlone: (stage) => stage < shared.stagesLed || this.#isOneLeft(),
      view: {
        ...view,
        update: (update) => {
          shared.reached(update.status?.progress?.stage ?? 0);
          view.update(update);
        },
      },
      stopping: this.#stopping,
      children,
    }).finally(() => this.#children.delete(children));
  }

  async #finish(trial: Trial): Promise<SweepEnding> {
    const { out } = this.#options;
    this.#view.finishing(trial);
    await this.#writeTrialJob(trial);
    const { ending } = await this.#runTrial(trial, null);
    if (ending.kind === 'cancelled') return { kind: 'stopped' };
    if (ending.kind !== 'succeeded') {
      const failure = ending.kind === 'failed' ? ending : { code: 'Internal', message: ending.kind };
      return {
        kind: 'failed',
        code: failure.code,
        message: `trial ${trial.number}, the best one: ${failure.message}`,
        isBegun: true,
      };
    }
    const comment = `The best trial of ${this.#record.fileName}: ${JSON.stringify(trial.settings)}`;
    const { given } = this.#plan.parsed.trialJob(`${this.#name}-best`, trial.settings);
    await this.#writeJob(sweepFiles(out).bestJob, comment, given);
    await markBest(out, trial.number);
    const together = await evaluateFolds(out, this.#record);
    await this.#store({ winner: trial.number, ...(together && { together }) });
    const page = comparePage(await sweepComparison(out, this.#record, out));
    await writeFileAtomic(sweepFiles(out).page, page, "writing the sweep's report");
    return { kind: 'succeeded', trial, report: ending.report, record: this.#record };
  }

  #writeJob(file: string, comment: string, job: object): Promise<void> {
    return writeTrialJob(file, comment, withAbsolutePaths(job, this.#record.baseDir));
  }

  async #store(changes: Partial<SweepRecord>): Promise<void> {
    this.#record = { ...this.#record, ...changes, seconds: this.#seconds() };
    await writeSweepRecord(this.#options.out, this.#record);
  }

  /** Records the sweep's outcome in the output folder's marker file, which other commands read. */
  async #mark(state: string): Promise<void> {
    const { out } = this.#options;
    const { uid, name, jobDigest } = await requireJobMarker(out);
    await writeJobMarker(out, { uid, name, jobDigest, pid: null, state });
  }
}
