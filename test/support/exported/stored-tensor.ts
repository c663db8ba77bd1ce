// Converts an exported constant to a tfjs tensor. tfjs has no int64, so open slice ends are clamped to the int32
// maximum.

import * as tf from '@tensorflow/tfjs-core';
import type { Field } from './protobuf-fields.ts';

interface Stored {
  readonly shape: readonly number[];
  /** The file's dtype code. */
  readonly type: Field | undefined;
  readonly bytes: Field | undefined;
  /** The dtype codes of int32 and int64. */
  readonly whole: readonly [number, number];
}

export function tensorOf({ shape, type, bytes, whole: [short, long] }: Stored): tf.Tensor {
  const buffer = Uint8Array.from(bytes as Uint8Array).buffer;
  if (type === short) return tf.tensor(new Int32Array(buffer), [...shape], 'int32');
  if (type !== long) return tf.tensor(new Float32Array(buffer), [...shape], 'float32');
  const numbers = Array.from(new BigInt64Array(buffer), (value) => Math.min(Number(value), 2 ** 31 - 1));
  return tf.tensor(Int32Array.from(numbers), [...shape], 'int32');
}
