// Implements 3D operations on clips, [clips, frames, height, width, channels], with 2D operations applied per frame and
// along time. Engines therefore need only 2D kernels, and clips inherit their numerics and gradients.

import type * as tf from '@tensorflow/tfjs-core';
import { elementsOf, type Tensor } from '@thaw/common/tensors/tensor.ts';
import type { Ops } from './layer-kind.ts';

/** Height, width and channels of an image. */
type ImageShape = [number, number, number];

/** Applies a 2D operation to every frame: `compute` receives [clips x frames, height, width, channels]. */
export function eachFrame(ops: Ops, clips: tf.Tensor, compute: (images: tf.Tensor4D) => tf.Tensor): tf.Tensor {
  const [count = 0, frames = 0, ...frame] = clips.shape;
  const computed = compute(ops.reshape<tf.Rank.R4>(clips, [count * frames, ...(frame as ImageShape)]));
  return ops.reshape(computed, [count, frames, ...computed.shape.slice(1)]);
}

/** Applies a 2D operation along time: `compute` receives [clips, frames, 1, values per frame]. */
export function alongTime(ops: Ops, clips: tf.Tensor, compute: (columns: tf.Tensor4D) => tf.Tensor): tf.Tensor {
  const [count = 0, frames = 0, ...frame] = clips.shape;
  const frameSize = elementsOf(frame);
  const computed = compute(ops.reshape(clips, [count, frames, 1, frameSize]) as tf.Tensor4D);
  return ops.reshape(computed, [count, computed.shape[1] as number, ...frame]);
}

/** How a window slides along time. */
export interface TimeWindow {
  readonly window: number;
  readonly stride: number;
  readonly dilation: number;
  /** How many frames are added before and after the clip. */
  readonly pad: readonly [number, number];
  /** Whether padding replicates the first and last frame. Otherwise the clip is padded with zeros. */
  readonly repeatsEdges: boolean;
  /** How many frames the output has. */
  readonly frames: number;
}

/** The 2D convolution for one temporal offset of a 3D kernel. */
type Convolve = (images: tf.Tensor4D, kernel: tf.Tensor4D) => tf.Tensor;

/**
 * Computes a 3D convolution as the sum of one 2D convolution per temporal offset. A `kernel` without a time axis
 * applies to every offset, so the frames are summed first and convolved once.
 */
export function convolveFrames(
  ops: Ops,
  { clips, kernel, along }: { readonly clips: tf.Tensor; readonly kernel: tf.Tensor; readonly along: TimeWindow },
  convolve: Convolve,
): tf.Tensor {
  const offsetFrames = framesPerOffset(ops, clips, along);
  const sum = (parts: readonly tf.Tensor[]): tf.Tensor => parts.reduce((total, part) => ops.add(total, part));
  if (kernel.rank === 4) {
    return eachFrame(ops, sum(offsetFrames), (images) => convolve(images, kernel as tf.Tensor4D));
  }
  const shape = kernel.shape.slice(1) as [number, ...ImageShape];
  // tfjs cannot differentiate a split into a single part.
  const slices = along.window === 1 ? [kernel] : ops.split(kernel, along.window, 0);
  const kernels = slices.map((one) => ops.reshape<tf.Rank.R4>(one, shape));
  return sum(
    offsetFrames.map((frames, offset) =>
      eachFrame(ops, frames, (images) => convolve(images, kernels[offset] as tf.Tensor4D)),
    ),
  );
}

/** Returns the input frames for each temporal offset, each as [clips, output frames, height, width, channels]. */
function framesPerOffset(ops: Ops, clips: tf.Tensor, along: TimeWindow): tf.Tensor[] {
  const { window, stride, dilation, frames } = along;
  const [count = 0, length = 0, ...frame] = clips.shape;
  if (window === 1 && stride === 1) return [clips];
  const frameSize = elementsOf(frame);
  const padded = padFrames(ops, ops.reshape(clips, [count, length, frameSize]), along);
  return Array.from({ length: window }, (_, offset) => {
    const shifted = ops.slice3d(padded, [0, offset * dilation, 0], [count, frames * stride, frameSize]);
    if (stride === 1) return ops.reshape(shifted, [count, frames, ...frame]);
    const steps = ops.reshape<tf.Rank.R3>(shifted, [count, frames, stride * frameSize]);
    return ops.reshape(ops.slice3d(steps, [0, 0, 0], [count, frames, frameSize]), [count, frames, ...frame]);
  });
}

/** Pads clips of shape [clips, frames, values] along time. */
function padFrames(ops: Ops, clips: tf.Tensor3D, along: TimeWindow): tf.Tensor3D {
  const { window, stride, dilation, frames, pad, repeatsEdges } = along;
  const [count, length, frameSize] = clips.shape;
  const [before, after] = pad;
  // Pad to a whole stride after the last window. The extra frames are sliced off later.
  const trailing = Math.max(after, (window - 1) * dilation + frames * stride - before - length);
  if (before + trailing === 0) return clips;
  if (!repeatsEdges) return ops.pad3d(clips, [[0, 0], [before, trailing], [0, 0]]); // biome-ignore format: one pair an axis
  const frameAt = (offset: number): tf.Tensor3D => ops.slice3d(clips, [0, offset, 0], [count, 1, frameSize]);
  const first = Array<tf.Tensor3D>(before).fill(frameAt(0));
  const last = Array<tf.Tensor3D>(trailing).fill(frameAt(length - 1));
  return ops.concat3d([...first, clips, ...last], 1);
}

/**
 * Drops the time axis of a kernel [frames, height, width, inputs, outputs] that is constant over time. Other kernels
 * are returned unchanged.
 */
export function collapseTimeAxis(kernel: Tensor): Tensor {
  const [frames = 1, ...shape] = kernel.shape;
  if (shape.length !== 4) return kernel;
  const { data } = kernel;
  const frameSize = data.length / frames;
  for (let i = frameSize; i < data.length; i++) if (data[i] !== data[i - frameSize]) return kernel;
  return { shape, data: data.slice(0, frameSize) };
}
