// Generates the model table in docs/models.md: the tasks and export formats that each architecture supports. It builds
// a small instance of each and applies the same checks as a real run.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type TaskName, taskNames } from '@thaw/common/task-names.ts';
import { builtinNames } from '@thaw/graph/builtin-models.ts';
import { type Format, formatNames } from '@thaw/graph/export-formats.ts';
import { findFeatureMap } from '@thaw/graph/feature-map.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf, outputShapeOf } from '@thaw/graph/grid.ts';
import { type HeadLayer, replaceHead } from '@thaw/graph/head.ts';
import { architectureOf } from '@thaw/models/builtin/architectures.ts';
import { timmArchitectures, transformerFamilies, transformersClasses } from '@thaw/models/families.ts';
import { lastName } from '@thaw/models/keras/stored-layer.ts';
import { possibleFormats } from '@thaw/models/require-formats.ts';
import { inflatedModel } from '@thaw/models/sources/inflate-for-clips.ts';
import { clipGraph } from '@thaw/models/transformers/clip-graph.ts';
import {
  type Family,
  isImageTransformer,
  isVideoTransformer,
  type TransformerFacts,
} from '@thaw/models/transformers/family.ts';
import { imageGraph } from '@thaw/models/transformers/image-graph.ts';
import { textGraph } from '@thaw/models/transformers/text-graph.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { tableOf } from './markdown-table.ts';

const size = { height: 224, width: 224 };
const [frames, tokens] = [16, 8];
const timmLink = '[timm](https://huggingface.co/timm)';
/** Config of a tiny transformer, with the key names of every model family. */
const smallest = {
  vocab_size: 8,
  max_position_embeddings: 16,
  n_positions: 16,
  patch_size: 16,
  hidden_size: 8,
  num_hidden_layers: 1,
  num_attention_heads: 1,
  head_dim: 8,
  intermediate_size: 8,
  n_embd: 8,
  n_layer: 1,
  n_head: 1,
  dim: 8,
  n_layers: 1,
  n_heads: 1,
  hidden_dim: 8,
  query_pre_attn_scalar: 8,
};

/** Tasks that many models support together. The table names the group instead. */
const taskGroups: Readonly<Record<string, readonly TaskName[]>> = {
  'image tasks': [
    'imageClassification',
    'imageTagging',
    'regression',
    'semanticSegmentation',
    'objectDetection',
    'instanceSegmentation',
    'keypointDetection',
  ],
  'video tasks': ['videoClassification', 'videoTagging', 'actionDetection'],
};

const codeList = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');

/** Returns the table. Models from the same library with the same capabilities share a row. */
export function modelTable(): string {
  const rows = new Map<string, string[]>();
  const abilities = new Map<string, string>();
  for (const [from, name, graph, config] of knownModels()) {
    // timm models with the same layer kinds have the same capabilities, and checking is slow.
    const key = from === timmLink ? partsOf(graph) : from + name;
    const about =
      abilities.get(key) ?? `${from} | ${capabilitiesOf(graph, config, from === timmLink ? 'transformers' : 'timm')}`;
    abilities.set(key, about);
    rows.set(about, [...(rows.get(about) ?? []), name]);
  }
  rows.set('transformers | `objectDetection` | `safetensors`, `onnx`, `savedModel`', [linked('DETR', 'detr')]);
  const header = ['models', 'source', 'supported `task` values', 'export formats'];
  const table = tableOf(header, [...rows].map(([about, names]) => [names.join(', '), about])); // biome-ignore format: one line
  const legend = Object.entries(taskGroups).map(([name, tasks]) => `The *${name}* are ${codeList(tasks)}.`);
  return `${legend.join(' ')}\n\n${table}`;
}

/** `other`: the other library's format, which is omitted because it covers only some models of a row. */
function capabilitiesOf(graph: Graph, config: object | undefined, other: Format): string {
  const tasks = taskNames.filter((task) => supportsTask(graph, task));
  const formats = formatsOf(graph, tasks[0] as TaskName, config).filter((format) => format !== other);
  const groups = Object.entries(taskGroups).filter(([, members]) => members.every((task) => tasks.includes(task)));
  const others = tasks.filter((task) => !groups.some(([, members]) => members.includes(task)));
  const names = [...groups.map(([name]) => name), codeList(others)].filter((text) => text !== '');
  return `${names.join(', ')} | ${codeList(formats)}`;
}

function partsOf({ layers }: Graph): string {
  const parts = layers.map(({ kind, config }) => [kind, config.activation, config.groups !== undefined].join());
  return [...new Set(parts)].sort().join(' ');
}

const linked = (title: string, type: string): string => `[${title}](https://huggingface.co/models?other=${type})`;

function knownModels(): [from: string, name: string, graph: Graph, config?: object][] {
  return [
    ...[...timmArchitectures].map(([name, build]): [string, string, Graph] => [timmLink, name, build(size).graph]),
    ...transformersClasses
      .filter(({ type }) => !type.endsWith('_model'))
      .map(({ type, className, config }): [string, string, Graph] => [
        'transformers',
        linked(className, type),
        config.parse({})(size).graph,
      ]),
    ...builtinNames.flatMap((name): [string, string, Graph][] => {
      const graph = architectureOf(name)?.build(size);
      return graph ? [['`builtin:`', name, graph]] : [];
    }),
    ...transformerFamilies.map((family): [string, string, Graph, object] => [
      'transformers',
      linked(family.title, family.type),
      smallGraph(family),
      { ...smallest, model_type: family.type },
    ]),
  ];
}

function smallGraph(family: Family): Graph {
  const facts = { family, ...family.config.parse(smallest) } as TransformerFacts;
  if (isVideoTransformer(facts)) return clipGraph(facts, { frames, ...size });
  return isImageTransformer(facts)
    ? imageGraph(facts, size)
    : textGraph(facts, { sequenceLength: tokens, isPooled: true });
}

function sampleShape(task: TaskName): number[] {
  const { canBeInline, hasTimeRanges } = modalityOf(task);
  if (canBeInline) return [tokens];
  return [...(hasTimeRanges ? [frames] : []), size.height, size.width, 3];
}

function supportsTask(graph: Graph, task: TaskName): boolean {
  const { grid, predictions } = objectiveOf(task);
  const [own, wanted] = [inputShapeOf(graph).length, sampleShape(task)];
  const cut = lastName(graph.output);
  if (own === 3 && wanted.length === 4) return isPossible(() => inflatedModel({ graph }, { cut, sampleShape: wanted }));
  if (own !== wanted.length) return false;
  if (grid && !modalityOf(task).windows) return findFeatureMap(graph, { stride: grid.stride, until: cut }) !== null;
  return isGenerative(graph) === Boolean(predictions.isGenerative);
}

/** Whether a text model predicts the next token at each position, rather than one output for the whole text. */
function isGenerative(graph: Graph): boolean {
  return inputShapeOf(graph).length === 1 && outputShapeOf(graph).length > 1;
}

function isPossible(ask: () => unknown): boolean {
  try {
    ask();
    return true;
  } catch (thrown) {
    if (thrown instanceof ThawError) return false;
    throw thrown;
  }
}

function formatsOf(graph: Graph, task: TaskName, transformersConfig?: object): Format[] {
  const inputShape = sampleShape(task);
  const head: HeadLayer[] = [{ kind: 'dense', units: 2, activation: 'softmax', useBias: true }];
  if (outputShapeOf(graph).length > 2) head.unshift({ kind: 'globalAveragePooling' });
  const ended = isGenerative(graph) ? graph : replaceHead(graph, { cut: lastName(graph.output), head, inputShape });
  const preprocessing = { ...pixelPresets.torch, ...size, resize: 'crop', frames, tokens };
  return possibleFormats({ graph: ended, task, preprocessing, transformersConfig }, formatNames);
}
