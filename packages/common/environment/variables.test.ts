import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bytesVariable, requiredVariable } from './variables.ts';

test('a required environment variable is returned unchanged, and an empty value counts as missing', () => {
  assert.equal(requiredVariable({ A: ' a', B: 'b' }, 'A', 'a letter'), ' a');
  for (const env of [{ B: 'b' }, { A: '' }]) {
    assert.throws(() => requiredVariable(env, 'A', 'a letter'), {
      code: 'SettingInvalid',
      message: 'A is not set; expected a letter',
    });
  }
});

test('an environment variable for a byte count must be a non-negative safe integer in decimal digits', () => {
  const texts = [undefined, '', '0', '007', '999999999999999', '9007199254740991'];
  assert.deepEqual(
    texts.map((A) => bytesVariable({ A }, 'A')),
    [undefined, undefined, 0, 7, 10 ** 15 - 1, 2 ** 53 - 1],
  );
  for (const A of ['9007199254740992', '-1', '+1', '1.0', '1e9', '0x10', ' 1', '1 ', '12 MB', 'abc']) {
    const message = new RegExp(`^A: found "${A.replace(/[+.]/g, '\\$&')}";.*bytes`);
    assert.throws(() => bytesVariable({ A }, 'A'), { code: 'SettingInvalid', message });
  }
});
