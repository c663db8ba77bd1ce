// Finds the leading stages that a sweep's trials share, and orders the trials so that each is trained only once.

import type { SweepShape, TrialNeeds } from './cost.ts';
import type { ParsedSweep, TrialJob } from './parse-sweep.ts';
import type { Parameter, Settings } from './schema.ts';
import { valueAt } from './search-space.ts';
import { trialCount } from './suggest.ts';
import { type SweepTimes, sweepTimes, type TrialTimes } from './sweep-times.ts';

/** The properties of a trial's job that are compared with other trials. */
export interface JobStages {
  /** For each stage, a key of its own and all earlier stages' settings. Trials with equal keys share the stage. */
  readonly facts: readonly string[];
  /** Maximum number of epochs of each stage. */
  readonly epochs: readonly number[];
  /** The validation metric that selects the job's best epoch. */
  readonly metric: string;
  readonly needs?: TrialNeeds;
  /** Absent if the trainers' speed is unknown. */
  readonly times?: TrialTimes;
}

/** Finds a sweep's shared stages, trial order and resource needs by varying one parameter at a time. */
export async function sweepShape(
  parsed: ParsedSweep,
  stagesOf: (job: TrialJob) => Promise<JobStages>,
): Promise<SweepShape> {
  const { parameters, metric } = parsed.sweep.spec;
  const fields = Object.entries(parameters);
  const at = (position: number): Settings =>
    Object.fromEntries(fields.map(([field, parameter]) => [field, valueAt(parameter, position)]));
  const stagesWith = (settings: Settings): Promise<JobStages> =>
    stagesOf(parsed.trialJob(parsed.sweep.metadata.name, settings));
  const first = await stagesWith(at(0));
  const changed: Changed[] = [];
  for (const [field, parameter] of fields) {
    const stages = await stagesWith({ ...at(0), [field]: valueAt(parameter, 1 - Number.EPSILON) });
    const firstDifferentStage = first.facts.findIndex((facts, stage) => facts !== stages.facts[stage]);
    changed.push({
      field,
      parameter,
      stages,
      common: firstDifferentStage < 0 ? first.facts.length : firstDifferentStage,
    });
  }
  const sharedStages = sharedStageCount(changed);
  const maxEpochs = (from: number, to?: number): number =>
    Math.max(...[first, ...changed.map(({ stages }) => stages)].map((job) => epochsIn(job, from, to)));
  return {
    sharedStages,
    sharedEpochs: maxEpochs(0, sharedStages),
    epochs: maxEpochs(sharedStages),
    order: changed.toSorted((a, b) => a.common - b.common).map(({ field }) => field),
    early: changed.filter(({ common }) => common < sharedStages).map(({ field }) => field),
    metric: metric ?? first.metric,
    ...maxNeeds([first, ...changed.map(({ stages }) => stages)]),
    ...timesOf(first, changed, { sharedStages, trials: trialCount(parsed.sweep.spec) }),
  };
}

function epochsIn({ epochs }: JobStages, from: number, to?: number): number {
  return epochs.slice(from, to).reduce((sum, one) => sum + one, 0);
}

function timesOf(
  first: JobStages,
  changed: readonly Changed[],
  { sharedStages, trials }: { readonly sharedStages: number; readonly trials: number },
): { readonly times?: SweepTimes } {
  const { times } = first;
  if (!times) return {};
  const others = changed.flatMap(({ parameter, stages }) =>
    stages.times ? [{ parameter, times: stages.times, epochs: epochsIn(stages, sharedStages) }] : [],
  );
  const epochs = epochsIn(first, sharedStages);
  return { times: sweepTimes({ first: { times, epochs }, changed: others, sharedStages, trials }) };
}

function maxNeeds(jobs: readonly JobStages[]): Pick<SweepShape, 'needs'> {
  const all = jobs.flatMap(({ needs }) => needs ?? []);
  if (all.length === 0) return {};
  const most = (of: (needs: TrialNeeds) => number): number => Math.max(...all.map(of));
  const [trainers, processors, memoryBytes] = [
    most((one) => one.trainers),
    most((one) => one.processors),
    most((one) => one.memoryBytes),
  ];
  return { needs: { trainers, processors, memoryBytes } };
}

/** The effect of changing one parameter on a trial's stages. */
interface Changed {
  readonly field: string;
  readonly parameter: Parameter;
  /** The job with another value of this parameter alone. */
  readonly stages: JobStages;
  /** Number of first stages that the parameter leaves as they are. */
  readonly common: number;
}

/**
 * Number of shared leading stages: those that at least one parameter does not affect, and that only list-valued
 * parameters do affect. The last stage is never shared.
 */
function sharedStageCount(changed: readonly Changed[]): number {
  const last = Math.min(...changed.map(({ stages }) => stages.facts.length)) - 1;
  const rangeChanges = changed.filter(({ parameter }) => !parameter.values).map(({ common }) => common);
  return Math.max(0, Math.min(last, Math.max(...changed.map(({ common }) => common)), ...rangeChanges));
}
