// Gives the head stages of a large video job their own number of shards, so that their batch does not follow the shards that
// other stages need. plan/head-batches.ts then merges these shards (ADR 52).

import { baseShards } from '../schema/data.ts';
import { hasClips } from './input-rules.ts';
import { eachStage, type StageRule } from './stage-draft.ts';

export const headShards: StageRule = {
  name: 'head-shards',
  since: 7,
  when: '`more-shards` applies to a video job with a preset',
  sets: 'a number of shards for the head stages alone',
  why: "A head's batch must not depend on the shards that LoRA needs.",
  apply: eachStage(({ select }, { spec, preset, shards }) => {
    // All presets get the same head stage, so that one job can reuse another's.
    const isHead = preset !== undefined && select.every((pattern) => pattern.startsWith('head/'));
    return isHead && hasClips(spec) && shards > baseShards(spec.data) ? { shards } : null;
  }),
};
