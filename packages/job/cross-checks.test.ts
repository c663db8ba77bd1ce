import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { aTinyJob, type Fields } from '../../test/support/fixtures/tiny-job.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { parseJobFile } from './parse.ts';

const golden = goldenFile(import.meta.url);

const head = { name: 'head', trainable: ['head/**'], epochs: 1 };

const trainers = (changes: Fields): Fields => ({ spec: { trainers: changes } });
const split = (changes: Fields): Fields => ({ spec: { data: { split: changes } } });
const fractionsGone = { train: undefined, validation: undefined, test: undefined };
const folders = { train: 'file:a', validation: 'file:b', test: 'file:c' };
const augment = (...list: Fields[]): Fields => ({ spec: { data: { augment: list } } });
const stages = (...list: Fields[]): Fields => ({ spec: { train: { schedule: { stages: list } } } });
const schedule = (changes: Fields): Fields => ({ spec: { train: { schedule: changes } } });
const adapted = (changes: Fields): Fields => ({
  spec: { model: { adapters: { rank: 2 } }, train: { schedule: changes } },
});
const builtin = (name: string, changes: Fields = {}): Fields => ({
  spec: { model: { source: `builtin:${name}`, weights: { none: {} }, ...changes } },
});
const input = (changes: Fields): Fields => ({ spec: { model: { input: { preset: undefined, ...changes } } } });

const refused: readonly (readonly [what: string, changes: Fields, start: string])[] = [
  ['local steps on many shards', { spec: { data: { shards: 257 }, train: { localSteps: 2 } } }, 'spec.data.shards: '],
  [
    'local steps of one stage on many shards',
    { spec: { data: { shards: 257 }, train: { schedule: { stages: [{ ...head, localSteps: 2 }] } } } },
    'spec.data.shards: ',
  ],
  ['a single fold', split({ fold: '1/1' }), 'spec.data.split.fold: found 1/1'],
  ['a fold number above the fold count', split({ fold: '4/3' }), 'spec.data.split.fold: found 4/3'],
  ['fold 3 of 2', split({ fold: '3/2' }), 'spec.data.split.fold: found 3/2'],
  ['fold number 0', split({ fold: '0/3' }), 'spec.data.split.fold: found "0/3"'],
  [
    'retention.onExceed without maxDrop',
    { spec: { retention: { source: 'file:old', onExceed: 'rollback' } } },
    'spec.retention.onExceed: ',
  ],
  [
    'a fold combined with an official split',
    split({ ...fractionsGone, official: true, fold: '1/3' }),
    'spec.data.split.official: ',
  ],
  [
    'folds in a recurring job',
    { spec: { data: { split: { fold: '1/3' } }, repeat: { schedule: '@daily' } } },
    'spec.repeat: ',
  ],
  ['an unknown code page', { spec: { data: { encoding: 'cp850' } } }, 'spec.data.encoding: found "cp850"'],
  ['bfloat16 for wasm', trainers({ engine: 'wasm', products: 'bfloat16' }), 'spec.trainers.products: '],
  [
    'a rank combined with saved adapters',
    { spec: { model: { adapters: { source: 'file:a', rank: 4 } } } },
    'spec.model.adapters.rank: ',
  ],
  ...['ulmfit', 'last-blocks', 'auto'].map((preset): (typeof refused)[number] => [
    `the preset ${preset}, which unfreezes blocks, with adapters`,
    adapted({ stages: undefined, preset }),
    `spec.train.schedule.preset: found ${preset}`,
  ]),
  [
    'training only ranked blocks with adapters',
    adapted({ stages: [head, { ...head, name: 'more', trainable: ['ranked(2)'] }] }),
    'spec.train.schedule.stages[1].trainable[0]: ',
  ],
  [
    'ranked blocks with adapters',
    adapted({ stages: [head, { ...head, name: 'more', trainable: ['head/**', 'ranked(1)'] }] }),
    'spec.train.schedule.stages[1].trainable[1]: ',
  ],
  ['a stage that trains nothing', stages({ name: 'head', epochs: 1 }), 'spec.train.schedule.stages[0].trainable: '],
  ['fewer replicas than min', trainers({ min: 2 }), 'spec.trainers.replicas: found 1'],
  ['more replicas than max', trainers({ replicas: 5 }), 'spec.trainers.replicas: found 5'],
  ['trainers.min above the shard count', trainers({ min: 9, replicas: 9, max: 12 }), 'spec.trainers.min: found 9'],
  ...(['wasm', 'cpu'] as const).flatMap((engine) => [
    [`several threads of ${engine}`, trainers({ engine, threads: 2 }), 'spec.trainers.threads: found 2'] as const,
    [`a GPU for ${engine}`, trainers({ engine, gpus: 1 }), 'spec.trainers.gpus: found 1'] as const,
  ]),
  ['incomplete split fractions', split({ test: undefined }), 'spec.data.split: '],
  ['split fractions that sum to less than 1', split({ train: 0.5 }), 'spec.data.split: '],
  ['a validation fraction of 0', split({ train: 0.9, validation: 0 }), 'spec.data.split.validation: found 0'],
  ['a test fraction of 0', split({ train: 0.9, test: 0 }), 'spec.data.split.test: found 0'],
  ['split fractions combined with an official split', split({ official: true }), 'spec.data.split.official: '],
  ...Object.keys(fractionsGone).map((set): (typeof refused)[number] => [
    `a fraction for ${set} with folders`,
    split({ ...fractionsGone, folders, [set]: 0.5 }),
    'spec.data.split: ',
  ]),
  ['split fractions that sum to more than 1', split({ train: 0.5, validation: 0.5, test: 0.25 }), 'spec.data.split: '],
  [
    'a split group combined with split folders',
    split({ ...fractionsGone, folders, group: 'patient' }),
    'spec.data.split.group: found "patient"',
  ],
  [
    'one folder for two splits',
    split({ ...fractionsGone, folders: { ...folders, test: 'file:b' } }),
    'spec.data.split.folders.test: ',
  ],
  ['views without augment', { spec: { data: { views: 2 } } }, 'spec.data.views: found 2'],
  [
    'a descending crop area range',
    augment({ crop: { area: [0.9, 0.5] } }),
    'spec.data.augment[0].crop.area: found 0.9',
  ],
  [
    'a descending crop aspect range',
    augment({ flip: {} }, { crop: { aspect: [2, 1] } }),
    'spec.data.augment[1].crop.aspect: found 2',
  ],
  [
    'a crop larger than the image',
    augment({ crop: { area: [0.5, 1.5] } }),
    'spec.data.augment[0].crop.area[1]: found 1.5',
  ],
  ['two crops', augment({ crop: {} }, { flip: {} }, { crop: {} }), 'spec.data.augment[2]: '],
  ['neither preset nor stages', schedule({ stages: undefined }), 'spec.train.schedule: '],
  ['both a preset and stages', schedule({ preset: 'full' }), 'spec.train.schedule: '],
  ['schedule.epochs combined with stages', schedule({ epochs: 3 }), 'spec.train.schedule.epochs: '],
  [
    'ranked blocks in the first stage',
    stages({ ...head, trainable: ['head/**', 'ranked(1)'] }),
    'spec.train.schedule.stages[0].trainable[1]: ',
  ],
  [
    'ranked blocks with batchNorm: train',
    stages(head, { ...head, name: 'blocks', trainable: ['ranked(2)'], batchNorm: 'train' }),
    'spec.train.schedule.stages[1].batchNorm: ',
  ],
  ['a stage with neither epochs nor steps', stages({ ...head, epochs: undefined }), 'spec.train.schedule.stages[0]: '],
  ['a stage with both epochs and steps', stages({ ...head, steps: 3 }), 'spec.train.schedule.stages[0]: '],
  ['a duplicate stage name', stages(head, head), 'spec.train.schedule.stages[1].name: found "head"'],
  [
    'temperature scaling without a softmax',
    { spec: { train: { loss: { binaryCrossEntropy: {} } }, output: { calibrate: 'temperature' } } },
    'spec.output.calibrate: ',
  ],
  [
    'monitoring accuracy with mode min',
    stages({ ...head, advanceOn: { metric: 'accuracy', mode: 'min' } }),
    'spec.train.schedule.stages[0].advanceOn.mode: ',
  ],
  [
    'monitoring loss with mode max',
    stages({ ...head, advanceOn: { metric: 'loss', mode: 'max' } }),
    'spec.train.schedule.stages[0].advanceOn.mode: ',
  ],
  [
    'a previousStage baseline in the first stage',
    stages({ ...head, advanceOn: { metric: 'loss', baseline: 'previousStage' } }),
    'spec.train.schedule.stages[0].advanceOn.baseline: ',
  ],
  [
    'a baseline combined with minEpochs',
    stages(head, { ...head, name: 'again', advanceOn: { metric: 'loss', baseline: 'previousStage', minEpochs: 2 } }),
    'spec.train.schedule.stages[1].advanceOn.baseline: ',
  ],
  [
    'restoreBest in the first stage',
    stages({ ...head, onEnter: 'restoreBest' }),
    'spec.train.schedule.stages[0].onEnter: ',
  ],
  ...(['oneCycle', 'slantedTriangular'] as const).map((curve): (typeof refused)[number] => [
    `warming up twice with ${curve}`,
    stages({ ...head, warmup: 3, curve }),
    'spec.train.schedule.stages[0].warmup: found 3',
  ]),
  ['an input preset combined with a mean', input({ preset: 'unit', mean: [0, 0, 0] }), 'spec.model.input.preset: '],
  [
    'both an input size and a height',
    input({ preset: 'unit', size: 32, height: 32, width: 32 }),
    'spec.model.input.size: ',
  ],
  ['an input height without a width', input({ preset: 'unit', height: 32 }), 'spec.model.input: '],
  ['a descending input range', input({ range: [1, -1] }), 'spec.model.input.range: found 1'],
  ['a standard deviation of zero', input({ std: [1, 0, 1] }), 'spec.model.input.std[1]: found 0'],
  ...['vgg16', 'resnet50', 'mobilenetV2', 'vgg19'].map((name): (typeof refused)[number] => [
    `builtin:${name} without weights`,
    builtin(name, { weights: undefined }),
    'spec.model: ',
  ]),
  ['an unknown built-in model', builtin('transformer'), 'spec.model.source: found "builtin:transformer"'],
  ...Object.entries({ range: [0, 1], std: [1, 1, 1], channels: 'bgr' }).map(
    ([key, value]): (typeof refused)[number] => [
      `preset and ${key}`,
      input({ preset: 'unit', [key]: value }),
      'spec.model.input.preset: ',
    ],
  ),
  ...['height', 'width'].map((side): (typeof refused)[number] => [
    `a ${side} too small for a builtin`,
    builtin('vgg16', { input: { height: 32, width: 32, [side]: 31 } }),
    `spec.model.input.${side}: found 31`,
  ]),
  [
    'both weights.none and weights.source',
    builtin('vgg16', { weights: { none: {}, source: 'file:vgg16.h5' } }),
    'spec.model.weights: ',
  ],
  ['a misspelled built-in model', builtin('vgg18'), 'spec.model.source: found "builtin:vgg18"'],
  [
    'an image too small for a built-in model',
    builtin('inceptionV3', { input: { size: 74 } }),
    'spec.model.input.size: found 74',
  ],
  ['weights for a model that has its own', { spec: { model: { weights: { none: {} } } } }, 'spec.model.weights: '],
  [
    'a dropout rate of 1',
    { spec: { model: { head: [{ globalAveragePooling: {} }, { dropout: { rate: 1 } }] } } },
    'spec.model.head[1].dropout.rate: found 1',
  ],
];

for (const [what, changes, start] of refused) {
  test(`a job is rejected for ${what}`, () => {
    assert.throws(
      () => parseJobFile(aTinyJob(changes), 'job.yaml'),
      (thrown) => {
        assert.ok(thrown instanceof ThawError && thrown.code === 'JobInvalid');
        assert.match(thrown.message, /^job\.yaml:\d+:\d+: /);
        const message = thrown.message.replace(/^job\.yaml:\d+:\d+: /, '');
        assert.ok(message.startsWith(start), message);
        golden(what, message);
        return true;
      },
    );
  });
}

test('a recurring job cannot use cross-validation', () => {
  const text = 'task: regression\nmodel: a\ndata: {source: b, split: {fold: 1/3}}\nrepeat: {schedule: "@daily"}';
  assert.throws(() => parseJobFile(text, 'job.yaml'), { message: /^job\.yaml:4:1: spec\.repeat: / });
});

const accepted: readonly (readonly [what: string, changes: Fields])[] = [
  ['split fractions that sum to 1 up to rounding', split({ train: 0.7, validation: 0.2, test: 0.1 })],
  ['the last of two folds', split({ fold: '2/2' })],
  ['the last of a hundred folds', split({ fold: '100/100' })],
  ['a known code page', { spec: { data: { encoding: 'windows-1252' } } }],
  ['a model file named like a built-in model', { spec: { model: { source: 'file:builtin:vgg16' } } }],
  ['a warmup before a cosine schedule', stages({ ...head, warmup: 3, curve: 'cosine' })],
  ['adapters and a stage that omits trainable', adapted({ stages: [{ name: 'all', epochs: 1 }] })],
  ['a preset that trains adapters', adapted({ stages: undefined, preset: 'lp-ft' })],
  ['loss monitored with mode min', stages({ ...head, advanceOn: { metric: 'loss', mode: 'min' } })],
  ['a one-cycle schedule and no separate warmup', stages({ ...head, curve: 'oneCycle' })],
  ['one view without augment', { spec: { data: { views: 1 } } }],
  ['trainers.min equal to the shard count', trainers({ min: 8, replicas: 8, max: 8 })],
  ['split folders and no fractions', split({ ...fractionsGone, folders })],
  ['trainers.max above the shard count', trainers({ max: 9 })],
  ['more replicas than shards', trainers({ replicas: 64, max: undefined })],
  ['a fixed-area crop after a flip', augment({ flip: {} }, { crop: { area: [0.5, 0.5] } })],
  ['a randomly initialized built-in model', builtin('inceptionV3', { input: { size: 75 } })],
  ['a built-in model and Keras weights', builtin('vgg16', { weights: { source: 'file:vgg16.h5' } })],
  ['restoreBest in a later stage', stages(head, { ...head, name: 'again', onEnter: 'restoreBest' })],
];

for (const [what, changes] of accepted) {
  test(`a job is accepted with ${what}`, () => void parseJobFile(aTinyJob(changes), 'job.yaml'));
}
