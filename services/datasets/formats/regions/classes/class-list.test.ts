import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classListIn } from './class-list.ts';

const listIn = (text: string, file = 'data.yaml') => classListIn(Buffer.from(text, 'latin1'), file);

test('a file without names is no list of classes', () => {
  assert.deepEqual([listIn('epochs: 3'), listIn('\n \n', 'classes.txt')], [null, null]);
});

test('points have their names in a list, or in one for each class, and an empty list pairs none', () => {
  for (const names of ['[head, tail]', '{0: [head, tail], 1: [a, b]}']) {
    const yaml = `names: [fish]\nkpt_shape: [2, 3]\nflip_idx: []\nkpt_oks_sigmas: [0.1, 0.2]\nkpt_names: ${names}`;
    assert.deepEqual(listIn(yaml)?.points, {
      place: 'data.yaml',
      count: 2,
      numbers: 3,
      names: ['head', 'tail'],
      mirrored: undefined,
      sigmas: [0.1, 0.2],
    });
  }
  assert.equal(listIn('names: [fish]\nkpt_shape: [0, 3]')?.points, undefined);
});

test('a list that cannot be read is refused with its place', () => {
  const code = 'DataInvalid';
  assert.throws(() => listIn('names: [cat'), { code, message: /^data\.yaml is no well-formed YAML: [^\n]+$/ });
  assert.throws(() => listIn('cat\nKäfer\n', 'classes.txt'), {
    code,
    message: /^classes\.txt:2: found letters that are not UTF-8; expected names/,
  });
});
