// Flash attention through XLA's custom calls into cuDNN, which save no scores for the backward pass. That pass needs
// a workspace of their size to be deterministic. XLA does not document these calls, so a test compares them with JAX's.

import * as tf from '@tensorflow/tfjs-core';
import type { AttentionOperands } from '@thaw/graph/layers/layer-kind.ts';
import type { DeviceTrace } from '../tensor-function.ts';
import type { Node } from '../tensorflow/graph.ts';
import type { TensorSpec } from '../tensorflow/tensor-memory.ts';

type Trace = Pick<DeviceTrace<unknown>, 'ops' | 'nodeOf' | 'tensorOf'>;

/** XLA replaces it with the size that cuDNN asks for. */
const workspace: TensorSpec = { dtype: 'uint8', shape: [0] };

/** The contracted axes of each matmul's two operands. */
const contractions = {
  forward: { bmm1: [3, 3], bmm2: [3, 2] },
  backward: { bmm1_grad_gemm1: [2, 2], bmm1_grad_gemm2: [3, 2], bmm2_grad_gemm1: [2, 2], bmm2_grad_gemm2: [3, 3] },
} as const;

type Pass = keyof typeof contractions;

/**
 * The backward pass scores the unused keys of its last tile as 0, which gives NaN if a query's log-sum-exp is below -88.7
 * (NVIDIA/cudnn-frontend, issue 160). A padding mask excludes them. The frontend adds one itself from version 1.15 on.
 */
const tileKeys = 128;

export function fusedAttention(
  { ops, nodeOf, tensorOf }: Trace,
  operands: AttentionOperands,
  isTaped: boolean,
): tf.Tensor {
  const { queries, keys, values, bias } = operands;
  const [samples, , positions] = keys.shape as [number, number, number, number];
  const isPadded = positions % tileKeys !== 0;
  const rounded = (x: tf.Tensor): Node => ops.cast(nodeOf(x), 'bfloat16');
  const widened = (x: Node): tf.Tensor => tensorOf(ops.cast(x, 'float32'));
  const call = (pass: Pass, inputs: readonly Node[], outputs: readonly TensorSpec[]): Node[] => {
    const results = [...outputs, workspace];
    const attributes = {
      call_target_name: `__cudnn$fmha${bias ? 'ScaleBias' : ''}Softmax${pass === 'backward' ? 'Backward' : ''}`,
      backend_config: JSON.stringify({
        cudnn_fmha_backend_config: configOf(pass, operands, isPadded && pass === 'backward'),
      }),
      has_side_effect: false,
      result_dtypes: { dtypes: results.map(({ dtype }) => dtype) },
      result_shapes: { shapes: results.map(({ shape }) => shape) },
    };
    return ops.graph.operation('XlaCustomCallV2', [inputs], attributes, results.length).slice(0, -1);
  };
  const [qkv, biases] = [[queries, keys, values].map(rounded), bias ? [rounded(bias)] : []];
  const results: TensorSpec[] = [{ dtype: 'bfloat16', shape: queries.shape }];
  if (isTaped) results.push({ dtype: 'float32', shape: queries.shape.slice(0, -1) });
  const [output, logSumExp] = call('forward', [...qkv, ...biases], results) as [Node, Node];
  const gradFunc = (dy: tf.Tensor): tf.Tensor[] => {
    const lengths = isPadded ? [ops.op('Fill', [ops.vector([samples]), ops.scalar(positions, 'int32')])] : [];
    // The queries and the keys have the same lengths.
    const inputs = [...qkv, logSumExp, rounded(dy), ...biases, output, ...lengths, ...lengths];
    return call('backward', inputs, qkv).map(widened);
  };
  return tf.customGrad(() => ({ value: widened(output), gradFunc }))(queries, keys, values);
}

/** A CudnnfMHABackendConfig of XLA's backend_configs.proto. */
function configOf(pass: Pass, { queries, keys, scale, isCausal }: AttentionOperands, isPadded: boolean): object {
  const [causal, full] = isPadded ? ['PADDING_CAUSAL', 'PADDING'] : ['CAUSAL', 'NO_MASK'];
  const matmuls = Object.entries(contractions[pass]).map(([name, [left, right]]) => [
    `${name}_dot_dimension_numbers`,
    {
      lhs_contracting_dimensions: [left],
      rhs_contracting_dimensions: [right],
      lhs_batch_dimensions: [0, 1],
      rhs_batch_dimensions: [0, 1],
    },
  ]);
  return {
    algorithm: {
      math_type: 'TENSOR_OP_MATH',
      tuning_knobs: { 17: 1, 24: 0 },
      is_cudnn_frontend: true,
      workspace_size: 0,
    },
    fmha_scale: scale,
    intermediate_tensor_shape: {
      element_type: 'BF16',
      dimensions: [...queries.shape.slice(0, -1), keys.shape[2]],
      layout: { minor_to_major: [3, 2, 1, 0] },
      is_dynamic_dimension: [false, false, false, false],
    },
    is_flash_attention: true,
    mask_type: isCausal ? causal : full,
    ...Object.fromEntries(matmuls),
    seed: 42,
    max_seg_per_batch: 1,
  };
}
