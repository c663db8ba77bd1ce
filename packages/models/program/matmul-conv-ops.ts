// Tracing versions of tfjs' matmul, convolution and pooling operations.

import { type Padding, type Pair, slidingLength } from '@thaw/graph/layers/layer-config.ts';
import type { Value, Window } from './program.ts';
import type { Recording } from './recording.ts';
import type { shapeOps } from './shape-ops.ts';

export function matmulConvOps({ add }: Recording, { reshape }: Pick<ReturnType<typeof shapeOps>, 'reshape'>) {
  const outputSize = ({ shape }: Value, extent: Pair, { strides, padding }: Window): number[] =>
    extent.map((length, i) => slidingLength(shape[i + 1] ?? 0, length, { stride: strides[i] ?? 1, padding }));
  const pool =
    (kind: 'maxPool' | 'averagePool') =>
    (x: Value, size: Pair, strides: Pair, padding: Padding): Value => {
      const [samples = 0, , , channels = 0] = x.shape;
      const shape = [samples, ...outputSize(x, size, { strides, padding }), channels];
      return add({ kind, size, strides, padding }, [x], shape);
    };
  const convolution =
    (kind: 'conv' | 'convByChannel') =>
    (...[x, kernel, strides, padding, _format, dilations = [1, 1]]: Convolution): Value => {
      const [height = 0, width = 0, inputs = 0, outputs = 0] = kernel.shape;
      const extent = [(height - 1) * dilations[0] + 1, (width - 1) * dilations[1] + 1] as const;
      const channels = kind === 'conv' ? outputs : inputs * outputs;
      const shape = [x.shape[0] as number, ...outputSize(x, extent, { strides, padding }), channels];
      return add({ kind, strides, padding, dilations }, [x, kernel], shape);
    };
  return {
    /** Plain or batched matmul. A batch of one becomes a plain matmul. */
    matMul(a: Value, b: Value, _isFirstTransposed = false, isTransposed = false): Value {
      const [rows = 0, columns = 0] = [a.shape.at(-2), b.shape.at(isTransposed ? -2 : -1)];
      const shape = [...a.shape.slice(0, -2), rows, columns];
      const isSingle = a.rank === 3 && a.shape[0] === 1 && b.shape[0] === 1;
      if (!isSingle) return add({ kind: 'matMul', isTransposed }, [a, b], shape);
      const [left, right] = [a, b].map((one) => reshape(one, one.shape.slice(1))) as [Value, Value];
      return reshape(add({ kind: 'matMul', isTransposed }, [left, right], shape.slice(1)), shape);
    },
    conv2d: convolution('conv'),
    depthwiseConv2d: convolution('convByChannel'),
    maxPool: pool('maxPool'),
    avgPool: pool('averagePool'),
  };
}

type Convolution = [x: Value, kernel: Value, strides: Pair, padding: Padding, format?: 'NHWC', dilations?: Pair];
