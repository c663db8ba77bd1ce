// Runs one trial to its next rung or to the end. A trial is an ordinary run with its own output folder, from which it
// resumes when promoted.

import { existsSync } from 'node:fs';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PausePoint } from '@thaw/job/job-plan.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { readSavedJob } from '@thaw/results/output-folder/saved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readRunSummary } from '@thaw/results/run-files.ts';
import type { RunSummary } from '@thaw/results/run-summary.ts';
import type { SweepShape } from '@thaw/sweep/cost.ts';
import { progressOf, type TrialProgress } from '@thaw/sweep/trial-progress.ts';
import { readJobText } from '@thaw/terminal/command/options.ts';
import { hasExplicitReplicas } from '../commands/job-to-run.ts';
import { refused, successOf } from '../commands/run-ending.ts';
import { defaultListenAddress, type Run, type RunOptions } from '../commands/run-options.ts';
import { train } from '../commands/train-run.ts';
import type { Child } from '../processes/child.ts';
import type { RunEnding, RunView } from '../view/run-view.ts';

export interface TrialRun extends Pick<Run, 'world' | 'stopping'> {
  readonly jobFile: string;
  readonly out: string;
  readonly shape: SweepShape;
  readonly options: Pick<RunOptions, 'trainers' | 'allowEngineChange' | 'certs'>;
  /** Stages that were trained before this time are trained again, in milliseconds since 1970. */
  readonly stagesSince: number;
  /** Where the trial stops; null for the best one, which is tested and exported. */
  readonly pause: PausePoint | null;
  /** Whether no other trial trains during a stage, so that this one may use more than one trainer. */
  readonly isAlone: (stage: number) => boolean;
  readonly view: Pick<RunView, 'update' | 'warn' | 'stopping'>;
  /** Collects the started processes, so that they can be stopped on interrupt. */
  readonly children: Child[];
}

export interface TrialOutcome extends TrialProgress {
  readonly ending: RunEnding;
}

export async function runTrial(trial: TrialRun): Promise<TrialOutcome> {
  const { out, shape } = trial;
  const ending = await startOrResume(trial).catch((thrown: unknown) => refused(toThawError(thrown), ''));
  return { ending, ...trialProgress(await readRunSummary(resultFiles(out).events), shape) };
}

async function startOrResume({
  world,
  jobFile,
  out,
  options,
  stagesSince,
  pause,
  isAlone,
  view,
  stopping,
  children,
}: TrialRun): Promise<RunEnding> {
  const hasStarted = existsSync(resultFiles(out).givenJob);
  // The sweep may have been killed after the trial finished but before that was recorded.
  const finished = await successOf(world, out).catch(() => null);
  if (finished) return finished;
  const jobText = await readJobText(jobFile);
  const parsed = parseJobFile(jobText, jobFile);
  const { trainers: jobTrainers } = parsed.job.spec;
  const isTrainerCountUnset = options.trainers === undefined && !hasExplicitReplicas(parsed);
  let isOver = false;
  const run: Run = {
    world,
    // The job file differs from the trial's original one if the data has moved.
    jobFile: hasStarted && (await readSavedJob(out)).jobText === jobText ? null : jobFile,
    out,
    options: {
      ...noOptions,
      ...(options.trainers !== undefined && { trainers: options.trainers }),
      ...(options.certs !== undefined && { certs: options.certs }),
      overwrite: !hasStarted,
      ...(hasStarted && { resume: out, allowEngineChange: options.allowEngineChange }),
    },
    trainers: options.trainers ?? jobTrainers.replicas,
    isAutoscaled: (stage) => jobTrainers.autoscale !== undefined || (isTrainerCountUnset && isAlone(stage)),
    ofJob: jobTrainers,
    view: {
      starting: () => undefined,
      page: () => undefined,
      end: () => undefined,
      update: (update) => view.update(update),
      // Signals also reach the sweep's finished runs.
      stopping: (how) => (isOver ? undefined : view.stopping(how)),
      warn: (message) => view.warn(message),
    },
    ...(pause && { pause }),
    stagesSince,
    stopping,
    children,
  };
  if (stopping.isRequested) throw new ThawError('Cancelled', 'interrupted before the trial started');
  return train(run).finally(() => {
    isOver = true;
  });
}

const noOptions: RunOptions = {
  kube: false,
  set: [],
  overwrite: false,
  fresh: false,
  json: false,
  listen: defaultListenAddress,
  insecurePlaintext: false,
  detach: false,
};

/** Derives the progress and validation metric of a paused or finished trial from its run's summary. */
export function trialProgress(run: RunSummary, { sharedStages, metric }: SweepShape): TrialProgress {
  const judged = [...run.validated.values()].filter(({ stage }) => stage >= sharedStages);
  const isTrained = run.endedStages.size >= Math.max(run.stagesTotal, run.furthestStage + 1);
  return progressOf({ judged, epochs: judged.length, isTrained, metric });
}
