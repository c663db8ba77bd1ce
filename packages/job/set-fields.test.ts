import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setField, withFields } from './set-fields.ts';

const set = (value: unknown, ...texts: string[]) => withFields(value, texts.map(setField));

test('a --set override creates missing parent objects', () => {
  const job = { spec: { train: { seed: 1, l2: 0 }, data: { source: 'a' } } };
  assert.deepEqual(set(job, 'train.seed=2', 'spec.train.seed=3', 'trainers.max=4'), {
    spec: { train: { seed: 3, l2: 0 }, data: { source: 'a' }, trainers: { max: 4 } },
  });
  assert.equal(job.spec.train.seed, 1);
});

test('--set on a nested field replaces a parent value that is not an object, such as null or a string', () => {
  for (const train of [null, [5], 'text']) {
    assert.deepEqual(set({ spec: { train } }, ' train.seed = 2'), { spec: { train: { seed: 2 } } });
  }
});

test('override values are parsed as YAML, and may contain an equals sign', () => {
  const { spec } = set({}, 'a=[1, b]', 'b=true', 'c=x=y', 'd=') as { spec: object };
  assert.deepEqual(spec, { a: [1, 'b'], b: true, c: 'x=y', d: null });
  for (const text of ['seed', '=3', 'train..seed=1']) assert.throws(() => setField(text), /expected FIELD=VALUE/);
  assert.throws(() => setField('a=[1'), /a=\[1: .*YAML/);
});

test('--set can change an existing array item, but cannot append one', () => {
  const job = { spec: { a: [{ b: 1 }, { b: 2 }] } };
  assert.deepEqual(set(job, 'a[1].b=5'), { spec: { a: [{ b: 1 }, { b: 5 }] } });
  assert.throws(() => set(job, 'a[2].b=5'), /found a list of 2; expected one with an item \[2\]/);
  assert.throws(() => set(job, 'c[0]=5'), /found no list/);
});

test('--set model=STRING changes model.source and keeps the other model fields', () => {
  const job = { spec: { model: { source: 'a', cut: 'b' } } };
  assert.deepEqual(set(job, 'model=hf:c/d', 'data={source: e}'), {
    spec: { model: { source: 'hf:c/d', cut: 'b' }, data: { source: 'e' } },
  });
});

test('--epochs sets the epoch count of a preset or of a single-stage schedule', () => {
  const withSchedule = (schedule: object | undefined) => ({ spec: { train: { schedule } } });
  assert.deepEqual(set(withSchedule(undefined), 'epochs=5'), withSchedule({ epochs: 5 }));
  assert.deepEqual(set(withSchedule({ preset: 'full' }), 'epochs=5'), withSchedule({ preset: 'full', epochs: 5 }));
  const stages = [{ name: 'a', epochs: 1 }];
  assert.deepEqual(set(withSchedule({ stages }), 'epochs=5'), withSchedule({ stages: [{ name: 'a', epochs: 5 }] }));
});

test('--epochs limits every stage of a multi-stage schedule to that many epochs', () => {
  const withStages = (...stages: object[]) => ({ spec: { train: { schedule: { stages } } } });
  const capped = set(withStages({ epochs: 8 }, { epochs: 2 }, { epochs: 6 }), 'epochs=5');
  assert.deepEqual(capped, withStages({ epochs: 5 }, { epochs: 2 }, { epochs: 5 }));
  assert.throws(() => set(withStages({ epochs: 8 }, { steps: 20 }), 'epochs=5'), {
    code: 'JobInvalid',
    message: /^--epochs 5: .*--set train\.schedule\.stages\[1\]\.steps=/,
  });
});
