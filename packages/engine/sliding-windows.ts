// Runs a temporal head over a sample of any length, in parts that overlap by half. Inference and evaluation share it.

import type { StageProgram } from './engine.ts';

interface WindowFeatures {
  readonly features: readonly Float32Array[];
  readonly blockSize: number;
  /** Number of windows per part. */
  readonly count: number;
}

/** Computes the outputs for each time step from the features of all windows. */
export function predictWindows(program: StageProgram, { features, blockSize, count }: WindowFeatures): Float32Array {
  const floats = features[0]?.length ?? 0;
  const stride = Math.ceil(count / 2);
  const parts = Math.max(1, Math.ceil((features.length - count) / stride) + 1);
  let joined = new Float32Array();
  for (let first = 0; first < parts; first += blockSize) {
    const rows = new Float32Array(blockSize * count * floats);
    const partsInBlock = Math.min(blockSize, parts - first);
    for (let part = 0; part < partsInBlock; part++) {
      const windows = features.slice((first + part) * stride, (first + part) * stride + count);
      for (const [i, window] of windows.entries()) rows.set(window, (part * count + i) * floats);
    }
    const outputs = program.outputs(rows);
    const outputsPerWindow = outputs.length / blockSize / count;
    if (joined.length === 0) joined = new Float32Array(features.length * outputsPerWindow);
    for (let part = 0; part < partsInBlock; part++) {
      const at = (first + part) * stride;
      // The first part is used from its start; later parts take over where their center is nearer than the last.
      const from = first + part === 0 ? 0 : Math.floor((count - stride) / 2);
      const until = Math.min(count, features.length - at);
      const partOutputs = outputs.subarray(
        (part * count + from) * outputsPerWindow,
        (part * count + until) * outputsPerWindow,
      );
      joined.set(partOutputs, (at + from) * outputsPerWindow);
    }
  }
  return joined;
}
