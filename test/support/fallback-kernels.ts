// Falls back to the plain JavaScript backend for TensorFlow kernels that only tests need, such as those of tfjs-layers
// and the oracle.

import * as tf from '@tensorflow/tfjs-core';

/** Both backends must already be registered. */
export function registerFallbackKernels(): void {
  for (const { kernelName, kernelFunc } of tf.getKernelsForBackend('cpu')) {
    if (tf.getKernel(kernelName, 'tensorflow')) continue;
    tf.registerKernel({ kernelName, backendName: 'tensorflow', kernelFunc: fallbackKernel(kernelFunc) });
  }
}

function fallbackKernel(compute: tf.KernelFunc): tf.KernelFunc {
  return ({ inputs, attrs, backend }) => {
    const [own, lender] = [backend as tf.KernelBackend, tf.findBackend('cpu')];
    const moved = (from: tf.KernelBackend, to: tf.KernelBackend, one: tf.TensorInfo): tf.TensorInfo => {
      const values = from.readSync(one.dataId) as tf.BackendValues;
      return { ...one, dataId: to.write(values, one.shape, one.dtype) };
    };
    const given = Object.entries(inputs).flatMap(([name, one]) => (one ? [[name, moved(own, lender, one)]] : []));
    const isList = Array.isArray(inputs);
    const arguments_ = isList ? given.map(([, one]) => one) : Object.fromEntries(given);
    const computed = compute({ inputs: arguments_, ...(attrs && { attrs }), backend: lender });
    const outputs = [computed].flat().map((output) => moved(lender, own, output));
    return Array.isArray(computed) ? outputs : (outputs[0] as tf.TensorInfo);
  };
}
