// tfjs' operations, as layers call them, which write down what they are asked for instead of computing it. So whatever
// a layer of Thaw computes becomes a part of an exported file, without a second description of the layer. An operation
// that is not here is refused by its name.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Ops } from '@thaw/common/layers/layer-kind.ts';
import { numberOps } from './number-ops.ts';
import { productOps } from './product-ops.ts';
import type { Recording } from './recording.ts';
import { shapeOps } from './shape-ops.ts';

export type RecordingOps = ReturnType<typeof recordingOps>;

export function recordingOps(recording: Recording) {
  const shapes = shapeOps(recording);
  return { ...numberOps(recording), ...shapes, ...productOps(recording, shapes) };
}

/** The operations in the form in which layers take them: they see the shapes of tensors, hand them on, and no more. */
export function opsForLayers(own: RecordingOps): Ops {
  const ops = new Proxy(own, {
    get(all, name) {
      if (Object.hasOwn(all, name)) return all[name as keyof typeof all];
      throw new ThawError('NotSupported', `it computes ${String(name)}, for which the format has no operation`);
    },
  });
  return ops as unknown as Ops;
}
