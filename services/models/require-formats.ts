// Refuses formats that cannot hold a model, or would compute something else, before anything is trained for them.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { HeadChoice } from '@thaw/common/job/schema/head-layer.ts';
import { kindOf } from '@thaw/common/layers/layers.ts';
import type { Graph, Layer } from '@thaw/common/model/graph.ts';
import { withOneText } from '@thaw/common/model/texts-apart.ts';
import { parametersOf } from '@thaw/common/model/weights/parameters.ts';
import type { Format } from '@thaw/common/results/formats.ts';
import type { FinishedNetwork } from './finished-network.ts';
import { ggufProblem } from './gguf/gguf-files.ts';
import { protobufBytesMax } from './large-fields.ts';
import { sourceInput } from './onnx/source-names.ts';
import { modelProgram } from './program/model-program.ts';
import { isWriter, writerProgram } from './program/writer-program.ts';
import { timmProblem, transformersProblem } from './torch/torch-files.ts';

/** Activations that Keras or TensorFlow.js does not have under that name. */
const ownActivations = new Set<unknown>(['hard_sigmoid6', 'hard_swish', 'mish', 'quick_gelu']);
/** Formats that list a model's layers. */
const layerFormats = new Set<Format>(['tfjs', 'h5', 'keras']);
/** Formats that list the operations of a model, in one file. */
const operationFormats = new Set<Format>(['onnx', 'savedModel']);
/** Formats for other programs, which Thaw does not read itself. */
const unreadFormats = new Set<Format>([...operationFormats, 'timm', 'transformers', 'gguf']);
/** Formats that hold some networks only, with what tells why they do not hold one. */
const problems = [
  ['timm', timmProblem],
  ['transformers', transformersProblem],
  ['gguf', ggufProblem],
] as const;

/**
 * Formats in which a result is written when its job names none. `head`: the layers that the job puts on the network.
 */
export function usualFormats(graph: Graph, head: readonly HeadChoice[] = []): Format[] {
  if (sourceInput(graph)) return ['onnx', 'safetensors'];
  const isOwn = graph.layers.some((layer) => ownPartOf(layer) !== null) || head.some((layer) => layer.attentivePooling);
  return isOwn ? ['safetensors'] : ['tfjs', 'safetensors'];
}

/** The formats with one that Thaw reads, for predictions and for the next job. */
export function withReadable(formats: readonly Format[]): readonly Format[] {
  return formats.every((format) => unreadFormats.has(format)) ? [...formats, 'safetensors'] : formats;
}

type Network = Pick<FinishedNetwork, 'graph' | 'task' | 'preprocessing' | 'tokenizer' | 'transformersConfig'>;

/** Throws NotSupported, naming the field, when a wanted format cannot hold the model. */
export function requireFormats({ graph, ...others }: Network, formats: readonly Format[]): void {
  const network = { ...others, graph: withOneText(graph) };
  requireLayers(network.graph, formats);
  for (const [name, problemOf] of problems) {
    const problem = formats.includes(name) ? problemOf(network) : null;
    if (problem === null) continue;
    const found = `found ${name} for a model ${problem}`;
    throw new ThawError('NotSupported', `spec.output.formats: ${found}; expected safetensors`);
  }
  for (const format of formats.filter((wanted) => operationFormats.has(wanted))) requireOperations(network, format);
}

function requireOperations(network: Network, format: Format): void {
  const writes = format === 'onnx' && isWriter(network);
  const bytes = Float32Array.BYTES_PER_ELEMENT * parametersOf(network.graph.layers);
  if (bytes > protobufBytesMax && !writes) {
    const found = `found ${format} for a model of ${(bytes / 1e9).toFixed(1)} GB`;
    throw new ThawError('NotSupported', `spec.output.formats: ${found}; it holds at most 2 GB, expected safetensors`);
  }
  try {
    const model = { ...network, weights: new Map(), temperature: 1 };
    if (writes) writerProgram(model);
    else modelProgram(model, 'prepared');
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.code !== 'NotSupported') throw thrown;
    const found = `found ${format}, which has no form for ${thrown.message}`;
    throw new ThawError('NotSupported', `spec.output.formats: ${found}; expected safetensors`, { cause: thrown });
  }
}

/** Leaves out the formats that cannot hold the model. */
export function possibleFormats(network: Network, formats: readonly Format[]): Format[] {
  return formats.filter((format) => {
    try {
      requireFormats(network, [format]);
      return true;
    } catch (thrown) {
      if (thrown instanceof ThawError && thrown.code === 'NotSupported') return false;
      throw thrown;
    }
  });
}

function requireLayers(graph: Graph, formats: readonly Format[]): void {
  const own = graph.layers.find((layer) => ownPartOf(layer) !== null);
  const unable = formats.find((wanted) => layerFormats.has(wanted));
  if (own && unable) {
    throw new ThawError(
      'NotSupported',
      `spec.output.formats: found ${unable} for a model whose layer ${own.path} ${ownPartOf(own)}; ` +
        'expected safetensors, onnx or savedModel',
    );
  }
  const format = formats.find((wanted) => wanted === 'h5' || wanted === 'keras');
  const layer = graph.layers.find(({ config }) => config.activation === 'hard_sigmoid');
  if (!format || !layer) return;
  throw new ThawError(
    'NotSupported',
    `spec.output.formats: found ${format} for a model whose layer ${layer.path} has the activation hard_sigmoid, which is ` +
      'another function in Keras 3; expected tfjs or safetensors',
  );
}

/** What keeps a layer out of the formats that list layers, in words that follow its name; null where nothing does. */
function ownPartOf(layer: Layer): string | null {
  const { kind, config } = layer;
  if (kindOf(layer).isOwn) return `is of the class ${kind}, which neither Keras nor TensorFlow.js has`;
  if (ownActivations.has(config.activation)) return `has the activation ${config.activation}, which only Thaw calls so`;
  return kind === 'Conv2D' && (config.groups ?? 1) !== 1 ? 'has groups of channels, which TensorFlow.js ignores' : null;
}
