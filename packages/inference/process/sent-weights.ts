// How weights reach an inference process. Large ones are not sent: the process inherits their open files and reads them
// itself, also where a file has been removed or replaced since.

import { storedFormOf } from '@thaw/common/tensors/large-tensor.ts';
import { tensorAt } from '@thaw/common/tensors/safetensors-file.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { SentTensor } from './messages.ts';

/** The first inherited file's descriptor in the inference process, after stdin, stdout, stderr and the IPC channel. */
const firstDescriptor = 4;

/** Descriptors of the open files that contain the weights. */
export function descriptorsOf(weights: Weights): number[] {
  return [...new Set([...weights.values()].flatMap((tensor) => storedFormOf(tensor)?.location?.file.descriptor ?? []))];
}

/** A tensor as it is sent to a process that has inherited these files. */
export function asSent(tensor: Tensor, descriptors: readonly number[]): SentTensor {
  const { type, location } = storedFormOf(tensor) ?? {};
  if (!type || !location) return { shape: tensor.shape, data: tensor.data };
  const descriptor = firstDescriptor + descriptors.indexOf(location.file.descriptor);
  return { type, location: { ...location, file: { ...location.file, descriptor } } };
}

export function asReceived(sent: SentTensor): Tensor {
  return 'location' in sent ? tensorAt(sent.location, sent.type) : sent;
}
