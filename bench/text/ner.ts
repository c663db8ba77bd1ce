// Named entity recognition (NER) on `example:names`: entity-level F1 of BERT in Thaw versus transformers with the same
// recipe. Takes 30 CPU minutes.
// Usage: `node --import tsx bench/text/ner.ts [--seeds 3] [--texts 400]`

import { parseArgs } from 'node:util';
import { taggedDefinitions } from '@thaw/datasets/examples/names.ts';
import { compare, inFolder, seedsFrom, trainThaw, trainTransformers, writeSets } from './text-accuracy.ts';

const [validated, tested] = [40, 600];

const { values } = parseArgs({ options: { seeds: { type: 'string' }, texts: { type: 'string', default: '400' } } });
const seeds = seedsFrom(values.seeds);
const trained = Number(values.texts);
const job = {
  task: 'tokenClassification',
  source: 'google-bert/bert-base-cased',
  recipe: { tokens: 64, blocks: 2, learningRate: 1e-4, batch: 16, epochs: 4 },
} as const;

await inFolder(async (folder) => {
  const texts = await taggedDefinitions(Math.ceil((trained + validated + tested) / 3), { what: 'a validation script' });
  const lines = texts.map((text) => JSON.stringify(text));
  const test = lines.splice(0, tested);
  await writeSets(folder, { test, validation: lines.splice(0, validated), train: lines.slice(0, trained) });
  const thaw = await trainThaw(folder, job, seeds);
  const transformers = await trainTransformers<number[]>(folder, 'ner.py', { ...job, seeds });
  const ours = thaw.map(({ entityF1 = Number.NaN }) => entityF1);
  compare(`entity F1 from ${trained} texts`, ours, transformers);
});
