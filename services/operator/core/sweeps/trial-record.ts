// A trial's record in the sweep status, updated from its job. Records are compact because a sweep can have 1,000 trials
// and an object is limited to 1.5 MB: hyperparameters are stored as positions in their ranges (`places`), and strings
// are truncated.

import { conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { TrialStatus } from '@thaw/cluster/fine-tune-sweep.ts';
import type { PausePoint } from '@thaw/job/job-plan.ts';
import { metricsOfSplit } from '@thaw/results/metric-text.ts';
import { afterRun, nextPause, type SweepPlan, validateTrial } from '@thaw/sweep/advance.ts';
import type { Trial } from '@thaw/sweep/compare-trials.ts';
import type { Parameter } from '@thaw/sweep/schema.ts';
import { valueAt } from '@thaw/sweep/search-space.ts';
import { settingsText } from '@thaw/sweep/settings-text.ts';
import { type Suggestion, suggest } from '@thaw/sweep/suggest.ts';

const settingsCharactersMax = 160;
const failureCharactersMax = 300;

export function trialOf(plan: SweepPlan, { settings: _text, places, ...trial }: TrialStatus): Trial {
  return { ...trial, ...valuesOf(plan, trial.number, places), seconds: 0 };
}

/** Recovers a trial's hyperparameters from their positions in the search ranges, or else from the trial's number. */
function valuesOf({ parsed, shape }: SweepPlan, number: number, places: TrialStatus['places']): Suggestion {
  const { spec } = parsed.sweep;
  if (!places) return suggest(spec, { number: number - 1, order: shape.order, seen: [] }, []);
  const byField = Object.fromEntries(fieldsOf(spec.parameters).map((field, i) => [field, places[i] ?? 0]));
  const settings = Object.entries(spec.parameters).map(([field, parameter]) => {
    return [field, valueAt(parameter, byField[field] ?? 0)] as const;
  });
  return { settings: Object.fromEntries(settings), places: byField };
}

function fieldsOf(parameters: Readonly<Record<string, Parameter>>): readonly string[] {
  return Object.keys(parameters).toSorted();
}

export function recordOf({ number, state, settings, places, standings, failure, test }: Trial): TrialStatus {
  const byField = Object.keys(places).toSorted();
  return {
    number,
    state,
    settings: shortened(settingsText(settings)),
    ...(byField.length > 0 && { places: byField.map((field) => places[field] as number) }),
    standings,
    ...(failure !== undefined && { failure: shortened(failure, failureCharactersMax) }),
    ...(test && { test }),
  };
}

export function shortened(text: string, charactersMax = settingsCharactersMax): string {
  return text.length > charactersMax ? `${text.slice(0, charactersMax - 1)}…` : text;
}

/** Serializes a pause point for the job's annotation. */
export function pauseText({ shape }: SweepPlan, { stage, epochs }: PausePoint): string {
  return JSON.stringify({ stage, epochs, comparedBy: shape.metric });
}

/** Updates a trial from its job. A paused job counts only once its pods are gone, so that it can resume immediately. */
export function updateFromJob(plan: SweepPlan, trial: Trial, job: FineTuneJob | undefined): Trial {
  if (trial.state !== 'running') return trial;
  // The job is about to be created. Validate again, because an older operator may have recorded the trial.
  if (!job) return validateTrial(plan.parsed, trial);
  const failed = conditionOf(job, 'Failed');
  if (failed?.status === 'True') return afterRun(trial, { failure: `[${failed.reason}] ${failed.message}` });
  if (conditionOf(job, 'Complete')?.status === 'True') {
    if (plan.rules.testAll) return afterRun(trial, testedJobMetrics(plan, job));
    return afterRun(trial, { failure: 'the trial finished instead of pausing for comparison' });
  }
  const { paused } = job.status ?? {};
  const isSuspended = conditionOf(job, 'Suspended')?.status === 'True';
  if (!isSuspended || paused?.at !== pauseText(plan, nextPause(plan, trial))) return trial;
  const { epochs = 0, value, loss, isTrained } = paused;
  const hasScore = value !== undefined && loss !== undefined;
  return afterRun(trial, { standing: hasScore ? { epochs, value, loss } : null, isTrained });
}

/** Reads a tested job's last validation metrics, which rank the trials, and its test metrics. */
function testedJobMetrics(
  { shape: { metric, epochs } }: SweepPlan,
  { status }: FineTuneJob,
): Parameters<typeof afterRun>[1] {
  const numbersIn = (texts: Readonly<Record<string, string>> = {}): Record<string, number> =>
    Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, Number(text)]));
  const validation = metricsOfSplit(numbersIn(status?.progress?.metrics), 'validation');
  const test = metricsOfSplit(numbersIn(status?.result?.metrics), 'test');
  const standing = validation && { epochs, value: validation[metric] ?? validation.loss, loss: validation.loss };
  return { standing, isTrained: true, ...(test && { test }) };
}
