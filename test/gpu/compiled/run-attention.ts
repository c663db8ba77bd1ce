// Compiles and launches each case of fused attention, as one program with its backward pass.

import * as tf from '@tensorflow/tfjs-core';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { compileGraphs } from '@thaw/engine/tensorflow/compile-graph.ts';
import { tensorflowBackend } from '@thaw/engine/tensorflow/load-tensorflow.ts';
import { attentionCases } from './attention-calls.ts';

const options = { kind: 'tensorflow', threads: 1, gpus: 1, compileMode: 'fusedAttention' } as const;
await createEngine(options);
const compile = compileGraphs(tensorflowBackend(), options);
for (const { shape, keyHeads, isTaped, hasBias, isCausal } of attentionCases) {
  const [batch = 0, , length = 0, size = 0] = shape;
  const program = compile<null>((feed, _rowByRow, trace) => {
    const zeros = (sizes: number[]): tf.Tensor => feed(() => tf.zeros(sizes));
    const qkv = [shape, shape.with(1, keyHeads), shape.with(1, keyHeads)].map(zeros);
    const [bias, dy] = [hasBias ? zeros([batch, 1, length, length]) : null, zeros(shape)];
    const attend = (...tensors: tf.Tensor[]): tf.Tensor => {
      const [queries, keys, values] = tensors as [tf.Tensor, tf.Tensor, tf.Tensor];
      const operands = { queries, keys, values, bias, isCausal, scale: size ** -0.5 };
      return trace?.compiler?.kernels(isTaped).attention?.(operands) as tf.Tensor;
    };
    trace?.compiler?.begin(true);
    return isTaped ? tf.grads(attend)(qkv, dy) : [attend(...qkv)];
  });
  program.run(null);
}
