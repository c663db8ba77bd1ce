// The schema of a FineTuneJob's status, for `kubectl explain ftj.status`. The types see to it that no field is left
// out. Bounds are wide and nothing is required: a status that an API server refuses would tell nobody anything.

import type {
  Condition,
  FineTuneJobStatus,
  JobProgressStatus,
  PausedStatus,
  RepeatStatus,
  ServingStatus,
} from '@thaw/common/cluster/fine-tune-job.ts';
import { count, type FieldsOf, list, number, object, text, texts, time } from './status-fields.ts';
import type { StructuralSchema } from './structural-schema.ts';

const condition: FieldsOf<Condition> = {
  type: text('Complete, Failed, Running, Suspended, Resizing or Degraded. The first two come once and stay.'),
  status: text('True, False or Unknown.'),
  reason: text('Why, in one word for programs.'),
  message: text('Why, in a sentence for people.'),
  observedGeneration: count('metadata.generation of the job that it is about.'),
  lastTransitionTime: time('When its status changed last'),
};

export const conditionsSchema = list(
  'What holds now, and why. `kubectl wait --for=condition=Complete` waits for one.',
  object('One statement.', condition),
);

const trainers: FieldsOf<FineTuneJobStatus['trainers']> = {
  replicas: count('Pods of trainers that there are.'),
  ready: count('Trainers that take part.'),
  readyOfWanted: text('Trainers that take part, and that are wanted: 2/4.'),
  selector: text('Finds the pods of trainers, for kubectl and autoscalers.'),
};

const progress: FieldsOf<JobProgressStatus> = {
  stage: text('Name of the stage.'),
  epoch: count('In the stage, from 1 on.'),
  step: count('Steps of training that are done, in all stages.'),
  percent: count('Done part of the job.'),
  now: text('What trainers do now: features 15%.'),
  loss: text('Of training, the newest.'),
  metrics: texts('The newest figures by their names.'),
  estimatedRemainingSeconds: count('Time left, at most.'),
  estimatedRemaining: text('The same for people: 1h20m.'),
  advice: text('What another number of trainers would bring.'),
};

const paused: FieldsOf<PausedStatus> = {
  at: text('Where it pauses, as its annotation thaw.dev/pause says.'),
  epochs: count('Epochs that it was trained for, from the first stage that trials do not share.'),
  value: number('The validation figure that trials are compared by.'),
  loss: number('Validation loss of the same epoch, which decides between equal ones.'),
  isTrained: { type: 'boolean', description: 'Whether only the test is left.' },
};

export const resultFields: FieldsOf<NonNullable<FineTuneJobStatus['result']>> = {
  weightsDigest: text('Of the trained weights: the same for any number of trainers.'),
  uri: text('Claim and folder that the result lies in. `thaw results NAME` fetches it.'),
  metrics: texts('Figures of the test by their names.'),
};

const serving: FieldsOf<ServingStatus> = {
  served: text('Name of the run that is served after this one.'),
  message: text('Whether that is this run, and why.'),
};

const repeat: FieldsOf<RepeatStatus> = {
  lastRun: text('Name of the newest run, which is a FineTuneJob.'),
  isUnderWay: { type: 'boolean', description: 'Whether that run is not over yet.' },
  lastRunTime: time('When it was begun'),
  lastEnd: text('How the newest run that is over has ended.'),
  nextRunTime: time('When the schedule has the next run'),
  served: text('Name of the run whose model is served.'),
  asked: text('The value of the annotation thaw.dev/run-now that a run has answered.'),
};

const status: FieldsOf<FineTuneJobStatus> = {
  conditions: conditionsSchema,
  observedGeneration: count('metadata.generation of the job that the status is about.'),
  state: text('In one word, for people. Programs read the conditions.'),
  reason: text('Why it does not train, has fewer trainers than it asks for, or failed; absent where nothing is wrong.'),
  startTime: time('When trainers began to work'),
  completionTime: time('When the job was over'),
  activeSeconds: count('How long it had run before its last suspension.'),
  activeSince: time('Since when it runs without a break'),
  trainers: object('Pods and members.', trainers),
  progress: object('How far it is.', progress),
  paused: object('What a trial of a sweep has come to where it pauses.', paused),
  result: object('What it has brought; only of a job that is Complete, or that of the served run.', resultFields),
  serving: object('What has become of the model of a run of a job that repeats.', serving),
  repeat: object('The runs of a job that repeats.', repeat),
};

export const statusSchema: StructuralSchema = {
  ...object('What the operator has observed.', status),
  // Fields that a newer operator writes are kept as well.
  'x-kubernetes-preserve-unknown-fields': true,
};
