// Text classification with few labels: DistilBERT in Thaw versus transformers' Trainer with the same recipe, and versus
// a bag of words. The texts are WordNet definitions in eight classes, with 800 for testing. Takes 30 CPU minutes for
// 200 and 2000 labels.
// Usage: `node --import tsx bench/text/few-labels.ts [LABELS…] [--seeds 3]`

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { chooseDefinitions, readDefinitions } from '@thaw/datasets/examples/definitions.ts';
import { withPackage } from '@thaw/fetching/packages/fetch-package.ts';
import { definitionsPackage } from '@thaw/fetching/packages/package-pins.ts';
import {
  compare,
  inFolder,
  percent,
  type Sets,
  seedsFrom,
  trainThaw,
  trainTransformers,
  writeSets,
} from './text-accuracy.ts';

const [classes, testPerClass, validationPerClass] = [8, 100, 10];

const { values, positionals } = parseArgs({ allowPositionals: true, options: { seeds: { type: 'string' } } });
const seeds = seedsFrom(values.seeds);

for (const labels of positionals.length > 0 ? positionals.map(Number) : [200, 2000]) {
  const job = {
    task: 'textClassification',
    source: 'distilbert/distilbert-base-uncased',
    recipe: { tokens: 24, blocks: 2, learningRate: 1e-4, batch: 16, epochs: labels < 1000 ? 8 : 1 },
  } as const;
  await inFolder(async (folder) => {
    await writeSets(folder, await definitions(Math.ceil(labels / classes)));
    const thaw = await trainThaw(folder, job, seeds);
    const { trainer, words } = await trainTransformers<{ trainer: number[]; words: number }>(folder, 'few_labels.py', {
      ...job,
      seeds,
    });
    const ours = thaw.map(({ accuracy = Number.NaN }) => accuracy);
    compare(`accuracy from ${labels} labels`, ours, trainer, `, a bag of words ${percent(words)} %`);
  });
}

async function definitions(trainPerClass: number): Promise<Sets> {
  const perClass = testPerClass + validationPerClass + trainPerClass;
  const all = await withPackage(definitionsPackage, { what: 'a validation script' }, async (unpacked) =>
    readDefinitions(await readFile(path.join(unpacked, 'package', 'dict', 'data.noun'), 'utf8')),
  );
  const sets = { test: [] as string[], validation: [] as string[], train: [] as string[] };
  for (const [i, { text, label }] of chooseDefinitions(all, perClass).entries()) {
    const place = i % perClass;
    const set = place < testPerClass ? 'test' : place < testPerClass + validationPerClass ? 'validation' : 'train';
    sets[set].push(JSON.stringify({ text, label }));
  }
  return sets;
}
