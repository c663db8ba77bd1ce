import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import type { Prediction } from '@thaw/trainer/inference/messages.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { byteTokenizer } from '../../../test/support/fixtures/tiny-texts.ts';
import { answerSamples, type SampleAnswer } from './answer-samples.ts';
import type { AskedSample } from './asked-rows.ts';
import type { FoundRegions } from './found-regions.ts';
import type { Result } from './open-result.ts';

interface Asking {
  readonly samples?: readonly AskedSample[];
  readonly regions?: FoundRegions;
}

const aSample = (name: string): AskedSample => ({ name, file: name, rows: [name] });

/** The answers of a network that says the same of each row, and how many rows it was given each time. */
async function ask(model: Partial<Result>, said: Prediction, { samples = [aSample('a')], regions }: Asking = {}) {
  const result = { graph: { layers: [] }, labels: ['cat', 'dog'], ...model } as Result;
  const [answers, sizes]: [SampleAnswer[], number[]] = [[], []];
  const predict = async (rows: readonly unknown[]) => {
    sizes.push(rows.length);
    return rows.map(() => said);
  };
  for await (const one of answerSamples(samples, { result, inference: { predict }, regions: regions ?? null })) {
    answers.push(one);
  }
  return { answers, sizes, fields: answers[0]?.answer?.fields };
}

const predicted = { kind: 'predicted', outputs: Float32Array.of(0.25, 0.75) } as const;

test('each label counts from its own threshold on, and a text says where it was cut', async () => {
  const cut = { tokens: 64, read: 48 };
  const { fields } = await ask({ task: 'textTagging', thresholds: [0.2, 0.9] }, { ...predicted, cut });
  assert.deepEqual(fields, { labels: ['cat'], probabilities: { cat: 0.25, dog: 0.75 }, cut });
});

test('an answer comes with what was seen of its picture', async () => {
  const seen = { size: { width: 8, height: 2 } };
  const regions = { seen: async () => seen } as never;
  const [found] = (await ask({ task: 'imageClassification' }, predicted, { regions })).answers;
  assert.equal(found?.answer && found.seen, seen);
});

test('clips are asked about together and long videos one by one, and what cannot be read has its reason', async () => {
  const samples = ['a', 'b'].map(aSample);
  for (const [task, sizes] of [
    ['videoClassification', [2]],
    ['actionDetection', [1, 1]],
  ] as const) {
    const found = await ask({ task }, { kind: 'unreadable', reason: 'is torn' }, { samples });
    assert.deepEqual(found.sizes, sizes);
    assert.deepEqual(
      found.answers,
      samples.map((sample) => ({ sample, answer: null, reason: 'is torn' })),
    );
  }
});

test('names are found among the words of the piece that a text is, not of its whole file', async (context) => {
  const folder = await temporaryFolder(context);
  const [file = '', tokenizer = '', config = ''] = ['texts', 'a.json', 'b.json'].map((name) => path.join(folder, name));
  await writeFiles('/', { [file]: 'Bob Ada Eve', [tokenizer]: JSON.stringify(byteTokenizer()), [config]: '{}' });
  const preprocessing = { tokens: 8, hasWords: true, tokenizer: { tokenizer, config } };
  const outputs = Float32Array.from({ length: 8 * 3 }, (_, i) => (i % 3 === 1 ? 1 : 0));
  const samples = [{ ...aSample(file), piece: { offset: 4, bytes: 3 } }];
  const model = { task: 'tokenClassification', labels: ['O', 'B-PER', 'I-PER'], preprocessing } as const;
  const { fields } = await ask(model, { kind: 'predicted', outputs }, { samples });
  assert.deepEqual(fields, { entities: [{ class: 'PER', text: 'Ada', start: 0, end: 3, score: 1 }] });
});
