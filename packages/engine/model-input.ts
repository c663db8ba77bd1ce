// Feeds samples to a graph. A device receives pixels as bytes, a quarter of their size as floats, and looks them up in
// the host's normalization table, so both give the same values.

import * as tf from '@tensorflow/tfjs-core';
import type { ToInput } from '@thaw/tasks/modalities/modality.ts';
import type { DeviceTrace, Feed } from './tensor-function.ts';

export function feedSamples<Argument>(
  toInput: ToInput,
  rowsOf: (argument: Argument) => Uint8Array,
  feed: Feed<Argument>,
  trace: DeviceTrace<Argument> | null,
): tf.Tensor {
  if (!trace || !toInput.pixels) return feed((argument) => toInput(tf, rowsOf(argument)));
  const { ops, compiler } = trace;
  const { sampleShape, table, isBgr } = toInput.pixels;
  const bytes = trace.feed((argument) => {
    const values = rowsOf(argument);
    return { dtype: 'uint8', shape: [values.length / 3, 3], values };
  });
  compiler?.beginFloat32();
  const rgb = ops.cast(bytes, 'float32');
  const ordered = isBgr ? ops.op('ReverseV2', [rgb, ops.vector([1])]) : rgb;
  // The offsets are added as floats, because TensorFlow computes int32 arithmetic on the host.
  const indices = ops.cast(ops.add(ordered, ops.vector([0, 256, 512], 'float32')), 'int32');
  const input = trace.tensorOf(ops.reshape(ops.gather(ops.vector(table, 'float32'), indices), [-1, ...sampleShape]));
  return compiler?.end(input) ?? input;
}
