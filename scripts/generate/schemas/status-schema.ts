// The schema of a FineTuneJob's status, for `kubectl explain ftj.status`. The types ensure that no field is omitted.
// Bounds are generous and no field is required, so that the API server never rejects a status update.

import type {
  Condition,
  FineTuneJobStatus,
  GpuModelStatus,
  JobProgressStatus,
  PausedStatus,
  RepeatStatus,
  ServingStatus,
} from '@thaw/cluster/fine-tune-job.ts';
import { count, type FieldsOf, list, number, object, text, texts, time } from './status-fields.ts';
import type { StructuralSchema } from './structural-schema.ts';

const condition: FieldsOf<Condition> = {
  type: text(
    'Complete, Failed, Running, Suspended, Resizing, Degraded, SlowExchange, TrainersIdle, CacheTooSmall, Preprocessing or TrainersBlocked. Complete and Failed are terminal.',
  ),
  status: text('True, False or Unknown.'),
  reason: text('Machine-readable reason for the condition.'),
  message: text('Human-readable explanation of the condition.'),
  observedGeneration: count('The metadata.generation that the condition is based on.'),
  lastTransitionTime: time('Time of the last status change'),
};

export const conditionsSchema = list(
  'Current conditions. Wait for one with `kubectl wait --for=condition=Complete`.',
  object('One condition.', condition),
);

const trainers: FieldsOf<FineTuneJobStatus['trainers']> = {
  replicas: count('Number of trainer pods.'),
  ready: count('Number of active trainers.'),
  readyOfWanted: text('Active and desired trainers, such as 2/4.'),
  selector: text('Label selector for the trainer pods, for kubectl and autoscalers.'),
};

const gpuModel: FieldsOf<GpuModelStatus> = {
  nodeLabels: texts("The label of the first trainer's node that later trainer pods require."),
  flavorLabels: texts("The labels of the first trainer's ResourceFlavors that later Kueue admissions require."),
};

const progress: FieldsOf<JobProgressStatus> = {
  stage: text('Name of the current stage.'),
  epoch: count('Current epoch within the stage, starting at 1.'),
  step: count('Training steps completed across all stages.'),
  percent: count('Percentage of the job that is complete.'),
  now: text('Current activity, such as "copies 40%" or "features 15%".'),
  bottleneck: text('What limits the speed: bucket, decoding, feature cache, GPU, host CPU, CPU or exchange.'),
  loss: text('Latest training loss.'),
  metrics: texts('Latest metrics, by name.'),
  estimatedRemainingSeconds: count('Estimated remaining time, in seconds.'),
  estimatedRemaining: text('Remaining time in human-readable form, such as 1h20m.'),
  advice: text('Estimated effect of changing the number of trainers.'),
};

const paused: FieldsOf<PausedStatus> = {
  at: text('The pause point, from the thaw.dev/pause annotation.'),
  epochs: count('Epochs trained, counted from the first stage that trials do not share.'),
  value: number('Value of the validation metric used to compare trials.'),
  loss: number('Validation loss of the same epoch, used to break ties.'),
  isTrained: { type: 'boolean', description: 'Whether training is complete and only the test remains.' },
};

export const resultFields: FieldsOf<NonNullable<FineTuneJobStatus['result']>> = {
  weightsDigest: text('Digest of the trained weights. It is identical for any number of trainers.'),
  uri: text('PersistentVolumeClaim and folder of the trained model. Download it with `thaw results NAME`.'),
  metrics: texts('Test metrics, by name.'),
};

const serving: FieldsOf<ServingStatus> = {
  served: text('Name of the run whose model is served after this run.'),
  message: text("Explains whether this run's model is served, and why."),
};

const repeat: FieldsOf<RepeatStatus> = {
  lastRun: text('Name of the FineTuneJob of the latest run.'),
  isUnderWay: { type: 'boolean', description: 'Whether the latest run is still in progress.' },
  lastRunTime: time('Start time of the latest run'),
  lastEnd: text('Outcome of the most recently finished run.'),
  nextRunTime: time('Time of the next scheduled run'),
  served: text('Name of the run whose model is served.'),
  asked: text('The last value of the thaw.dev/run-now annotation that triggered a run.'),
};

const status: FieldsOf<FineTuneJobStatus> = {
  conditions: conditionsSchema,
  observedGeneration: count('The metadata.generation that the status is based on.'),
  state: text('One-word summary for display. Programs should read the conditions.'),
  reason: text('Why the job is not training, has too few trainers, or failed. Absent if the job is healthy.'),
  startTime: time('Time when the trainers started'),
  completionTime: time('Time when the job finished'),
  activeSeconds: count('Seconds that the job ran before it was last suspended.'),
  activeSince: time('Time when the job last started or resumed'),
  trainers: object('Trainer pods and their readiness.', trainers),
  gpuModel: object('The GPU model that all trainers of the job need.', gpuModel),
  progress: object('Training progress.', progress),
  paused: object('Intermediate results of a paused sweep trial.', paused),
  result: object("The trained model of a Complete job, or of a recurring job's served run.", resultFields),
  serving: object('For a run of a recurring job, whether its model is served.', serving),
  repeat: object('The runs of a recurring job (spec.repeat).', repeat),
};

export const statusSchema: StructuralSchema = {
  ...object('The most recently observed status of the job.', status),
  // Fields that a newer operator writes are kept as well.
  'x-kubernetes-preserve-unknown-fields': true,
};
