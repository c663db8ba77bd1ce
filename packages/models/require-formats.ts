// Rejects export formats that cannot represent a model or would compute different outputs, before training starts.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { HeadChoice } from '@thaw/common/schema/head-layer.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { kindOf } from '@thaw/graph/layers/layers.ts';
import { withoutPackedAttention } from '@thaw/graph/packed-attention.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import type { ExportableModel } from './exportable-model.ts';
import { ggufProblem } from './gguf/gguf-files.ts';
import { protobufBytesMax } from './large-fields.ts';
import { sourceInput } from './onnx/source-names.ts';
import { causalLmProgram, isCausalLm } from './program/causal-lm-program.ts';
import { modelProgram } from './program/model-program.ts';
import { timmProblem, transformersProblem } from './torch/torch-files.ts';

/** Activations that Keras or TensorFlow.js does not have under that name. */
const customActivations = new Set<unknown>(['hard_sigmoid6', 'hard_swish', 'mish', 'quick_gelu']);
/** Formats that store a model as layers. */
const layerFormats = new Set<Format>(['tfjs', 'h5', 'keras']);
/** Formats that store a model as a graph of operations in one file. */
const operationFormats = new Set<Format>(['onnx', 'savedModel']);
/** Export-only formats, from which Thaw does not load a trained model. */
const exportOnlyFormats = new Set<Format>([...operationFormats, 'timm', 'transformers', 'gguf']);
/** Formats that support only some models, each with a function that returns why a model is unsupported. */
const problems = [
  ['timm', timmProblem],
  ['transformers', transformersProblem],
  ['gguf', ggufProblem],
] as const;

/** Default export formats for a job that specifies none. `head` lists the layers that the job adds to the backbone. */
export function defaultFormats(graph: Graph, head: readonly HeadChoice[] = []): Format[] {
  if (sourceInput(graph)) return ['onnx', 'safetensors'];
  const hasCustomLayers =
    graph.layers.some((layer) => unsupportedFeatureOf(layer) !== null) || head.some((layer) => layer.attentivePooling);
  return hasCustomLayers ? ['safetensors'] : ['tfjs', 'safetensors'];
}

/** Adds safetensors if Thaw can read none of the formats, so that prediction and later jobs can load the model. */
export function withReadable(formats: readonly Format[]): readonly Format[] {
  return formats.every((format) => exportOnlyFormats.has(format)) ? [...formats, 'safetensors'] : formats;
}

type ModelDefinition = Pick<ExportableModel, 'graph' | 'task' | 'preprocessing' | 'tokenizer' | 'transformersConfig'>;

/** Throws NotSupported, naming the field, if a requested format cannot represent the model. */
export function requireFormats({ graph, ...others }: ModelDefinition, formats: readonly Format[]): void {
  const definition = { ...others, graph: withoutPackedAttention(graph) };
  requireLayers(definition.graph, formats);
  for (const [name, problemOf] of problems) {
    const problem = formats.includes(name) ? problemOf(definition) : null;
    if (problem === null) continue;
    const found = `${name} cannot store a model ${problem}`;
    throw new ThawError('NotSupported', `spec.output.formats: ${found}; use safetensors`);
  }
  for (const format of formats.filter((wanted) => operationFormats.has(wanted))) requireOperations(definition, format);
}

function requireOperations(definition: ModelDefinition, format: Format): void {
  const generates = format === 'onnx' && isCausalLm(definition);
  const bytes = Float32Array.BYTES_PER_ELEMENT * parametersOf(definition.graph.layers);
  if (bytes > protobufBytesMax && !generates) {
    const found = `${format} cannot store a model of ${(bytes / 1e9).toFixed(1)} GB`;
    throw new ThawError('NotSupported', `spec.output.formats: ${found} (the limit is 2 GB); use safetensors`);
  }
  try {
    const model = { ...definition, weights: new Map(), temperature: 1 };
    if (generates) causalLmProgram(model);
    else modelProgram(model, 'prepared');
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.code !== 'NotSupported') throw thrown;
    const found = `${format} cannot represent ${thrown.message}`;
    throw new ThawError('NotSupported', `spec.output.formats: ${found}; use safetensors`, { cause: thrown });
  }
}

/** Filters out the formats that cannot represent the model. */
export function possibleFormats(definition: ModelDefinition, formats: readonly Format[]): Format[] {
  return formats.filter((format) => {
    try {
      requireFormats(definition, [format]);
      return true;
    } catch (thrown) {
      if (thrown instanceof ThawError && thrown.code === 'NotSupported') return false;
      throw thrown;
    }
  });
}

function requireLayers(graph: Graph, formats: readonly Format[]): void {
  const customLayer = graph.layers.find((layer) => unsupportedFeatureOf(layer) !== null);
  const layerFormat = formats.find((wanted) => layerFormats.has(wanted));
  if (customLayer && layerFormat) {
    throw new ThawError(
      'NotSupported',
      `spec.output.formats: ${layerFormat} cannot store a model whose layer ${customLayer.path} ${unsupportedFeatureOf(customLayer)}; ` +
        'use safetensors, onnx or savedModel',
    );
  }
  const format = formats.find((wanted) => wanted === 'h5' || wanted === 'keras');
  const layer = graph.layers.find(({ config }) => config.activation === 'hard_sigmoid');
  if (!format || !layer) return;
  throw new ThawError(
    'NotSupported',
    `spec.output.formats: ${format} cannot store a model whose layer ${layer.path} has the activation hard_sigmoid, ` +
      'which Keras 3 defines differently; use tfjs or safetensors',
  );
}

/** Returns why layer-based formats cannot store a layer, as a phrase that follows its name, or null if they can. */
function unsupportedFeatureOf(layer: Layer): string | null {
  const { kind, config } = layer;
  if (kindOf(layer).isCustom) return `has the class ${kind}, which neither Keras nor TensorFlow.js supports`;
  if (customActivations.has(config.activation)) return `has the Thaw-specific activation ${config.activation}`;
  return kind === 'Conv2D' && (config.groups ?? 1) !== 1
    ? 'is a grouped convolution (TensorFlow.js ignores groups)'
    : null;
}
