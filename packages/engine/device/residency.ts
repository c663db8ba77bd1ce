// Converts between the tfjs tensors that programs compute with and the device tensors that they share with training.

import * as tf from '@tensorflow/tfjs-core';
import type { TensorflowBackend } from '../tensorflow/backend.ts';
import type { Device, DeviceTensor } from './device.ts';

export interface Residency {
  readonly device: Device;
  /** Returns a tfjs tensor that owns the device tensor. */
  adopt(tensor: DeviceTensor): tf.Tensor;
  /** Returns the device tensor that a tfjs tensor owns. */
  of(tensor: tf.Tensor): DeviceTensor;
  /** Disposes a tfjs tensor, and returns its device tensor, which the caller then owns. */
  release(tensor: tf.Tensor): DeviceTensor;
}

export function residencyOf(backend: TensorflowBackend): Residency | null {
  const { device } = backend;
  if (!device) return null;
  return {
    device,
    adopt: (tensor) => tf.engine().makeTensorFromTensorInfo(backend.adopt(tensor, device)),
    of: ({ dataId }) => backend.residentOf(dataId, device),
    release(tensor) {
      try {
        return device.share(backend.residentOf(tensor.dataId, device));
      } finally {
        tensor.dispose();
      }
    },
  };
}
