// The rules that need neither the model nor the dataset. They select how those are read.

import { actualSize } from '@thaw/common/data/size-factor.ts';
import type { JobSpec } from '../schema/job.ts';
import { hasClips } from './input-rules.ts';
import type { Rule } from './rule.ts';
import { applyRules } from './rule.ts';

export interface JobOptions {
  readonly groupsDuplicates?: true;
  readonly groupsBucketDuplicates?: true;
  readonly keepsClassShares?: true;
  readonly heldOutMax?: number;
  readonly readsAnimations?: true;
  readonly hasSearchFolds?: true;
  readonly mayBucket?: true;
  readonly hasNerConventions?: true;
  readonly mayProbe?: true;
  readonly choosesModel?: true;
  readonly keepsHeadAtDepth?: true;
}

type Spec = Pick<JobSpec, 'task' | 'defaults'>;

export function optionsOf(spec: Spec): JobOptions {
  return applyRules(optionRules, {}, { spec });
}

export const optionRules: readonly Rule<JobOptions, { readonly spec: Spec }>[] = [
  {
    name: 'model-trial',
    since: 4,
    when: '`thaw init` on videos or semantic segmentation',
    sets: 'the backbone, by a trial on the data',
    why: 'No backbone is the best in every domain.',
    apply: (options) => ({ ...options, choosesModel: true }),
  },
  {
    name: 'duplicates',
    since: 2,
    when: 'local samples are exact duplicates',
    sets: 'one split and fold for them',
    why: 'A copy in the test set inflates the metrics.',
    apply: (options) => ({ ...options, groupsDuplicates: true }),
  },
  {
    name: 'bucket-duplicates',
    since: 5,
    when: 'objects in a bucket are exact duplicates',
    sets: 'one split and fold for them',
    why: 'A copy in the test set inflates the metrics.',
    apply: (options) => ({ ...options, groupsBucketDuplicates: true }),
  },
  {
    name: 'long-tail',
    since: 6,
    when: 'most classes are too small to stratify',
    sets: 'the full share of validation and test samples for the others',
    why: 'The metrics would ignore the most common classes.',
    apply: (options) => ({ ...options, keepsClassShares: true }),
  },
  {
    name: 'bounded-splits',
    since: 7,
    when: 'Thaw splits a video dataset without given fractions, folds or `repeat`',
    sets: 'at most 10,000 validation and 10,000 test clips',
    why: 'They measure an accuracy to half a point, and the rest can train.',
    apply: (options, { spec }) => (hasClips(spec) ? { ...options, heldOutMax: actualSize(10_000) } : options),
  },
  {
    name: 'animations',
    since: 5,
    when: 'a video dataset has animated GIFs',
    sets: 'a clip for each',
    why: 'Some datasets have no other format.',
    apply: (options) => ({ ...options, readsAnimations: true }),
  },
  {
    name: 'search-folds',
    since: 5,
    when: 'video classification has groups',
    sets: 'folds of the head search that keep groups together',
    why: 'The search must score on unseen groups.',
    apply: (options, { spec }) =>
      spec.task === 'videoClassification' ? { ...options, hasSearchFolds: true } : options,
  },
  {
    name: 'pinned-depth',
    since: 6,
    when: '`model.cut` ends a video transformer between two blocks',
    sets: 'the same head as at the full depth',
    why: 'The features have the same shape and normalization.',
    apply: (options) => ({ ...options, keepsHeadAtDepth: true }),
  },
  {
    name: 'length-buckets',
    since: 3,
    when: 'texts differ in length',
    sets: 'padding to their length bucket',
    why: 'Padding costs time.',
    apply: (options) => ({ ...options, mayBucket: true }),
  },
  {
    name: 'ner-conventions',
    since: 4,
    when: 'the task is NER',
    sets: 'Viterbi decoding, and hashtags and usernames as single words',
    why: 'Both prevent partial entities.',
    apply: (options) => ({ ...options, hasNerConventions: true }),
  },
  {
    name: 'head-first',
    since: 2,
    when: 'a preset starts with the head alone',
    sets: 'mean pooling in text encoders, and enables the rules for the probe',
    why: 'A frozen [CLS] token is a weak feature.',
    apply: (options) => ({ ...options, mayProbe: true }),
  },
];
