// Replacements for tfjs operations that record each call instead of computing it. Any Thaw layer can thus be exported
// by tracing, without a second implementation. An operation that is missing here is rejected by name.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import { mathOps } from './math-ops.ts';
import { matmulConvOps } from './matmul-conv-ops.ts';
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
