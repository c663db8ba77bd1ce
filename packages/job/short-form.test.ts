import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { parseJobFile } from './parse.ts';
import { completedJob, nameOf } from './short-form.ts';

const whole = parseJobFile(
  `apiVersion: thaw.dev/v1alpha1
kind: FineTuneJob
metadata: {name: pets}
spec:
  task: imageClassification
  model: {source: 'hf:timm/resnet18.a1_in1k'}
  data: {source: 'file:photos/pets', split: {folders: {train: 'file:a', validation: 'file:b', test: 'file:c'}}}
`,
  'any.yaml',
).given;

const short = `task: imageClassification
model: hf:timm/resnet18.a1_in1k
data: {source: photos/pets, split: {folders: {train: a, validation: b, test: file:c}}}
`;

function refusal(text: string, set: readonly string[] = []): string {
  try {
    parseJobFile(text, 'pets.yaml', set);
  } catch (thrown) {
    if (thrown instanceof ThawError) return thrown.message;
    throw thrown;
  }
  throw new Error('the file was accepted');
}

test('a job file without apiVersion, kind, metadata and spec expands to a full job named after the file', () => {
  assert.deepEqual(parseJobFile(short, 'jobs/pets.yaml').given, whole);
  assert.deepEqual(parseJobFile(`metadata: {name: pets}\n${short}`, 'other.yml').given, whole);
});

test("expanding a job file's shorthand passes malformed values through for validation to report", () => {
  const top = { apiVersion: 'thaw.dev/v1alpha1', kind: 'FineTuneJob', metadata: { name: 'pets' } };
  for (const given of [
    { hello: 1 },
    { spec: [1] },
    { spec: { task: 'regression' }, data: 'photos' },
    { spec: { model: null, data: { source: '' } } },
    { spec: { data: { split: { folders: ['a'] } } } },
    { spec: { data: { split: { folders: { train: 5 } } } } },
    { metadata: 'pets' },
    { metadata: null },
  ]) {
    assert.deepEqual(completedJob(given, 'pets.yaml').value, { ...top, ...given });
  }
  for (const given of [null, 'text', [1]]) assert.equal(completedJob(given, 'pets.yaml').value, given);
});

test('a job field is located in the job file whether or not the file nests its settings under "spec"', () => {
  const [bare, long] = [completedJob({ task: 'chat' }, 'a'), completedJob({ spec: { task: 'chat' } }, 'a')];
  assert.deepEqual(bare.pathInFile(['spec', 'task']), ['task']);
  assert.deepEqual(bare.pathInFile(['metadata', 'name']), ['metadata', 'name']);
  assert.deepEqual(long.pathInFile(['spec', 'task']), ['spec', 'task']);
});

test('a file name is converted to a valid Kubernetes name', () => {
  for (const [file, name] of [
    ['/a/Mes photos été.yaml', 'mes-photos-ete'],
    ['_x_.YML', 'x'],
    ['犬.yaml', 'job'],
    ['pets.v2.json', 'pets.v2'],
    [`${'a'.repeat(62)}-b.yaml`, 'a'.repeat(62)],
    [`${'a'.repeat(90)}.yaml`, 'a'.repeat(63)],
  ] as const)
    assert.equal(nameOf(file), name);
});

test('an error in a short-form job file reports the line and column in the file as written', () => {
  assert.match(
    refusal(short.replace('imageC', 'imagesC')),
    /^pets\.yaml:1:7: spec\.task: found "imagesClassification"/,
  );
  assert.match(
    refusal(`${short}trian: {}\n`),
    /^pets\.yaml:4:1: spec\.trian: found the unknown key "trian"; did you mean "train"\?/,
  );
  assert.match(refusal('hello: 1\n'), /found the unknown key "hello"/);
});

test('--set overrides a field of the job file', () => {
  const text = `${short}train: {schedule: {stages: [{name: head, trainable: [head/**], epochs: 2}]}}\n`;
  const { spec } = parseJobFile(text, 'pets.yaml', [
    'train.seed=4',
    'spec.train.seed=5',
    'data.augment=[{flip: {}}]',
    'train.schedule.stages[0].epochs=9',
    'output.uri=file:a=b',
  ]).job;
  assert.deepEqual([spec.train.seed, spec.train.schedule?.stages?.[0]?.epochs], [5, 9]);
  assert.deepEqual(spec.data.augment, [{ flip: { axis: 'horizontal' } }]);
  assert.equal(spec.output.uri, 'file:a=b');
});

test('--set model=… and data=… accept the same source shorthand as a job file', () => {
  const text = 'task: imageClassification\nmodel: {source: hf:a/b, input: {size: 64}}\ndata: photos\n';
  const { spec } = parseJobFile(text, 'pets.yaml', ['model=hf:timm/resnet18.a1_in1k', 'data=other']).job;
  assert.deepEqual(spec.model, { ...spec.model, source: 'hf:timm/resnet18.a1_in1k', input: { size: 64 } });
  assert.equal(spec.data.source, 'file:other');
});

test('the error for an invalid --set quotes the option as typed', () => {
  assert.match(refusal(short, ['train.seed=1', 'train.seed=-1']), /^--set train\.seed=-1: spec\.train\.seed: found -1/);
  assert.match(refusal(short, ['train={seed: -1}']), /^--set train=\{seed: -1\}: spec\.train\.seed: found -1/);
  assert.match(refusal(short, ['trian.seed=2', 'train.l2=0']), /^--set trian\.seed=2: spec\.trian: /);
  assert.match(refusal(short, ['train.sed=2']), /^--set train\.sed=2: spec\.train\.sed: found the unknown key "sed"/);
  assert.match(refusal(short, ['trian.seed=2']), /^--set trian\.seed=2: spec\.trian: found the unknown key "trian"/);
  assert.match(refusal(`${short}trian: {seed: 1}\n`, ['trian.seed=2']), /^pets\.yaml:4:1: spec\.trian: found/);
  assert.match(refusal(short, ['train.seed']), /^--set train\.seed: found no field and value/);
  assert.match(refusal(short, ['train.seed=[1']), /^--set train\.seed=\[1: .*YAML/);
  assert.match(refusal(short, ['data.augment[0]=1']), /^--set data\.augment\[0\]=1: found no list/);
});
