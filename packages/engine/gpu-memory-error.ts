// Recognizes GPU out-of-memory errors, and suggests the settings that reduce memory for the failed computation.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';

/** Messages of TensorFlow's allocator, of XLA, of a failed upload, of the driver, and of cuBLAS and cuDNN. */
const outOfMemory =
  /OOM when allocating .*GPU|Out of memory while trying to allocate|failed to allocate (memory|the scratch space)|Dst tensor is not initialized|CUDA_ERROR_OUT_OF_MEMORY|(CUDA|cuda).*out of memory|_STATUS_\w*ALLOC(ATION)?_FAILED/;

const otherRemedies =
  'If other processes use the GPU (see nvidia-smi), stop them and resume the run. `thaw plan` estimates GPU memory';

/** The error for a message of TensorFlow; null if the message has another cause. */
export function gpuMemoryError(message: string): ThawError | null {
  if (!outOfMemory.test(message)) return null;
  return new ThawError(
    'GpuOutOfMemory',
    'the GPU ran out of memory while loading the model or running a forward pass. Use a smaller model or a smaller ' +
      `model.input (size, frames or tokens); train.microBatch has no effect here. ${otherRemedies}`,
    { cause: new Error(`TensorFlow: ${message}`) },
  );
}

/** Runs a training computation. If the GPU is out of memory, the error names the remedies for training. */
export function withTrainingRemedies<T>(microBatch: number, train: () => T): T {
  try {
    return train();
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.code !== 'GpuOutOfMemory') throw thrown;
    throw new ThawError(
      'GpuOutOfMemory',
      `the GPU ran out of memory while training on a micro-batch of ${plural(microBatch, 'sample')}. Lower train.microBatch ` +
        'or data.shards (a trainer holds one gradient per shard), add trainers, unfreeze fewer layers, or train LoRA ' +
        `adapters (model.adapters). ${otherRemedies}`,
      { cause: thrown.cause },
    );
  }
}
