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
  const isPresent = (sample: SampleRef): boolean => windowsOf(sample).some(source.isPresent);
  return {
    fill: (samples, purpose) => source.fill(allOf(samples), purpose),
    beginSharing: (samples) => source.beginSharing(allOf(samples)),
    countUnshared: (samples) => source.countUnshared(allOf(samples)),
    share: (samples, upcoming) => source.share(allOf(samples), allOf(upcoming)),
    prepare: (samples, upcoming) =>
      source.prepare(allOf(samples), upcoming && ((windows) => allOf(upcoming(Math.ceil(windows / count))))),
    rows(samples, rows, into) {
      const windows = samples.map((sample) => windowsOf(sample));
      const all = windows.flat();
      const found = source.rows(all, all.length);
      const floats = found.features.length / Math.max(1, all.length);
      const features = into?.fill(0) ?? new Float32Array(rows * count * floats);
      let at = 0;
      for (const [row, { length }] of windows.entries()) {
        features.set(found.features.subarray(at * floats, (at + length) * floats), row * count * floats);
        at += length;
      }
      return { features, present: samples.map(isPresent) };
    },
    isPresent,
  };
}
