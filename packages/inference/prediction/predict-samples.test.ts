import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { byteTokenizer } from '../../../test/support/fixtures/tiny-texts.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { Prediction } from '../process/messages.ts';
import type { Localizer } from './localizer.ts';
import type { InputSample } from './model-inputs.ts';
import { predictSamples, type SamplePrediction, undecodedWarnings } from './predict-samples.ts';

interface Asking {
  readonly samples?: readonly InputSample[];
  readonly regions?: Localizer;
}

const aSample = (name: string): InputSample => ({ name, file: name, rows: [name] });

/** Returns the predictions of a constant model and the size of each request. */
async function ask(model: Partial<TrainedModel>, said: Prediction, { samples = [aSample('a')], regions }: Asking = {}) {
  const result = { graph: { layers: [] }, labels: ['cat', 'dog'], ...model } as TrainedModel;
  const [answers, sizes]: [SamplePrediction[], number[]] = [[], []];
  const predict = async (rows: readonly unknown[]) => {
    sizes.push(rows.length);
    return rows.map(() => said);
  };
  for await (const one of predictSamples(samples, { result, inference: { predict }, regions: regions ?? null })) {
    answers.push(one);
  }
  return { answers, sizes, fields: answers[0]?.prediction?.fields };
}

const predicted = { kind: 'predicted', outputs: Float32Array.of(0.25, 0.75) } as const;

test('a multi-label prediction applies a separate threshold to each label', async () => {
  const cut = { tokens: 64, read: 48 };
  const { fields } = await ask({ task: 'textTagging', thresholds: [0.2, 0.9] }, { ...predicted, cut });
  assert.deepEqual(fields, { labels: ['cat'], probabilities: { cat: 0.25, dog: 0.75 }, cut });
});

test('a video prediction lists the time ranges that could not be decoded', async () => {
  const undecoded = [{ start: 10, end: 75.5, reason: 'is torn', concealed: false }];
  const { fields } = await ask({ task: 'videoClassification' }, { ...predicted, undecoded });
  assert.deepEqual(fields?.undecoded, undecoded);
  assert.match(undecodedWarnings('a.mp4', undecoded), /^warning: a\.mp4 .* 0:10\.0 to 1:15\.5, .*: is torn\n$/);
  assert.equal(undecodedWarnings('a.mp4'), '');
});

test("the prediction for an image includes the image's size before resizing", async () => {
  const seen = { size: { width: 8, height: 2 } };
  const regions = { seen: async () => seen } as never;
  const [found] = (await ask({ task: 'imageClassification' }, predicted, { regions })).answers;
  assert.equal(found?.prediction && found.seen, seen);
});

test('video classification predicts several videos per batch, but action detection predicts one at a time', async () => {
  const samples = ['a', 'b'].map(aSample);
  for (const [task, sizes] of [
    ['videoClassification', [2]],
    ['actionDetection', [1, 1]],
  ] as const) {
    const found = await ask({ task }, { kind: 'unreadable', reason: 'is torn' }, { samples });
    assert.deepEqual(found.sizes, sizes);
    assert.deepEqual(
      found.answers,
      samples.map((sample) => ({ sample, prediction: null, reason: 'is torn' })),
    );
  }
});

test("NER offsets are relative to the sample's text, not to the file that contains the text", async (context) => {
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
