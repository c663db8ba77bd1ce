// Multiplies by frozen matrices on a CPU, from copies that are prepared once (ADR 58). With few rows, a matmul's time goes into
// reading its weights, which is fastest if they are the left operand and contiguous along the summed axis.

import type * as tf from '@tensorflow/tfjs-core';
import type { Attributes } from './attributes.ts';
import type { TensorflowBackend } from './backend.ts';
import { type Node, type NodeBuilder, transposeOf } from './graph.ts';

/** With more rows, the layout of the weights makes no difference, and a transposed copy would only take memory. */
const fewRowsMax = 256;

export interface FrozenMatmulOptions {
  readonly backend: TensorflowBackend;
  /** Whether the copies and their matmuls are in bfloat16. */
  readonly isRounded: boolean;
  /** Takes over a copy, which must be fed to the placeholder in every run. */
  feed(copy: tf.TensorInfo, placeholder: Node): void;
}

export interface FrozenMatmuls extends NodeBuilder {
  /** Declares that a placeholder is always fed this matrix. */
  freeze(placeholder: Node, matrix: tf.TensorInfo): void;
}

/** Returns a frozen matrix, or its transpose, in the precision of the matmuls. */
type Layouts = (isTransposed: boolean) => Node;

export function withFrozenMatmuls(graph: NodeBuilder, options: FrozenMatmulOptions): FrozenMatmuls {
  const frozen = new Map<Node, Layouts>();
  return {
    ...graph,
    freeze(placeholder, matrix) {
      if (!placeholder.half && !placeholder.transpose)
        frozen.set(placeholder, layoutsOf(graph, placeholder, matrix, options));
    },
    operation(type, inputs, attributes = {}, outputs) {
      const [first, second] = inputs as readonly [Node, Node];
      const layouts = frozen.get(type === 'MatMul' ? second : first);
      if (layouts && type === 'MatMul' && !attributes.transpose_a) return [multiply(graph, first, layouts, attributes)];
      const results = graph.operation(type, inputs, attributes, outputs);
      // tfjs reshapes every matmul operand to a batch of one.
      if (layouts && type === 'Reshape' && results[0]?.shape.slice(-2).join() === first.shape.slice(-2).join())
        frozen.set(results[0], layouts);
      return results;
    },
  };
}

function multiply(graph: NodeBuilder, x: Node, layouts: Layouts, attributes: Attributes): Node {
  if ((x.shape[0] as number) > fewRowsMax) return graph.operation('MatMul', [x, layouts(false)], attributes)[0] as Node;
  const [columns] = graph.operation('MatMul', [layouts(!attributes.transpose_b), x], { transpose_b: true });
  return { ...transposeOf(graph, columns as Node), transpose: undefined };
}

function layoutsOf(
  graph: NodeBuilder,
  placeholder: Node,
  matrix: tf.TensorInfo,
  options: FrozenMatmulOptions,
): Layouts {
  const { backend, isRounded, feed } = options;
  const copyOf = (isTransposed: boolean): Node => {
    const order = { shape: [2], values: Int32Array.of(1, 0) };
    const copy = backend.whileBuilding(null, () => {
      const laidOut = isTransposed
        ? (backend.operation({ type: 'Transpose', inputs: [matrix, order] })[0] as tf.TensorInfo)
        : matrix;
      if (!isRounded) return laidOut;
      const [rounded] = backend.operation({
        type: 'Cast',
        inputs: [laidOut],
        attributes: { DstT: { dtype: 'bfloat16' } },
      });
      if (isTransposed) backend.disposeData(laidOut.dataId);
      return rounded as tf.TensorInfo;
    });
    const node = graph.placeholder('float32', copy.shape, isRounded ? { half: 'BF16' } : {});
    feed(copy, node);
    return { ...node, isRounded };
  };
  const made = new Map<boolean, Node>(isRounded ? [] : [[false, placeholder]]);
  return (isTransposed) => {
    if (!made.has(isTransposed)) made.set(isTransposed, copyOf(isTransposed));
    return made.get(isTransposed) as Node;
  };
}
