import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isSweep, namedJob, parseSweep, sweepIdentity, trialName } from './parse-sweep.ts';
import { sweepSchema } from './schema.ts';

test("a sweep over pretrained models keeps the job's model.input settings in each trial", () => {
  const text = `kind: FineTuneSweep
spec:
  job: {task: imageClassification, model: {source: hf:a/b, input: {size: 64}}, data: photos}
  parameters:
    model: {values: ['hf:timm/resnet18.a1_in1k', 'hf:timm/resnet50.a1_in1k']}
`;
  const parsed = parseSweep({ text, fileName: 'sweep.yaml', named: null, set: [] });
  const { model } = parsed.trialJob('one', { model: 'hf:timm/resnet50.a1_in1k' }).job.spec;
  assert.deepEqual([model.source, model.input], ['hf:timm/resnet50.a1_in1k', { size: 64 }]);
});

const job = '{task: imageClassification, model: {source: hf:a/b, input: {size: 64}}, data: photos}';

function parsedWith(parameters: string, more = '', set: readonly string[] = []) {
  const text = `kind: FineTuneSweep\nspec:\n  job: ${job}\n${more}  parameters:\n    ${parameters}\n`;
  return parseSweep({ text, fileName: 'my rates.yaml', named: null, set });
}

test("a trial's hyperparameter values override the job's settings, and the sweep is named after its file", () => {
  const { sweep, trialJob } = parsedWith('train.seed: {values: [1, 2]}', '', ['train.l2=0.5', 'train.seed=9']);
  assert.equal(trialName(sweep, 3), `${sweep.metadata.name}-3`);
  const { train } = trialJob('one', { 'train.seed': 2 }).job.spec;
  assert.deepEqual([sweep.metadata.name, train.seed, train.l2], ['my-rates', 2, 0.5]);
});

test('an invalid hyperparameter value in a sweep file is rejected with its line and column', () => {
  assert.throws(() => parsedWith('train.seed: {values: [1, -1]}'), {
    code: 'JobInvalid',
    message: /^my rates\.yaml:5:\d+: train\.seed: -1: /,
  });
  assert.throws(
    () => parsedWith('train.l2: {uniform: {min: 1, max: 1}}'),
    /found min 1 and max 1; expected the smaller/,
  );
  for (const range of ['{uniform: {min: 0, max: 1}}', '{logUniform: {min: 0.1, max: 1}}'])
    assert.throws(() => parsedWith(`train.l2: ${range}`, '  search: {grid: {}}\n'), /train\.l2: grid .*range/);
});

test('a YAML file is recognized as a sweep only by a top-level kind: FineTuneSweep', () => {
  for (const text of ['kind: FineTuneSweep', 'a: 1\nkind: "FineTuneSweep" # so\n']) assert.equal(isSweep(text), true);
  for (const text of ['kind: FineTuneJob', '# kind: FineTuneSweep', '  kind: FineTuneSweep', 'kind: FineTuneSweeps'])
    assert.equal(isSweep(text), false, text);
  const named = 'kind: FineTuneSweep\nspec: {job: digits.yaml}\n';
  assert.deepEqual(
    [namedJob(named, 'a.yaml'), namedJob(`kind: FineTuneSweep\nspec: {job: ${job}}\n`, 'a.yaml')],
    ['digits.yaml', null],
  );
  assert.deepEqual(sweepIdentity('metadata: {namespace: team}', 'rates.yaml'), { name: 'rates', namespace: 'team' });
  assert.throws(() => sweepIdentity('metadata: {name: A b}', 'rates.yaml'), { code: 'JobInvalid' });
});

test('a sweep may be written as JSON, which kubectl also accepts', () => {
  const sweep = { kind: 'FineTuneSweep', spec: { job: 'job.yaml' } };
  assert.ok(isSweep(JSON.stringify(sweep)) && isSweep(JSON.stringify(sweep, null, 2)));
  assert.ok(isSweep(`\n ${JSON.stringify(sweep)}`));
  assert.ok(!isSweep(JSON.stringify({ kind: 'FineTuneJob', metadata: { annotations: sweep } })));
  for (const text of ['{FineTuneSweep', '{', '']) assert.ok(!isSweep(text));
});

test("an error in a sweep's job reports its line in the file that defines the job", () => {
  const lines = ['task: imageClassification', 'model: hf:a/b', 'data: photos'];
  const parse = (more: string, isNamed: boolean) => () => {
    const all = [...lines, more];
    const own = isNamed ? ' job.yaml' : all.map((line) => `\n    ${line}`).join('');
    const text = `kind: FineTuneSweep\nspec:\n  job:${own}\n  parameters: {train.seed: {values: [1, 2]}}\n`;
    const named = isNamed ? { text: all.join('\n'), fileName: 'job.yaml' } : null;
    parseSweep({ text, fileName: 'sweep.yaml', named, set: [] });
  };
  assert.throws(parse('train: {l2: -1}', true), { message: /^job\.yaml:4:13: spec\.job\.train\.l2: found -1/ });
  assert.throws(parse('train: {l2: -1}', false), { message: /^sweep\.yaml:7:17: spec\.job\.train\.l2: found -1/ });
  assert.throws(parse('train: {l3: 1}', true), { message: /^job\.yaml:4:9: .*unknown key "l3"/ });
  assert.throws(parse('train: {l3: 1}', false), { message: /^sweep\.yaml:7:13: .*unknown key "l3"/ });
  assert.throws(parse("repeat: {schedule: '@daily'}", true), { message: /^job\.yaml:4:1: .*repeat.*best\.yaml/ });
});

test("a parameter range or list with an invalid value is rejected with the parameter's name", () => {
  const smoothing = 'train.loss.crossEntropy.labelSmoothing';
  assert.throws(() => parsedWith(`${smoothing}: {uniform: {min: 0, max: 2}}`), /labelSmoothing: 2: found 2; /);
  assert.throws(() => parsedWith('{train: {values: [{}]}, train.seed: {values: [-1]}}'), /: train\.seed: -1: /);
});

test('out-of-range and unknown sweep fields are rejected with their location', () => {
  for (const [field, message] of [
    ['trails: 3', /^my rates\.yaml:4:3: spec\.trails: found the unknown key/],
    ['trials: 0', /^my rates\.yaml:4:11: spec\.trials: found 0; expected at least 1$/],
    ['trials: 1001', /expected at most 1000$/],
    ['atOnce: 0', /expected at least 1$/],
    ['minutes: 0', /expected more than 0$/],
    ['halving: {factor: 1}', /expected at least 2$/],
    ['halving: {epochs: 0}', /spec\.halving\.epochs: found 0/],
    ['metric: top5', /spec\.metric: found "top5"/],
  ] as const) {
    assert.throws(() => parsedWith('train.seed: {values: [1]}', `  ${field}\n`), { code: 'JobInvalid', message });
  }
  assert.throws(() => parsedWith('{}'), /no parameter/);
  assert.throws(() => parsedWith('train.seed: {values: []}'), /values: found .*; expected at least 1/);
  assert.throws(() => parsedWith('train.l2: {logUniform: {min: 0, max: 1}}'), /min: found 0; expected more than 0/);
});

test('an invalid sweep file is rejected with a list of at most 20 problems', () => {
  const empty = { text: 'kind: FineTuneSweep\nspec:\n', fileName: 'a.yaml', named: null, set: [] };
  assert.throws(() => parseSweep(empty), { code: 'JobInvalid' });
  const wrong = Array.from({ length: 25 }, (_, i) => `field${i}: 1`).join(', ');
  assert.throws(() => parsedWith(`{${wrong}}`), { message: /^(.+\n){19}.+$/ });
});

test('numeric sweep fields accept values at their bounds, and reject values beyond', () => {
  const { trials, atOnce, seed, failuresMax, halving } = sweepSchema.shape.spec.shape;
  for (const [field, taken, refused] of [
    [trials, [1, 1000], [0, 1001, 1.5]],
    [atOnce, [1, 1000], [0, 1001, 1.5]],
    [seed, [0, 2 ** 32 - 1], [-1, 2 ** 32]],
    [failuresMax, [0], [-1]],
    [halving.unwrap().shape.factor, [2, 10], [1, 11]],
    [halving.unwrap().shape.epochs, [1], [0]],
  ] as const) {
    assert.deepEqual(
      [...taken, ...refused].filter((value) => field.safeParse(value).success),
      taken,
    );
  }
});
