// Traces the program for model.onnx. A model imported from ONNX keeps the original names of its input, weights and
// weighted nodes. Those nodes are not decomposed, and their weights keep the original shapes.

import { numberOf } from '@thaw/common/layers/layer-config.ts';
import { kindOf } from '@thaw/common/layers/layers.ts';
import type { Layer } from '@thaw/common/model/graph.ts';
import { transposed } from '@thaw/common/tensors/layouts.ts';
import { type Model, modelProgram } from '../program/model-program.ts';
import type { OnnxOperation, Program, Result, Value } from '../program/program.ts';
import { asTensor, asValue } from '../program/record-network.ts';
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
    around: (recording, ops) => (layer, inputs, usual) => {
      const write = sourceNames(layer) && writers[layer.kind];
      if (!write) return usual.run(inputs);
      const weights = layer.weights.map(({ name }) => usual.value(name));
      return write({ layer, x: inputs[0] as Value, weights, recording, ops });
    },
  });
  return { ...program, takesChannelsLast: input.areChannelsLast };
}

interface Written {
  readonly layer: Layer;
  readonly x: Value;
  /** The layer's weights, in the order of its node's inputs. */
  readonly weights: readonly Value[];
  readonly recording: Recording;
  readonly ops: RecordingOps;
}

const writers: Readonly<Record<string, (written: Written) => Value>> = {
  Conv2D: convolution,
  DepthwiseConv2D: convolution,
  Dense: linear,
  BatchNormalization: batchNormalization,
  LayerNormalization: (written) =>
    wholeNode(written, { type: 'LayerNormalization', attributes: floatsOf(written.layer, 'epsilon') }),
};

function convolution({ layer, x, weights: [kernel, ...bias], ops }: Written): Value {
  const product = {
    layer,
    x: asTensor(x),
    kernel: asTensor(kernel as Value),
    isTaped: false,
    hasGroups: true,
  } as const;
  const plain = kindOf(layer).affine?.multiply(opsForLayers(ops), product) ?? product.x;
  const { made, ...value } = asValue(plain) as Result;
  return { ...value, made: { ...made, inputs: [...made.inputs, ...bias], node: nodeName(layer) } };
}

function linear(written: Written): Value {
  const [kernel, bias] = written.weights as [Value, Value?];
  const { isTransposed } = sourceNames(written.layer) ?? {};
  if (isTransposed === undefined) {
    const product = wholeNode({ ...written, weights: [kernel] }, { type: 'MatMul', attributes: {} });
    return bias ? written.ops.add(product, bias) : product;
  }
  const read = () => transposed({ shape: kernel.shape, data: constantIn(kernel) as Float32Array }).data;
  const stored = isTransposed ? constantValue({ name: kernel.name, shape: kernel.shape.toReversed() }, read) : kernel;
  const weights = [stored, ...(bias ? [bias] : [])];
  return onRows({ ...written, weights }, { type: 'Gemm', attributes: { transB: Number(isTransposed) } });
}

function batchNormalization(written: Written): Value {
  const node = { type: 'BatchNormalization', attributes: floatsOf(written.layer, 'epsilon', 'momentum') };
  return written.x.rank === 4 ? wholeNode(written, { ...node, hasChannelsFirst: true }) : onRows(written, node);
}

type Node = Omit<OnnxOperation, 'kind'>;

function wholeNode({ layer, x, weights, recording }: Written, node: Node): Value {
  const shape = x.shape.with(-1, layer.outputShape.at(-1) as number);
  const { made, ...value } = recording.add({ kind: 'onnx', ...node }, [x, ...weights], shape) as Result;
  return { ...value, made: { ...made, node: nodeName(layer) } };
}

/** Writes a node that needs a matrix input, by flattening the batch and position axes into rows. */
function onRows(written: Written, node: Node): Value {
  const { layer, x, ops } = written;
  const rows = ops.reshape(x, [-1, x.shape.at(-1) as number]);
  return ops.reshape(wholeNode({ ...written, x: rows }, node), [x.shape[0] as number, ...layer.outputShape]);
}

function nodeName(layer: Layer): string | undefined {
  return sourceNames(layer)?.node || undefined;
}

function floatsOf(layer: Layer, ...keys: readonly string[]): Node['attributes'] {
  return Object.fromEntries(keys.map((key) => [key, { float: numberOf(layer, key) }]));
}
