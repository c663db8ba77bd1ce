import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { collectGarbage } from '@thaw/common/system/collect-garbage.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { parseJobFile } from './parse.ts';

const golden = goldenFile(import.meta.url);

const job = `apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata: {name: digits}
spec:
  task: imageClassification
  model:
    source: file:model
    head:
      - globalAveragePooling: {}
      - dense: {units: 8}
  data:
    source: file:images
  train:
    optimizer: {adam: {learningRate: 1e-3}}
    schedule:
      stages:
        - name: head
          trainable: [head/**]
          epochs: 2
`;

function refusal(text: string): ThawError {
  try {
    parseJobFile(text, 'job.yaml');
  } catch (thrown) {
    if (thrown instanceof ThawError) return thrown;
    throw thrown;
  }
  throw new Error('the file was accepted');
}

test('the example job files that the other parser tests modify are valid when unmodified', () => {
  assert.equal(parseJobFile(job, 'job.yaml').job.metadata.name, 'digits');
  assert.equal(parseJobFile(aTinyJob(), 'job.yaml').job.spec.data.shards, 8);
});

const cases: readonly (readonly [what: string, from: string, to: string, start: string])[] = [
  ['a misspelled key at the top', 'kind:', 'knid: x\nkind:', 'job.yaml:2:1: knid: '],
  ['a misspelled key inside an object', '  data:\n', '  data:\n    shrads: 4\n', 'job.yaml:12:5: spec.data.shrads: '],
  [
    'a misspelled key inside a list item',
    'epochs: 2',
    'epochs: 2\n          curv: linear',
    'job.yaml:20:11: spec.train.schedule.stages[0].curv: ',
  ],
  ['a misspelled optimizer key, reported once', 'optimizer:', 'optimiser:', 'job.yaml:14:5: spec.train.optimiser: '],
  [
    'a misspelled required key, reported once',
    'source: file:images',
    'sorce: file:images',
    'job.yaml:12:5: spec.data.sorce: ',
  ],
  [
    'a misspelled key next to the correct key with an invalid value',
    '  data:\n',
    '  data:\n    shards: 0\n    shrads: 4\n',
    'job.yaml:12:13: spec.data.shards: found 0',
  ],
  [
    'a number for an enum',
    'epochs: 2',
    'epochs: 2\n          onWorse: 5',
    'job.yaml:20:20: spec.train.schedule.stages[0].onWorse: found 5',
  ],
  [
    'no value for an enum',
    'epochs: 2',
    'epochs: 2\n          onWorse: null',
    'job.yaml:20:20: spec.train.schedule.stages[0].onWorse: ',
  ],
  [
    '"no" as a boolean',
    'units: 8',
    'units: 8, useBias: no',
    'job.yaml:10:36: spec.model.head[1].dense.useBias: found "no"',
  ],
  [
    'a string that is too long',
    '[head/**]',
    `[${'x'.repeat(1025)}]`,
    'job.yaml:18:23: spec.train.schedule.stages[0].trainable[0]: found 1025',
  ],
  [
    'the longest value that is quoted in full',
    'units: 8',
    `units: ${'x'.repeat(200)}`,
    `job.yaml:10:24: spec.model.head[1].dense.units: found "${'x'.repeat(200)}"`,
  ],
  ['a misspelled optimizer name', 'adam:', 'adma:', 'job.yaml:14:17: spec.train.optimizer.adma: '],
  ['a misspelled layer type in a list item', '- dense:', '- dence:', 'job.yaml:10:9: spec.model.head[1].dence: '],
  [
    "a misspelled key in a layer's settings",
    'units: 8',
    'units: 8, actvation: relu',
    'job.yaml:10:27: spec.model.head[1].dense.actvation: ',
  ],
  [
    'a key that belongs in a nested object',
    '    optimizer:',
    '    epochs: 3\n    optimizer:',
    'job.yaml:14:5: spec.train.epochs: ',
  ],
  [
    "another tool's name of a key",
    '    optimizer:',
    '    batchSize: 3\n    optimizer:',
    'job.yaml:14:5: spec.train.batchSize: ',
  ],
  ['the key "constructor"', 'kind:', 'constructor: 1\nkind:', 'job.yaml:2:1: constructor: '],
  ['an unknown key without a close match', 'kind:', 'zzzzzz: 1\nkind:', 'job.yaml:2:1: zzzzzz: '],
  ['an empty optimizer object', '{adam: {learningRate: 1e-3}}', '{}', 'job.yaml:14:16: spec.train.optimizer: '],
  ['two optimizers', '{adam: {', '{sgd: {learningRate: 1}, adam: {', 'job.yaml:14:16: spec.train.optimizer: '],
  [
    'a layer type without a value',
    'globalAveragePooling: {}',
    'globalAveragePooling:',
    'job.yaml:9:30: spec.model.head[0].globalAveragePooling: ',
  ],
  ['a string for a number', 'units: 8', 'units: "8"', 'job.yaml:10:24: spec.model.head[1].dense.units: found "8"'],
  ['a fraction for an integer', 'units: 8', 'units: 8.5', 'job.yaml:10:24: spec.model.head[1].dense.units: found 8.5'],
  ['NaN', 'learningRate: 1e-3', 'learningRate: .nan', 'job.yaml:14:38: spec.train.optimizer.adam.learningRate: '],
  ['infinity', 'learningRate: 1e-3', 'learningRate: .inf', 'job.yaml:14:38: spec.train.optimizer.adam.learningRate: '],
  [
    'a number out of bounds',
    'learningRate: 1e-3',
    'learningRate: 0',
    'job.yaml:14:38: spec.train.optimizer.adam.learningRate: found 0',
  ],
  ['a list that is too short', '[head/**]', '[]', 'job.yaml:18:22: spec.train.schedule.stages[0].trainable: found 0'],
  ['an object for a list', '[head/**]', '{a: 1}', 'job.yaml:18:22: spec.train.schedule.stages[0].trainable: '],
  [
    'a missing field',
    '        - name: head\n          trainable',
    '        - trainable',
    'job.yaml:17:11: spec.train.schedule.stages[0].name: ',
  ],
  ['an unknown version', 'v1alpha1', 'v1', 'job.yaml:1:13: apiVersion: found "thaw.dev/v1"'],
  [
    'a misspelled enum value',
    'task: imageClassification',
    'task: imageClasification',
    'job.yaml:5:9: spec.task: found "imageClasification"',
  ],
  [
    'a name that Kubernetes refuses',
    '{name: digits}',
    '{name: My_Digits}',
    'job.yaml:3:18: metadata.name: found "My_Digits"',
  ],
  [
    "a stage's name with a dot",
    'name: head',
    'name: head.1',
    'job.yaml:17:17: spec.train.schedule.stages[0].name: found "head.1"',
  ],
  ['a duplicate key', '  task:', '  task: regression\n  task:', 'job.yaml:6:3: '],
  ['an over-indented line', '  task:', '   task:', 'job.yaml:6:1: '],
  [
    'a key nested under a scalar',
    '  task: imageClassification',
    '  task: imageClassification\n    more: 1',
    'job.yaml:5:9: ',
  ],
  ['a missing colon', '  task:', '  task', 'job.yaml:5:3: '],
  ['a tab', '  task:', '\ttask:', 'job.yaml:5:1: '],
  ['an unclosed list', '[head/**]', '[head/**', 'job.yaml:19:11: '],
  [
    'a string that starts with a reserved YAML character',
    'task: imageClassification',
    'task: @imageClassification',
    'job.yaml:5:9: ',
  ],
  ['a YAML tag', 'units: 8', 'units: !big 8', 'job.yaml:10:24: '],
  ['a merge key', '{units: 8}', '{units: 8, <<: {useBias: false}}', 'job.yaml:10:27: spec.model.head[1].dense.<<: '],
  ['an alias without an anchor', 'file:images', '*images', 'job.yaml:12:13: '],
];

for (const [what, from, to, start] of cases) {
  test(`a job file error reports the line and column for ${what}`, () => {
    assert.ok(job.includes(from), 'the case changes the job');
    const { code, message } = refusal(job.replace(from, to));
    assert.ok(message.startsWith(start), message);
    golden(what, message);
    assert.equal(code, 'JobInvalid');
  });
}

test('a YAML alias resolves to its anchor', () => {
  const text = job.replace('file:model', '&place file:model').replace('file:images', '*place');
  assert.equal(parseJobFile(text, 'job.yaml').job.spec.data.source, 'file:model');
});

test('an empty job file, a YAML list or a second YAML document is rejected with its line number', () => {
  for (const [text, start, keyword] of [
    ['', 'job.yaml:1:1: ', 'empty'],
    ['# nothing\n', 'job.yaml:1:1: ', 'empty'],
    ['[1, 2]', 'job.yaml:1:1: ', 'list of 2'],
    [`${job}---\n${job}`, 'job.yaml:20:1: ', 'second document'],
  ] as const) {
    assert.match(refusal(text).message, new RegExp(`^${start}.*${keyword}`));
  }
});

test('exponentially expanding YAML aliases are rejected before they exhaust memory', () => {
  const levels = Array.from({ length: 9 }, (_, i) => `a${i + 1}: &a${i + 1} [${Array(10).fill(`*a${i}`).join(',')}]`);
  collectGarbage();
  const before = process.memoryUsage().rss;
  const { message } = refusal(`a0: &a0 [x,x,x,x,x,x,x,x,x,x]\n${levels.join('\n')}\n`);
  assert.match(message, /^job\.yaml:1:1: found YAML that cannot be read: Excessive alias count/);
  assert.ok(process.memoryUsage().rss - before < 256 * 1024 * 1024);
});

test('a job file that is too large or too deeply nested is rejected', () => {
  assert.equal(refusal('['.repeat(100_000)).code, 'JobInvalid');
  assert.match(refusal(`# ${'x'.repeat(2 ** 20)}`).message, /found 1048578 characters; expected .* at most 1048576/);
});

test('a job file error lists the first twenty problems and counts the rest', () => {
  const extra = (count: number): string => Array.from({ length: count }, (_, i) => `extra${i}: 1\n`).join('');
  assert.equal(refusal(job + extra(3)).message.split('\n').length, 3);
  const many = refusal(job + extra(23)).message.split('\n');
  assert.equal(many.length, 21);
  assert.equal(many.at(-1), 'and 3 more');
  assert.deepEqual(refusal(job + extra(2)).data.fields, ['extra0', 'extra1']);
});

const huge: readonly (readonly [what: string, text: string, message: RegExp])[] = [
  ['40,000 aliases', `a: &a 1\nb: [${'*a,'.repeat(40_000)}]\n`, /more than 1000 aliases; expected values that are/],
  ['deep nesting', `metadata: ${'['.repeat(1500)}${']'.repeat(1500)}`, /nested too deeply/],
  ['40,000 keys', `${job}${Array.from({ length: 40_000 }, (_, i) => `k${i}: 1`).join('\n')}`, /unknown key "k0".*\n/],
  ['a huge value', `apiVersion: ${'x'.repeat(900_000)}`, /found "x{200}…"; expected/],
];
for (const [what, text, expected] of huge) {
  test(`a job file with ${what} is rejected quickly, with a short message`, () => {
    const started = process.cpuUsage();
    const { message } = refusal(text);
    assert.match(message, expected);
    assert.ok(message.length < 5000, `${message.length} characters`);
    assert.ok(process.cpuUsage(started).user < 20e6, 'CPU time in microseconds, which does not depend on load');
  });
}
