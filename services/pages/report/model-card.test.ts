import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Format } from '@thaw/common/results/formats.ts';
import { someData, someTest } from '@thaw/coordinator/testing/some-page-data.ts';
import { modelCard } from './model-card.ts';

it('counts the stages that are in the result, and marks the one that was undone', () => {
  const { job, report } = someData();
  assert.match(modelCard(job, report, { origin: 'made up' }), /fine-tuned in 2 stages by Thaw/);
  const [head, block] = report.stages;
  assert.ok(head && block);
  const stages = [head, { ...block, rolledBack: { drop: 0.3, maxDrop: 0.1, toEpoch: 1 } }];
  const card = modelCard(job, { ...report, stages }, { origin: 'made up' });
  assert.match(card, /fine-tuned in 1 stage by Thaw/);
  assert.match(card, /^\| block \(rolled back\) \|/m);
});

it('keeps the name of a class in its cell', () => {
  const { job, report } = someData({ test: someTest(['a|b', 'c\nd']) });
  const card = modelCard(job, report, { origin: 'made up' });
  assert.equal(card.match(/^\| (a\\\|b|c d) \| 90\.0 %/gm)?.length, 2, card);
});

it('says what each class was trained on, and has no figures of one that the test set lacks', () => {
  const { job, report } = someData({ test: someTest(['a', 'b']) });
  const [a, b] = report.test.perClass ?? [];
  assert.ok(a && b);
  const perClass = [
    { ...a, samples: { train: 70, validation: 9, test: 8 } },
    { ...b, support: 0 },
  ];
  const card = modelCard(job, { ...report, test: { ...report.test, perClass } }, { origin: 'made up' });
  assert.match(card, /^\| a \| 90\.0 % .* \| 70 \|$/m);
  assert.match(card, /^\| b \| – \| – \| – \| 0 \| – \|$/m);
  assert.match(card, /^\| AUC \| – \|$/m);
});

it('names TensorFlow.js for pictures and not for clips, for which it has no layers', () => {
  const { job, report } = someData();
  assert.match(modelCard(job, report, { origin: 'made up' }), /tf\.loadLayersModel/);
  const preprocessing = { ...job.model.preprocessing, frames: 16, framesPerSecond: 12.5 };
  const ofClips = { ...job, task: 'videoClassification', model: { ...job.model, preprocessing } } as const;
  assert.doesNotMatch(modelCard(ofClips, report, { origin: 'made up' }), /tf\.loadLayersModel/);
});

it('has code for the formats that can hold the network, and no empty section for one that none can', () => {
  const { job, report } = someData();
  const card = (possible: readonly Format[]): string => modelCard(job, report, { origin: 'made up', possible });
  assert.match(card(['keras']), /^## In other programs$[\s\S]+^Keras, after `thaw model export/m);
  assert.doesNotMatch(card(['keras']), /timm|loadLayersModel\('http/);
  assert.doesNotMatch(card([]), /## In other programs/);
});

for (const [format, words] of [
  ['onnx', '`model/model.onnx`'],
  ['savedModel', 'tf.saved_model.load'],
  ['timm', 'timm.create_model'],
  ['transformers', 'AutoModelForImageClassification'],
] as const) {
  it(`says how to open ${format} where it was written`, () => {
    const { job, report } = someData();
    const card = (formats: Format[]) =>
      modelCard({ ...job, output: { ...job.output, formats } }, report, { origin: '', possible: [] });
    assert.deepEqual([card([format]).includes(words), card(['h5']).includes(words)], [true, false]);
  });
}

it('tells of views, adapters and the temperature, and which exports divide by it', () => {
  const calibrated = { temperature: 1.5, samples: 20, errorBefore: 0.25, errorAfter: 0.125 } as never;
  const { job, report } = someData({ test: { calibrated }, report: { testViews: { clips: 1, crops: 3 } } });
  const card = (formats: Format[]) =>
    modelCard({ ...job, output: { ...job.output, formats } }, report, { origin: '', isForPeft: true });
  assert.match(card(['h5']), /averaged over 3 crops of each sample.*PeftModel\.from_pretrained/s);
  assert.match(
    card(['h5']),
    /Temperature 1\.5 .* on 20 validation samples.* predict` does; .* 0\.2500 without, 0\.1250 with it/,
  );
  assert.match(card(['onnx', 'h5', 'savedModel']), /predict` does, and so does onnx and savedModel; /);
});
