// The cases of the local-steps benchmark that compare the defaults for large datasets with a baseline that has no local
// steps. Each dataset is just above a threshold, where an epoch has the fewest steps.

import type { Report } from '@thaw/results/report.ts';
import type { Fields } from '../../test/support/fixtures/tiny-job.ts';
import { type DatasetSource, largerDatasets } from './datasets.ts';

export interface LargeCase extends DatasetSource {
  readonly title: string;
  /** The job file without its data and seed. */
  readonly job: { readonly task: string; readonly model: Fields; readonly train?: Fields };
  /** Set if the baseline has the same batch size. Otherwise it has 8 shards. */
  readonly hasSameBatch?: true;
}

interface Outcome {
  readonly shards: number;
  /** The epochs of the last stage. */
  readonly epochs: number;
  readonly loss: number;
  readonly accuracy?: number | undefined;
}

export interface LargeDefaultsResult {
  readonly dataset: string;
  readonly title: string;
  /** One entry for each seed. */
  readonly base: readonly Outcome[];
  readonly scaled: readonly Outcome[];
}

const eurosat = {
  name: 'eurosat',
  repository: 'wongyufei1/AAI3001_EuroSAT',
  commit: 'ec3907fd9a75989f217ca05b16e94346aba54b50',
  paths: ['data/EuroSAT_RGB'],
  data: 'data',
};
const emojis = { ...largerDatasets.emotions, name: 'emojis', paths: ['datasets/emoji'] };
const images = {
  task: 'imageClassification',
  model: { source: 'hf:timm/mobilenetv3_small_100.lamb_in1k', input: { size: 64 } },
};
const texts = {
  task: 'textClassification',
  model: { source: 'hf:cross-encoder/ms-marco-TinyBERT-L2-v2', input: { tokens: 16 } },
};
const lastBlocks = { schedule: { preset: 'last-blocks' } };
/** The micro-batch of a large video job, which leads to that job's batch size, local steps and learning rate. */
function likeVideos(preset: string): LargeCase {
  return {
    ...emojis,
    title: `TweetEval emoji, \`${preset}\` as for 250,000 videos`,
    job: { ...texts, train: { microBatch: 2, schedule: { preset, epochs: 1 } } },
    hasSameBatch: true,
  };
}

export const largeCases: Readonly<Record<string, LargeCase>> = {
  'eurosat-head': { ...eurosat, title: 'EuroSAT, linear probe', job: images },
  'eurosat-unfrozen': { ...eurosat, title: 'EuroSAT, `last-blocks`', job: { ...images, train: lastBlocks } },
  'emojis-head': { ...emojis, title: 'TweetEval emoji, linear probe', job: texts },
  'emojis-unfrozen': { ...emojis, title: 'TweetEval emoji, `last-blocks`', job: { ...texts, train: lastBlocks } },
  'emojis-lora': {
    ...emojis,
    title: 'TweetEval emoji, `lp-lora`',
    job: { ...texts, train: { schedule: { preset: 'lp-lora' } } },
  },
  'emojis-video-lora': likeVideos('lp-lora'),
  'emojis-video-blocks': likeVideos('last-blocks'),
};

/** `run` adds the case's dataset to a job's `data`, and trains it. */
export async function compareDefaults(
  { job, title, hasSameBatch }: LargeCase,
  seeds: number,
  run: (job: Fields) => Promise<Report>,
): Promise<Omit<LargeDefaultsResult, 'dataset'>> {
  const outcomes = async (fields: Fields = {}, data: Fields = {}): Promise<Outcome[]> => {
    const all: Outcome[] = [];
    for (let seed = 1; seed <= seeds; seed++) {
      const { shards, stages, test } = await run({ ...job, data, train: { ...job.train, ...fields, seed } });
      all.push({ shards, epochs: stages.at(-1)?.epochs ?? 0, loss: test.loss, accuracy: test.accuracy });
    }
    return all;
  };
  const base = await (hasSameBatch ? outcomes({ localSteps: 1 }) : outcomes({}, { shards: 8 }));
  return { title, base, scaled: await outcomes() };
}
