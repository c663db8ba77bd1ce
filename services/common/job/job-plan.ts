// What the core has to know about the job, worked out once before it begins and never changed: how many shards there
// are, how long each stage may be, what its rules are. It holds no path, no tensor and no pixel.

import type { ClassSizes } from '../data/class-counts.ts';
import type { PerSet, SplitName } from '../data/manifest.ts';
import type { Pace } from '../modalities/modality.ts';
import type { OutputScale } from '../objectives/objective.ts';
import type { TaskName } from '../task-names.ts';
import type { AdvanceRule } from './resolved-job.ts';

export interface JobPlan {
  readonly name: string;
  readonly jobDigest: string;
  /** Digests of the blobs that a trainer fetches: the resolved job, the graph, the manifest, the weights. */
  readonly artifacts: PlanArtifacts;
  /** Digest of what can change a stage's result, apart from the stages, the samples and the artifacts. */
  readonly facts: string;
  /** Digest of the samples: which there are, what they hold, and which set each belongs to. */
  readonly dataDigest: string;
  /** Number of shards, called V elsewhere. */
  readonly shards: number;
  /** The job's task; absent in plans of 0.1.0, which were all for image classification. */
  readonly task?: TaskName;
  /**
   * Number of classes, or 1 output for a number. Names are in the manifest, because lists of any length do not fit into
   * the stored state.
   */
  readonly classes: number;
  /** Scale of the outputs of the network's last layer, where it has one. */
  readonly scale?: OutputScale;
  /** The unit in which a pace is shown; absent where samples themselves are counted. */
  readonly pace?: Pace;
  /** Trainers that the job begins with; how many it wants can be changed while it runs. */
  readonly replicas: number;
  /** Fewest trainers to train with; while there are fewer, training waits. */
  readonly trainersMin: number;
  readonly trainersMax: number;
  readonly stages: readonly StagePlan[];
  readonly samples: PerSet<number>;
  /** The windows of long videos; absent where the network sees samples as a whole. */
  readonly windows?: WindowCounts;
  /**
   * What the time left is reckoned from; absent on GPUs and other engines, whose pace is not known, and in older plans.
   */
  readonly usualTimes?: UsualTimes;
  /** Number of samples in each class, for the event log; absent in plans made before they were counted. */
  readonly classSizes?: ClassSizes;
  /** Number of parts that each evaluation is divided into. It belongs to the job, whoever computes them. */
  readonly parts: { readonly validation: number; readonly test: number; readonly retention?: number };
  /** Largest share of a set's samples that may be unreadable, from 0 to 1. */
  readonly maxBadSamples: number;
  /** Number of listed samples that are left out because their files are missing; absent when there are none. */
  readonly missingSamples?: number;
  readonly weights: 'best' | 'last';
  /** Seconds between two snapshots within an epoch. */
  readonly snapshotSeconds: number;
  /** Most bytes in one part of a state transfer. */
  readonly handOverBytes: number;
  /** Number of parts of a state transfer that follow each step; absent means one. */
  readonly handOverParts?: number;
  /**
   * What is fitted on the validation set once training is over: the temperature of the result's probabilities, or from
   * which one on each label counts. Absent in jobs that need neither.
   */
  readonly calibrate?: 'temperature' | 'thresholds';
  /** What the user must not overlook, one sentence each. */
  readonly warnings?: readonly string[];
  /** Rules for the previous task's accuracy; absent in jobs that do not measure it. */
  readonly retention?: RetentionPlan;
  /**
   * A language model's prompts: the beginnings of some texts of the test set, as tokens. The model continues them each
   * time it is tested, before training and after.
   */
  readonly prompts?: readonly (readonly number[])[];
  /** What the run is compared with; absent in jobs that do not repeat. */
  readonly repeat?: RepeatPlan;
  /** Where this run stops by itself, to be taken up later; absent for one that goes on to its end. */
  readonly pause?: PausePoint;
  /** Set in a run that trains no more: it tests and exports the best epoch that an earlier run has stored. */
  readonly isToFinish?: true;
}

/** How many windows the videos of each set have. Samples overlap, and a window that two of them share counts once. */
export interface WindowCounts extends Readonly<Record<SplitName, number>> {
  /** Windows of a sample. */
  readonly ofSample: number;
  /** How long a window lasts. */
  readonly seconds: number;
}

/** Seconds that parts of the job take one trainer of usual pace. */
export interface UsualTimes {
  readonly stages: readonly {
    /** The first pass over the data, through the layers that the stage leaves frozen. */
    readonly passSeconds: number;
    /** One shard's part of a step. */
    readonly shardSeconds: number;
  }[];
  readonly testSeconds: number;
  /** Trying the network before training; absent in plans of earlier versions. */
  readonly probeSeconds?: number;
}

export interface PausePoint {
  /** The first stage whose epochs count; the stages before it are trained whole. */
  readonly stage: number;
  /** Number of epochs after which the run stops. It also stops before the test. */
  readonly epochs: number;
  /**
   * The validation metric by which the run is compared with others while it is suspended there, as trials on a cluster
   * are; absent for a run that ends there.
   */
  readonly comparedBy?: string;
}

/** What a run of a job that repeats knows before it begins. */
export interface RepeatPlan {
  readonly serve: 'ifBetter' | 'always';
  /** The metric that the job is judged by. Where it is the loss, the main metric of the task decides first. */
  readonly metric: string;
  /** The run that was served when this one began; absent for the first one. */
  readonly served?: ServedRun;
}

export interface ServedRun {
  readonly run: string;
  /** Why its model cannot be tested in this run, in words; absent where it is. */
  readonly unlike?: string;
  /** From which probability on its labels count; absent for tasks without thresholds. */
  readonly thresholds?: readonly number[];
}

export interface RetentionPlan {
  /** Number of classes of the source model's own classifier. */
  readonly classes: number;
  /**
   * Largest allowed drop of the previous task's accuracy, 0 to 1; a stage that exceeds it ends. Null only measures it.
   */
  readonly maxDrop: number | null;
  /** What becomes of a stage that exceeds the drop: it keeps its best earlier epoch, or it is rolled back. */
  readonly onExceed: 'stop' | 'rollback';
}

export interface PlanArtifacts {
  readonly job: string;
  readonly graph: string;
  /** The source's network with its own classifier; absent in jobs that do not measure the previous task. */
  readonly oldGraph?: string;
  readonly manifest: string;
  readonly weights: readonly string[];
  /** The trained tensors of the served model, as a state; absent where there is none to test. */
  readonly served?: string;
  /** Folder that the manifest's relative paths start from. */
  readonly dataRoot: string;
  /** Folder where trainers share features; absent in jobs that name none. */
  readonly sharedFolder?: string;
}

export interface StagePlan {
  readonly name: string;
  /** Digest of what can change this stage's result and belongs to the stage alone. */
  readonly facts: string;
  /** Digest of what each of its epochs does; absent where that depends on their number. */
  readonly epochFacts?: string;
  readonly stepsPerEpoch: number;
  /** Upper bound on the stage's steps; its last epoch may be a short one. */
  readonly steps: number;
  readonly advanceOn: AdvanceRule | null;
  /** The validation metric that decides which epoch of the stage is best. */
  readonly metric: string;
  readonly optimizerState: 'keep' | 'reset';
  readonly onEnter: 'continue' | 'restoreBest';
  /** Set where the stage is undone if its best epoch is worse than that of the stage before. */
  readonly onWorse?: 'rollback';
  /** Number of blocks that the stage trains, from the top of the measured order; absent without `ranked(n)`. */
  readonly ranked?: number;
}

export function epochsOf({ steps, stepsPerEpoch }: StagePlan): number {
  return Math.ceil(steps / stepsPerEpoch);
}

/** Steps of one epoch of a stage; only the last one may be short. */
export function stepsInEpoch(stage: StagePlan, epochInStage: number): number {
  return Math.min(stage.stepsPerEpoch, stage.steps - epochInStage * stage.stepsPerEpoch);
}

/** Upper bound on the steps of the whole job. */
export function totalSteps({ stages }: Pick<JobPlan, 'stages'>): number {
  return stages.reduce((sum, { steps }) => sum + steps, 0);
}
