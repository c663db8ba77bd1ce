// Traces the program for model.onnx. A model imported from ONNX keeps the original names of its input, weights and
// weighted nodes. Those nodes are not decomposed, and their weights keep the original shapes.

import { transposed } from '@thaw/common/tensors/layouts.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { numberOf } from '@thaw/graph/layers/layer-config.ts';
import { kindOf } from '@thaw/graph/layers/layers.ts';
import { type Model, modelProgram } from '../program/model-program.ts';
import type { OnnxOperation, Program, Result, Value } from '../program/program.ts';
import { asTensor, asValue } from '../program/record-model.ts';
import type { Recording } from '../program/recording.ts';
import { opsForLayers, type RecordingOps } from '../program/recording-ops.ts';
import { constantIn, constantValue } from '../program/values.ts';
import { sourceInput, sourceNames } from './source-names.ts';

export function onnxProgram(model: Model): Program {
  const input = sourceInput(model.graph);
  if (!input) return modelProgram(model, 'prepared');
  const program = modelProgram(model, 'prepared', {
    inputName: input.name,
    weightName: (layer, name) => sourceNames(layer)?.weights[name.slice(layer.path.length + 1)],
    around: (recording, ops) => (layer, inputs, defaultLayer) => {
      const write = sourceNames(layer) && writers[layer.kind];
      if (!write) return defaultLayer.run(inputs);
      const weights = layer.weights.map(({ name }) => defaultLayer.value(name));
      return write({ layer, x: inputs[0] as Value, weights, recording, ops });
    },
  });
  return { ...program, takesChannelsLast: input.areChannelsLast };
}

interface LayerExport {
  readonly layer: Layer;
  readonly x: Value;
  /** The layer's weights, in the order of its node's inputs. */
  readonly weights: readonly Value[];
  readonly recording: Recording;
  readonly ops: RecordingOps;
}

const writers: Readonly<Record<string, (context: LayerExport) => Value>> = {
  Conv2D: convolution,
  DepthwiseConv2D: convolution,
  Dense: linear,
  BatchNormalization: batchNormalization,
  LayerNormalization: (context) =>
    singleNode(context, { type: 'LayerNormalization', attributes: floatsOf(context.layer, 'epsilon') }),
};

function convolution({ layer, x, weights: [kernel, ...bias], ops }: LayerExport): Value {
  const product = {
    layer,
    x: asTensor(x),
    kernel: asTensor(kernel as Value),
    isTaped: false,
    hasGroups: true,
  } as const;
  const plain = kindOf(layer).affine?.multiply(opsForLayers(ops), product) ?? product.x;
  const { producer, ...value } = asValue(plain) as Result;
  return { ...value, producer: { ...producer, inputs: [...producer.inputs, ...bias], node: nodeName(layer) } };
}

function linear(context: LayerExport): Value {
  const [kernel, bias] = context.weights as [Value, Value?];
  const { isTransposed } = sourceNames(context.layer) ?? {};
  if (isTransposed === undefined) {
    const product = singleNode({ ...context, weights: [kernel] }, { type: 'MatMul', attributes: {} });
    return bias ? context.ops.add(product, bias) : product;
  }
  const read = () => transposed({ shape: kernel.shape, data: constantIn(kernel) as Float32Array }).data;
  const stored = isTransposed ? constantValue({ name: kernel.name, shape: kernel.shape.toReversed() }, read) : kernel;
  const weights = [stored, ...(bias ? [bias] : [])];
  return onRows({ ...context, weights }, { type: 'Gemm', attributes: { transB: Number(isTransposed) } });
}

function batchNormalization(context: LayerExport): Value {
  const node = { type: 'BatchNormalization', attributes: floatsOf(context.layer, 'epsilon', 'momentum') };
  return context.x.rank === 4 ? singleNode(context, { ...node, hasChannelsFirst: true }) : onRows(context, node);
}

type Node = Omit<OnnxOperation, 'kind'>;

function singleNode({ layer, x, weights, recording }: LayerExport, node: Node): Value {
  const shape = x.shape.with(-1, layer.outputShape.at(-1) as number);
  const { producer, ...value } = recording.add({ kind: 'onnx', ...node }, [x, ...weights], shape) as Result;
  return { ...value, producer: { ...producer, node: nodeName(layer) } };
}

/** Writes a node that needs a matrix input, by flattening the batch and position axes into rows. */
function onRows(context: LayerExport, node: Node): Value {
  const { layer, x, ops } = context;
  const rows = ops.reshape(x, [-1, x.shape.at(-1) as number]);
  return ops.reshape(singleNode({ ...context, x: rows }, node), [x.shape[0] as number, ...layer.outputShape]);
}

function nodeName(layer: Layer): string | undefined {
  return sourceNames(layer)?.node || undefined;
}

function floatsOf(layer: Layer, ...keys: readonly string[]): Node['attributes'] {
  return Object.fromEntries(keys.map((key) => [key, { float: numberOf(layer, key) }]));
}
