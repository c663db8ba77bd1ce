// The tasks of the text-accuracy benchmark: their data, model and hyperparameters.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { TaskName } from '@thaw/common/task-names.ts';
import { exampleCountries } from '@thaw/datasets/examples/countries.ts';
import { chooseDefinitions, readDefinitions } from '@thaw/datasets/examples/definitions.ts';
import { taggedDefinitions } from '@thaw/datasets/examples/names.ts';
import { withPackage } from '@thaw/fetching/packages/fetch-package.ts';
import { definitionsPackage } from '@thaw/fetching/packages/package-pins.ts';
import { cacheDirectory } from '../../packages/setup/locations.mjs';

interface Recipe {
  readonly tokens: number;
  /** Number of final blocks that are trained with the head. */
  readonly blocks: number;
  readonly learningRate: number;
  /** Global batch size across both shards. */
  readonly batch: number;
  readonly epochs: number;
}

/** The JSONL lines of each split. */
type Splits = Record<'train' | 'validation' | 'test', string[]>;

export interface AccuracyCase {
  readonly title: string;
  readonly task: TaskName;
  readonly metric: string;
  /** Model name on the Hugging Face Hub. */
  readonly source: string;
  readonly recipe: Recipe;
  /** The baseline's script. */
  readonly script: string;
  splits(): Promise<Splits>;
}

const purpose = { what: 'a benchmark' };

export const accuracyCases: Readonly<Record<string, AccuracyCase>> = {
  'classes-200': classification({ perClass: 25, epochs: 8 }),
  'classes-2000': classification({ perClass: 250, epochs: 1 }),
  ner: {
    title: 'NER (F1), BERT',
    task: 'tokenClassification',
    metric: 'entityF1',
    source: 'google-bert/bert-base-cased',
    recipe: { tokens: 64, blocks: 2, learningRate: 1e-4, batch: 16, epochs: 4 },
    script: 'text/ner.py',
    splits: entities,
  },
  answers: {
    title: 'Question answering (exact match), DistilBERT',
    task: 'questionAnswering',
    metric: 'exactMatch',
    // Fine-tuned on SQuAD. Both sides keep its head.
    source: 'distilbert/distilbert-base-cased-distilled-squad',
    recipe: { tokens: 96, blocks: 1, learningRate: 1e-4, batch: 10, epochs: 2 },
    script: 'text/answers.py',
    splits: questions,
  },
  pairs: {
    title: 'Sentence pair classification, MiniLM',
    task: 'textClassification',
    metric: 'accuracy',
    source: 'cross-encoder/ms-marco-MiniLM-L6-v2',
    recipe: { tokens: 32, blocks: 1, learningRate: 3e-4, batch: 16, epochs: 3 },
    script: 'text/pairs.py',
    splits: pairs,
  },
};

/** WordNet definitions in eight classes, with 800 for testing. */
function classification({ perClass, epochs }: { perClass: number; epochs: number }): AccuracyCase {
  return {
    title: 'Text classification, DistilBERT',
    task: 'textClassification',
    metric: 'accuracy',
    source: 'distilbert/distilbert-base-uncased',
    recipe: { tokens: 24, blocks: 2, learningRate: 1e-4, batch: 16, epochs },
    script: 'text/few_labels.py',
    splits: () => wordNet({ test: 100, validation: 10, train: perClass }, ({ text, label }) => ({ text, label })),
  };
}

/** Whether a definition belongs to a word. Negatives stay within a category, so neither text alone reveals the class. */
function pairs(): Promise<Splits> {
  return wordNet({ test: 50, validation: 6, train: 100 }, ({ word, text }, i, all) => {
    // Two neighbors in a split swap definitions, and the next two keep theirs.
    const other = all[i % 4 < 2 ? i + 1 - 2 * (i % 2) : i] ?? { text };
    return { text: word, text_pair: other.text, label: other.text === text ? 'its own' : 'of another word' };
  });
}

type Definition = ReturnType<typeof chooseDefinitions>[number];

/** The split sizes are per category. */
async function wordNet(
  { test, validation, train }: Record<keyof Splits, number>,
  toSample: (definition: Definition, index: number, all: readonly Definition[]) => object,
): Promise<Splits> {
  const perCategory = test + validation + train;
  const all = await withPackage(definitionsPackage, purpose, async (unpacked) =>
    readDefinitions(await readFile(path.join(unpacked, 'package', 'dict', 'data.noun'), 'utf8')),
  );
  const splits: Splits = { test: [], validation: [], train: [] };
  for (const [i, sample] of chooseDefinitions(all, perCategory).map(toSample).entries()) {
    const position = i % perCategory;
    const split = position < test ? 'test' : position < test + validation ? 'validation' : 'train';
    splits[split].push(JSON.stringify(sample));
  }
  return splits;
}

/** The texts of example:names. */
async function entities(): Promise<Splits> {
  const [train, validation, test] = [400, 40, 600];
  const texts = await taggedDefinitions(Math.ceil((train + validation + test) / 3), purpose);
  const lines = texts.map((text) => JSON.stringify(text));
  return { test: lines.splice(0, test), validation: lines.splice(0, validation), train: lines.slice(0, train) };
}

/** example:country-questions, split by passage. Four consecutive questions share one. */
async function questions(): Promise<Splits> {
  const lines = (await readFile(await exampleCountries(cacheDirectory(process.env)), 'utf8')).trim().split('\n');
  return { train: lines.splice(0, 200), validation: lines.splice(0, 20), test: lines };
}
