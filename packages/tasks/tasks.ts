// Defines each task as a modality (the kind of samples) and an objective (the training target).

import { type LabelRules, labelRules } from '@thaw/common/labels/label-kinds.ts';
import { type TaskName, taskNames } from '@thaw/common/task-names.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { withPackedAttention } from '@thaw/graph/packed-attention.ts';
import { clipModality } from './modalities/clips/clips.ts';
import { imageModality } from './modalities/images/images.ts';
import type { Modality, SampleFiles } from './modalities/modality.ts';
import { textModality } from './modalities/texts/texts.ts';
import { videoModality } from './modalities/videos/videos.ts';
import { actionDetection } from './objectives/action-detection/action-detection.ts';
import { chat } from './objectives/chat/chat.ts';
import { classification } from './objectives/classification/classification.ts';
import { instanceSegmentation } from './objectives/instance-segmentation/instance-segmentation.ts';
import { keypoints } from './objectives/keypoints/keypoints.ts';
import { languageModeling } from './objectives/language-modeling/language-modeling.ts';
import { multiLabel } from './objectives/multi-label/multi-label.ts';
import { objectDetection } from './objectives/object-detection/object-detection.ts';
import type { Metric, Objective } from './objectives/objective.ts';
import { questionAnswering } from './objectives/question-answering/question-answering.ts';
import { regression } from './objectives/regression/regression.ts';
import { semanticSegmentation } from './objectives/semantic-segmentation/semantic-segmentation.ts';
import { tokenClassification } from './objectives/token-classification/token-classification.ts';

export interface Task {
  /** A description of the trained model, which opens the report's first sentence. */
  readonly model: string;
  readonly modality: Modality;
  readonly objective: Objective;
}

export const tasks = {
  imageClassification: { model: 'An image classifier', modality: imageModality, objective: classification },
  videoClassification: { model: 'A video classifier', modality: clipModality, objective: classification },
  imageTagging: { model: 'A multi-label image classifier', modality: imageModality, objective: multiLabel },
  videoTagging: { model: 'A multi-label video classifier', modality: clipModality, objective: multiLabel },
  languageModeling: { model: 'A causal language model', modality: textModality, objective: languageModeling },
  chat: { model: 'A chat model', modality: textModality, objective: chat },
  textClassification: { model: 'A text classifier', modality: textModality, objective: classification },
  textTagging: { model: 'A multi-label text classifier', modality: textModality, objective: multiLabel },
  tokenClassification: {
    model: 'A named entity recognition (NER) model',
    modality: textModality,
    objective: tokenClassification,
  },
  questionAnswering: {
    model: 'An extractive question answering model',
    modality: textModality,
    objective: questionAnswering,
  },
  regression: { model: 'An image regression model', modality: imageModality, objective: regression },
  textRegression: { model: 'A text regression model', modality: textModality, objective: regression },
  semanticSegmentation: {
    model: 'A semantic segmentation model',
    modality: imageModality,
    objective: semanticSegmentation,
  },
  objectDetection: { model: 'An object detector', modality: imageModality, objective: objectDetection },
  instanceSegmentation: {
    model: 'An instance segmentation model',
    modality: imageModality,
    objective: instanceSegmentation,
  },
  keypointDetection: { model: 'A keypoint detection model', modality: imageModality, objective: keypoints },
  actionDetection: { model: 'A temporal action detection model', modality: videoModality, objective: actionDetection },
} as const satisfies Readonly<Record<TaskName, Task>>;

/** The modality of a task, without the types of its settings, which the caller does not know. */
export function modalityOf(task: TaskName): Modality {
  return tasks[task].modality;
}

/** The modalities of all tasks, each once. */
export const modalities: readonly Modality[] = [...new Set(taskNames.map(modalityOf))];

/** Files of samples, whatever the task. */
export const anySample: SampleFiles = {
  noun: 'sample',
  extensions: new Set(modalities.flatMap(({ extensions }) => [...extensions])),
};

/** The noun for counting a task's samples in messages: the modality's own for texts, otherwise `sample`. */
export function nounOf(task: TaskName = 'imageClassification'): string {
  const { noun, canBeInline } = modalityOf(task);
  return canBeInline ? noun : 'sample';
}

export function objectiveOf(task: TaskName): Objective {
  return tasks[task].objective;
}

export function labelRulesOf(task: TaskName): LabelRules {
  return labelRules(objectiveOf(task).labels);
}

/**
 * Sets the graph's targets to its own input for next-token objectives. Chat models also get the attention mask that
 * isolates packed conversations.
 */
export function withTargets(graph: Graph, task: TaskName): Graph {
  const { labels, learning } = objectiveOf(task);
  if (learning.addTarget) return graph;
  const withInputTargets = { ...graph, targets: graph.input };
  return labelRules(labels).textLayout === 'conversation' ? withPackedAttention(withInputTargets) : withInputTargets;
}

/** An example inference command for the model in `out`, without the leading `thaw`. */
export function inferenceCommand(out: string, task: TaskName = 'imageClassification'): string {
  const { predictions, labels } = objectiveOf(task);
  if (labelRules(labels).textLayout === 'conversation') return `generate ${out} "Who…?"`;
  if (predictions.isGenerative) return `generate ${out} "The"`;
  return `predict ${out} FILE…${labelRules(labels).textLayout === 'question' ? ' --question "Who…?"' : ''}`;
}

/** Describes a model: "An image classifier for 7 classes". */
export function modelDescription(task: TaskName = 'imageClassification', classes: readonly string[] = []): string {
  return `${tasks[task].model}${classes.length > 0 ? ` for ${classes.length} classes` : ''}`;
}

/** The metric definitions of all tasks. Every task has a loss. */
export const metricRules: ReadonlyMap<string, Metric> = new Map([
  ['loss', { title: 'loss', better: 'less', shown: 'number' }],
  ...taskNames.flatMap((task) => Object.entries<Metric>(tasks[task].objective.metrics)),
]);

/** The names of the metrics that a job file may select. */
export const metricNames = [...metricRules].flatMap(([name, { isOptional }]) => (isOptional ? [] : [name])) as [
  string,
  ...string[],
];

export function isLowerBetter(name: string): boolean {
  return metricRules.get(name)?.better === 'less';
}
