import assert from 'node:assert/strict';
import { it } from 'node:test';
import { someData, someTest } from '@thaw/coordinator/testing/some-page-data.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { Report } from '@thaw/results/report.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { modelCard } from './model-card.ts';

const golden = goldenFile(import.meta.url);

const usual = someData();

function cardOf(job: Partial<ResolvedJob> = {}, report: Partial<Report> = {}): string {
  return modelCard({ ...usual.job, ...job }, { ...usual.report, ...report }, { origin: '', possible: ['timm'] });
}

/** The lines of a card from the one that begins so up to the next empty one. */
function paragraph(card: string, beginning: string): string[] {
  return (card.split('\n\n').find((text) => text.startsWith(beginning)) ?? '').trimEnd().split('\n');
}

it('the model card marks a rolled-back stage and excludes it from the number of stages', () => {
  const { job, report } = someData();
  assert.match(modelCard(job, report, { origin: 'made up' }), /fine-tuned in 2 stages by Thaw/);
  const [head, block] = report.stages;
  assert.ok(head && block);
  const stages = [head, { ...block, rolledBack: { drop: 0.3, maxDrop: 0.1, toEpoch: 1 } }];
  const card = modelCard(job, { ...report, stages }, { origin: 'made up' });
  assert.match(card, /fine-tuned in 1 stage by Thaw/);
  assert.match(card, /^\| block \(rolled back\) \|/m);
});

it('the model card escapes pipes and newlines in class names inside tables', () => {
  const { job, report } = someData({ test: someTest(['a|b', 'c\nd']) });
  const card = modelCard(job, report, { origin: 'made up' });
  assert.equal(card.match(/^\| (a\\\|b|c d) \| 90\.0 %/gm)?.length, 2, card);
});

it('the model card shows dashes instead of metrics for a class without test samples', () => {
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

it('the model card has TensorFlow.js code for image models but not for video models', () => {
  const { job, report } = someData();
  assert.match(modelCard(job, report, { origin: 'made up' }), /tf\.loadLayersModel/);
  const preprocessing = { ...job.model.preprocessing, frames: 16, framesPerSecond: 12.5 };
  const ofClips = { ...job, task: 'videoClassification', model: { ...job.model, preprocessing } } as const;
  assert.doesNotMatch(modelCard(ofClips, report, { origin: 'made up' }), /tf\.loadLayersModel/);
});

it("a video model's model card describes how frames are sampled from a video", () => {
  const { job, report } = someData();
  const card = (sampling: object): string => {
    const model = { ...job.model, preprocessing: { ...job.model.preprocessing, frames: 8, ...sampling } };
    return modelCard({ ...job, task: 'videoClassification', model }, report, { origin: 'made up' });
  };
  assert.match(card({ sampling: 'uniform', segments: 3 }), /3 segments of 8 frames.*3 parts.*axis has 24 frames/s);
  assert.match(card({ sampling: 'dense', segments: 1, framesPerSecond: 4 }), /middle 2 s of the video/);
  assert.doesNotMatch(card({ framesPerSecond: 4 }), /segments/);
});

it('the model card has example code only for exportable formats, and omits the section if there are none', () => {
  const { job, report } = someData();
  const card = (possible: readonly Format[]): string => modelCard(job, report, { origin: 'made up', possible });
  assert.match(card(['keras']), /^## Use in other frameworks$[\s\S]+^Keras, after `thaw model export/m);
  assert.doesNotMatch(card(['keras']), /timm|loadLayersModel\('http/);
  assert.doesNotMatch(card([]), /## Use in other frameworks/);
});

for (const [format, words] of [
  ['onnx', '`model/model.onnx`'],
  ['tfjs', '`tf.loadLayersModel` of'],
  ['safetensors', '`model/model.safetensors`'],
  ['keras', 'keras.saving.load_model'],
  ['gguf', 'llama-server -m'],
  ['savedModel', 'tf.saved_model.load'],
  ['timm', 'timm.create_model'],
  ['transformers', 'AutoModelForImageClassification'],
] as const) {
  it(`the model card explains how to load ${format} only if that format was exported`, () => {
    const { job, report } = usual;
    const card = (formats: Format[]) =>
      modelCard({ ...job, output: { ...job.output, formats } }, report, { origin: '', possible: [] });
    assert.deepEqual([card([format]).includes(words), card(['h5']).includes(words)], [true, false]);
  });
}

it("the model card gives the scale and offset to apply to a PEFT model's output if the head rescales it", () => {
  const { job, report } = usual;
  const card = (head: typeof job.model.head) =>
    modelCard({ ...job, model: { ...job.model, head } }, report, { origin: '', isForPeft: true });
  const scaled = card([...job.model.head, { kind: 'rescaling', scale: 2.5, offset: 40 }]);
  assert.match(scaled, /"model\/adapter"\)`\. Multiply its output by 2\.5 and add 40\./);
  assert.doesNotMatch(card(job.model.head), /Multiply/);
});

it('the model card describes test-time augmentation, adapters and temperature calibration', () => {
  const calibrated = { temperature: 1.5, samples: 20, errorBefore: 0.25, errorAfter: 0.125 } as never;
  const { job, report } = someData({ test: { calibrated }, report: { testViews: { clips: 1, crops: 3 } } });
  const card = (formats: Format[]) =>
    modelCard({ ...job, output: { ...job.output, formats } }, report, { origin: '', isForPeft: true });
  assert.match(card(['h5']), /averaged over 3 crops.*PeftModel\.from_pretrained/s);
  assert.match(card(['h5']), /T = 1\.5 .* 20 validation samples.* predict`, but .* 0\.2500 before.* 0\.1250 after/);
  assert.match(card(['onnx', 'h5', 'savedModel']), /predict` .* onnx and savedModel /);
});

it('the model card offers an ONNX model to transformers.js only with its config', () => {
  const job = { ...usual.job, output: { ...usual.job.output, formats: ['onnx' as const] } };
  for (const hasConfig of [true, false])
    assert.equal(/^- .*transformers\.js/m.test(modelCard(job, usual.report, { origin: '', hasConfig })), hasConfig);
});

it('the model card has loading instructions only for formats that the model was exported to', () => {
  assert.deepEqual(paragraph(cardOf({ output: { ...usual.job.output, formats: ['h5'] } }), '- Keras'), [
    '- Keras 2 and 3: `keras.models.load_model("model/model.h5")`.',
    '- `thaw predict THIS-FOLDER FILE…`',
  ]);
  assert.doesNotMatch(cardOf(), /model\.h5|before training/);
  const preprocessing = { ...usual.job.model.preprocessing, frames: 16, framesPerSecond: 12.5 };
  assert.doesNotMatch(
    cardOf({ task: 'videoClassification', model: { ...usual.job.model, preprocessing } }),
    /TensorFlow\.js/,
  );
});

it('the model card has test metrics, their values before training, and per-class metrics', () => {
  const perClass = [
    { class: 'a', precision: 0.5, recall: 0.25, f1: 1 / 3, support: 8 },
    { class: 'b', precision: 1, recall: 0.75, f1: 6 / 7, support: 32 },
  ];
  const test = { loss: 0.125, accuracy: 0.75, count: 40, epoch: 0, badSamples: 0, worstMistakes: [], perClass };
  const card = cardOf({}, { test, baseline: { loss: 2, accuracy: 0.5, count: 40 } });
  assert.deepEqual(paragraph(card, '| test metric').slice(2), [
    '| accuracy | 75.0 % (50.0 % before training) |',
    '| loss | 0.1250 |',
    '| samples | 40 |',
  ]);
  assert.deepEqual(paragraph(card, '| class').slice(2), [
    '| a | 50.0 % | 25.0 % | 0.333 | 8 | – |',
    '| b | 100.0 % | 75.0 % | 0.857 | 32 | – |',
  ]);
});

it("the model card reports each stage's training settings, the data and the engine", () => {
  const [head = assert.fail('no stage')] = usual.report.stages;
  const stages = [head, { ...head, validation: { loss: 1, count: 1 } }, { ...head, validation: null }];
  assert.deepEqual(paragraph(cardOf({}, { stages }), '| stage').slice(2), [
    '| head | `head/**` | sgd | 0.1 | 2 | 8 | accuracy 80.0 % |',
    '| head | `head/**` | sgd | 0.1 | 2 | 8 |  |',
    '| head |  |  |  | 2 | 8 |  |',
  ]);
  const card = cardOf(
    { data: { ...usual.job.data, augment: [{ kind: 'crop' }, { kind: 'flip' }] as never } },
    {
      dataDigest: 'sha256:d',
      jobDigest: 'sha256:j',
      weightsDigest: 'sha256:w',
      warnings: ['few samples'],
      badSamples: { counts: { train: 2, validation: 0, test: 1 }, listed: [] },
      engineClass: { ...usual.report.engineClass, engine: 'tensorflow', version: '2.9', gpu: 'T4' },
    },
  );
  golden('training details', paragraph(card, '- data'));
  assert.match(cardOf(), /^- augmentation: none$.*^- engine: cpu 1 on cpu$/ms);
});

it("the model card's example code applies the output activation or decoding that fits the task", () => {
  assert.match(cardOf(), /model\(pixels\)\.softmax/);
  assert.match(
    cardOf({ train: { ...usual.job.train, loss: { kind: 'binaryCrossEntropy' } as never } }),
    /model\(pixels\)\.sigmoid/,
  );
  const detector = cardOf({ task: 'objectDetection' });
  assert.match(detector, /^The output is .*\n\n```python\n[^`]*\S\n```$/m);
  assert.doesNotMatch(detector, /Use in other frameworks/);
});

it("a model card has the report's tables, but none of its test prompts", () => {
  const completions = [{ prompt: 'Who?', before: 'the', after: 'Ada' }];
  const tables = [{ title: 'By size', columns: ['size', 'AP'], rows: [['small', 5]] }];
  const card = cardOf({}, { task: 'chat', completions, test: { ...usual.report.test, tables } });
  assert.doesNotMatch(card, /Who\?|Ada/);
  assert.deepEqual(paragraph(card, '| size'), ['| size | AP |', '| --- | --- |', '| small | 5 |']);
});
