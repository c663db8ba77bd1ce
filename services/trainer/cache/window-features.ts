// Features of samples that a model processes in temporal windows. Each window is computed and cached separately, and
// the trainable layers receive all windows of a sample together.

import type { FeatureSource } from './feature-source.ts';
import { refKey, type SampleRef } from './level.ts';
import type { SampleWindows } from './sample-windows.ts';

/** Wraps a source of per-window features as a source of per-sample features. */
export function featuresOfWindows(source: FeatureSource, { of: windowsOf, count }: SampleWindows): FeatureSource {
  const allOf = (samples: readonly SampleRef[]): SampleRef[] => {
    const found = new Map<string, SampleRef>();
    for (const window of samples.flatMap((sample) => windowsOf(sample))) found.set(refKey(window), window);
    return [...found.values()];
  };
  return {
    fill: (samples, later = []) => source.fill(allOf(samples), allOf(later)),
    share: (samples) => source.share(allOf(samples)),
    prepare: (samples, upcoming = []) => source.prepare(allOf(samples), allOf(upcoming)),
    rows(samples, rows) {
      const windows = samples.map((sample) => windowsOf(sample));
      const all = windows.flat();
      const found = source.rows(all, all.length);
      const floats = found.features.length / Math.max(1, all.length);
      const features = new Float32Array(rows * count * floats);
      let at = 0;
      const present = windows.map(({ length }, row) => {
        features.set(found.features.subarray(at * floats, (at + length) * floats), row * count * floats);
        at += length;
        return found.present.slice(at - length, at).some(Boolean);
      });
      return { features, present };
    },
  };
}
