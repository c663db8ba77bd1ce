import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeModel, type OnnxModel } from '../onnx-model.ts';
import { anOnnxFile } from '../testing/an-onnx-file.ts';
import { requireOperations } from './operations.ts';

/** A chain of these operators, with nodes named by index. */
function modelOf(...operations: readonly string[]): OnnxModel {
  const nodes = operations.map((operation, i) => [`${i}`, operation, i === 0 ? 'x' : `${i - 1}`] as const);
  return decodeModel(anOnnxFile({ nodes, version: 7 }), 'net.onnx');
}

const refuses = (model: OnnxModel, message: RegExp): void =>
  assert.throws(() => requireOperations(model, 'net.onnx'), { code: 'NotSupported', message });

test('ONNX import accepts standard operators with or without the ai.onnx domain name', () => {
  assert.doesNotThrow(() => requireOperations(modelOf('Relu', 'ai.onnx:Relu'), 'net.onnx'));
  refuses(modelOf('ai.onnx.ml:Relu'), /unsupported .*\(ai\.onnx\.ml\.Relu, /);
});

test('an ONNX model with several unsupported operators is rejected for the quantized or fused one first', () => {
  for (const name of ['QLinearConv', 'DynamicQuantizeLinear', 'ConvInteger', 'MatMulNBits', 'MatMulBnb4']) {
    refuses(modelOf('Loop', 'Attention', name), new RegExp(`quantized .* \\(${name}, first at the node "2"\\)`));
  }
  for (const name of ['Attention', 'RotaryEmbedding']) {
    refuses(modelOf('Loop', name), new RegExp(`fused .* \\(${name}, first at the node "1"\\)`));
  }
});

test('the unsupported-operator error lists at most five distinct operators', () => {
  refuses(modelOf('Relu', ...'ABACDE'), /\(A, B, C, D, E, first at the node "1"\)/);
  const six = modelOf(...'ABCDEF');
  refuses({ ...six, nodes: six.nodes.map((node) => ({ ...node, name: '' })) }, /\(A, B, C, D, E and others\);/);
});

test('fused normalizations are rejected with advice to export at a lower opset', () => {
  for (const name of ['GroupNormalization', 'RMSNormalization']) refuses(modelOf(name), /opset 20 or lower$/);
});
