// Registers a kernel for the tfjs wasm backend as a composition of existing kernels. tfjs pauses the gradient tape
// while a kernel runs, so the inner operations are not recorded.

import * as tf from '@tensorflow/tfjs-core';

export const wasmBackend = 'wasm';

/** A kernel's inputs by the names that tfjs gives them. */
export type Inputs = Readonly<Record<string, tf.Tensor>>;

/** Replaces the named kernel with a composition, keeping its setup function. `compose` need not dispose tensors. */
export function composeKernel<Attributes extends object>(
  kernelName: string,
  compose: (inputs: Inputs, attributes: Attributes) => tf.Tensor,
): void {
  const replaced = tf.getKernel(kernelName, wasmBackend);
  if (replaced) tf.unregisterKernel(kernelName, wasmBackend);
  tf.registerKernel({
    ...replaced,
    kernelName,
    backendName: wasmBackend,
    kernelFunc: ({ inputs, attrs, backend }) =>
      tf.tidy(() => compose(tensorsOf(inputs, backend as tf.KernelBackend), attrs as unknown as Attributes)),
  });
}

/** Makes tensors for the composition over the same data, which still belongs to the kernel's caller. */
function tensorsOf(inputs: tf.NamedTensorInfoMap, backend: tf.KernelBackend): Inputs {
  const tensors: Record<string, tf.Tensor> = {};
  for (const [name, info] of Object.entries(inputs)) {
    if (info === undefined) continue;
    backend.incRef(info.dataId);
    tensors[name] = tf.engine().makeTensorFromTensorInfo(info);
  }
  return tensors;
}
