// Question answering exact match after training on few examples: DistilBERT in Thaw versus transformers with the same
// recipe. The model was fine-tuned on SQuAD and keeps its head. The data is example:country-questions, split by
// passage. Takes 30 CPU minutes.
// Usage: `node --import tsx bench/text/answers.ts [--seeds 3]`

import { readFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { exampleCountries } from '@thaw/datasets/examples/countries.ts';
import { cacheDirectory } from '../../services/setup/locations.mjs';
import { compare, inFolder, percent, seedsFrom, trainThaw, trainTransformers, writeSets } from './text-accuracy.ts';

/** Number of training and validation questions, four per passage. */
const [trained, validated] = [200, 20];
const job = {
  task: 'questionAnswering',
  source: 'distilbert/distilbert-base-cased-distilled-squad',
  recipe: { tokens: 96, blocks: 1, learningRate: 1e-4, batch: 10, epochs: 2 },
} as const;

const { values } = parseArgs({ options: { seeds: { type: 'string' } } });
const seeds = seedsFrom(values.seeds);

await inFolder(async (folder) => {
  const lines = (await readFile(await exampleCountries(cacheDirectory(process.env)), 'utf8')).trim().split('\n');
  await writeSets(folder, {
    train: lines.slice(0, trained),
    validation: lines.slice(trained, trained + validated),
    test: lines.slice(trained + validated),
  });
  const thaw = await trainThaw(folder, job, seeds);
  const { before, after } = await trainTransformers<{ before: number; after: number[] }>(folder, 'answers.py', {
    ...job,
    seeds,
  });
  const ours = thaw.map(({ exactMatch = Number.NaN }) => exactMatch);
  compare('exact match', ours, after, `, before training ${percent(before)} %`);
});
