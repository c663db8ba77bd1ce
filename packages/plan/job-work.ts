// The model of a job's work: the determinism check, each stage's extraction pass, steps and validations, the test and the
// export. A device profile turns it into one trainer's times, which a running job scales by its observed speed. Pure.

import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { isCachedEarlier, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import type { EstimatedTimes, JobPlan } from '@thaw/job/job-plan.ts';
import { fitsOnValidation, totalTestViews } from '@thaw/job/total-test-views.ts';
import { jobCosts } from '@thaw/schedule/cost-constants.ts';
import { stageSamples } from '@thaw/schedule/resolved-stage.ts';
import type { DeviceProfile } from './device-profile.ts';
import { mixesInput } from './mixing.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { cachedSamples, viewsUsed } from './trainer-needs.ts';

interface PlannedJob extends Pick<PreparedJob, 'job' | 'graph' | 'stages'> {
  readonly plan: Pick<JobPlan, 'samples' | 'windows'>;
}

/** A row is the input of the frozen layers: a sample, a view of it, or one of its windows. */
export interface JobWork {
  readonly stages: readonly StageWork[];
  /** The rows of the test. With test views, they include those of a calibration. */
  readonly testRows: number;
  /** The samples or views that are evaluated after the last stage, for a calibration and for the test. */
  readonly finalSamples: number;
  readonly weightBytes: number;
}

export interface StageWork {
  readonly trainRows: number;
  readonly validationRows: number;
  readonly validationSamples: number;
  /** The number of cached views of each training row. */
  readonly views: number;
  /** Whether an earlier stage has cached the output of this stage's frozen layers. */
  readonly isCachedEarlier: boolean;
}

export function jobWork({ job, graph, stages, plan: { samples, windows } }: PlannedJob): JobWork {
  const cuts = widestCuts(graph, job.stages);
  const testViews = totalTestViews(job, samples);
  return {
    stages: stages.map(({ stage, plan }, index) => {
      const { train, validation } = stageSamples(windows ?? samples, stage);
      const views = viewsUsed({ job }, plan);
      return {
        trainRows: train,
        validationRows: validation,
        validationSamples: stageSamples(samples, stage).validation,
        views,
        isCachedEarlier: isCachedEarlier(cuts, index),
      };
    }),
    testRows: testViews || (windows ?? samples).test,
    finalSamples: testViews || samples.test + (fitsOnValidation(job, samples.validation) ? samples.validation : 0),
    weightBytes: Float32Array.BYTES_PER_ELEMENT * parametersOf(graph.layers),
  };
}

/** Number of batches that the determinism check computes, to verify that features do not depend on batch position. */
const probedBlocks = 3;

type JobTimes = Required<Omit<EstimatedTimes, 'inputSeconds' | 'shardOverheadSeconds' | 'stages'>> & {
  readonly stages: readonly Required<EstimatedTimes['stages'][number]>[];
};

/** The time of each part of the job on one trainer, without decoding, transfers and the exchange. */
export function jobTimes(planned: PlannedJob, profile: DeviceProfile, work = jobWork(planned)): JobTimes {
  const { job, graph, stages, plan } = planned;
  const speeds = stages.map(profile);
  const tested = speeds[stages.findLastIndex(({ stage }) => !stage.isFallback)];
  const cachedTestSeconds = tested?.evaluationSeconds(work.finalSamples) ?? 0;
  return {
    cachedTestSeconds,
    rowSeconds: speeds[0]?.frozenSeconds ?? 0,
    exportSeconds: work.weightBytes * jobCosts.exportSecondsPerWeightByte,
    testSeconds: work.testRows * (tested?.frozenSeconds ?? 0) + cachedTestSeconds,
    probeSeconds: probedBlocks * blockSizeOf(graph) * Math.max(...speeds.map(({ frozenSeconds }) => frozenSeconds)),
    stages: speeds.map(({ frozenSeconds, shardSeconds, evaluationSeconds }, index) => {
      const { stage } = stages[index] as PreparedStage;
      const { views, validationSamples, isCachedEarlier: isCached } = work.stages[index] as StageWork;
      const extractedRows = isCached ? 0 : cachedSamples(planned, views, stage) * (plan.windows?.ofSample ?? 1);
      // Fresh views, and inputs mixed with other samples, have no cacheable features.
      const uncachedRows = mixesInput(job) || stage.views === 'fresh' ? stage.microBatch : 0;
      return {
        passSeconds: extractedRows * frozenSeconds,
        shardSeconds: shardSeconds + uncachedRows * frozenSeconds,
        validationSeconds: evaluationSeconds(validationSamples),
      };
    }),
  };
}
