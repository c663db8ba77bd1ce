// Prepares a resumed job exactly as it was started. Values that can drift, such as a hub branch or a default of an
// older Thaw version, are pinned to their original values.

import { earlierRules } from '@thaw/common/data/earlier-rules.ts';
import { type PrepareOptions, prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { SavedJob } from './output/saved-job.ts';

/**
 * Prepares the job again and throws what prepareJob() throws. Whether it is still the same job is checked by
 * requireSameJob().
 */
export async function prepareAgain(given: PrepareOptions, saved: SavedJob): Promise<PreparedJob> {
  const { resolved, modelCommit: commit, jobDigest, dataDigest, defaults = 1 } = saved;
  const options: PrepareOptions = {
    ...given,
    defaults,
    overrides: { ...given.overrides, views: resolved.data.views, microBatch: resolved.train.microBatch },
    // The wasm engine is always available, even if TensorFlow has been installed since.
    ...(resolved.trainers.engine === 'wasm' && { hasTensorflow: false }),
    ...(commit !== undefined && { begunWith: { source: resolved.model.source, commit } }),
  };
  const current = await prepareJob(options).catch((thrown: unknown) => ({ thrown }));
  if ('manifest' in current && current.jobDigest === jobDigest) return current;
  // The rules also affect the model. If no version gives the same job, one with the same data shows what has changed.
  let withSameData = 'manifest' in current && current.manifest.digest === dataDigest ? current : undefined;
  for (const dataRules of earlierRules) {
    // If the older rules reject the dataset, it has changed anyway.
    const earlier = await prepareJob({ ...options, dataRules }).catch(() => null);
    if (earlier?.jobDigest === jobDigest) return earlier;
    if (earlier?.manifest.digest === dataDigest) withSameData ??= earlier;
  }
  if (withSameData) return withSameData;
  if ('thrown' in current) throw current.thrown;
  return current;
}
