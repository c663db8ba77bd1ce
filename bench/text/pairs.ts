// Text pair classification: a small BERT passage ranker in Thaw versus transformers' Trainer with the same recipe. The
// task is whether a WordNet definition belongs to a word. Half of the pairs get the definition of another word of the
// same category by a fixed rule, so neither text alone reveals the class. Takes 10 CPU minutes.
// Usage: `node --import tsx bench/text/pairs.ts [--seeds 3]`

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { chooseDefinitions, readDefinitions } from '@thaw/datasets/examples/definitions.ts';
import { withPackage } from '@thaw/fetching/packages/fetch-package.ts';
import { definitionsPackage } from '@thaw/fetching/packages/package-pins.ts';
import { compare, inFolder, type Sets, seedsFrom, trainThaw, trainTransformers, writeSets } from './text-accuracy.ts';

/** Words in each of eight categories. The first ones form the test and validation sets. */
const [testPerKind, validationPerKind, trainPerKind] = [50, 6, 100];
const job = {
  task: 'textClassification',
  source: 'cross-encoder/ms-marco-MiniLM-L6-v2',
  recipe: { tokens: 32, blocks: 1, learningRate: 3e-4, batch: 16, epochs: 3 },
} as const;

const { values } = parseArgs({ options: { seeds: { type: 'string' } } });
const seeds = seedsFrom(values.seeds);

await inFolder(async (folder) => {
  await writeSets(folder, await pairs());
  const thaw = await trainThaw(folder, job, seeds);
  const trainer = await trainTransformers<number[]>(folder, 'pairs.py', { ...job, seeds });
  compare(
    'accuracy on word-definition pairs',
    thaw.map(({ accuracy = Number.NaN }) => accuracy),
    trainer,
  );
});

async function pairs(): Promise<Sets> {
  const perKind = testPerKind + validationPerKind + trainPerKind;
  const all = await withPackage(definitionsPackage, { what: 'a validation script' }, async (unpacked) =>
    readDefinitions(await readFile(path.join(unpacked, 'package', 'dict', 'data.noun'), 'utf8')),
  );
  const chosen = chooseDefinitions(all, perKind);
  const sets = { test: [] as string[], validation: [] as string[], train: [] as string[] };
  for (const [i, { word, text }] of chosen.entries()) {
    const place = i % perKind;
    const set = place < testPerKind ? 'test' : place < testPerKind + validationPerKind ? 'validation' : 'train';
    // Two neighbors in a split swap definitions, and the next two keep theirs.
    const other = chosen[i % 4 < 2 ? i + 1 - 2 * (i % 2) : i] ?? { text };
    const label = other.text === text ? 'its own' : 'of another word';
    sets[set].push(JSON.stringify({ text: word, text_pair: other.text, label }));
  }
  return sets;
}
