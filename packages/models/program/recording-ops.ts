// Replacements for tfjs operations that record each call instead of computing it. Any Thaw layer can thus be exported
// by tracing, without a second implementation. An operation that is missing here is rejected by name.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Padding, type Pair, slidingLength } from '@thaw/graph/layers/layer-config.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import { mathOps } from './math-ops.ts';
import type { Value, Window } from './program.ts';
import type { Recording } from './recording.ts';
import { shapeOps } from './shape-ops.ts';

export type RecordingOps = ReturnType<typeof recordingOps>;

export function recordingOps(recording: Recording) {
  const shapes = shapeOps(recording);
  return { ...mathOps(recording), ...shapes, ...matmulConvOps(recording, shapes) };
}

/** Presents the recording operations as the Ops type. Layers only read tensor shapes and pass tensors on. */
export function opsForLayers(tracingOps: RecordingOps): Ops {
  const ops = new Proxy(tracingOps, {
    get(all, name) {
      if (Object.hasOwn(all, name)) return all[name as keyof typeof all];
      throw new ThawError('NotSupported', `the operation ${String(name)} cannot be exported`);
    },
  });
  return ops as unknown as Ops;
}

/** Tracing versions of tfjs' matmul, convolution and pooling operations. */
function matmulConvOps({ add }: Recording, { reshape }: Pick<ReturnType<typeof shapeOps>, 'reshape'>) {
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
