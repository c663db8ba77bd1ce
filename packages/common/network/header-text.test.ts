import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requireSecret } from './header-text.ts';

for (const [what, value, fault] of [
  ['a line break', 'hf_first\nsecond', 'a line break'],
  ['a carriage return', 'hf_first\rsecond', 'a line break'],
  ['a typographic dash', 'hf–first', 'a character'],
  ['a control character', 'hf\0first', 'a character'],
] as const) {
  test(`a secret with ${what} is rejected with its variable name, without revealing the value`, () => {
    assert.throws(() => requireSecret('HF_TOKEN', value), {
      code: 'SettingInvalid',
      message: new RegExp(`^(?!.*first)HF_TOKEN: found ${fault}`, 's'),
    });
    assert.throws(() => new Headers([['authorization', value]]), 'a header can have it');
  });
}

test('valid header values are accepted', () => {
  for (const value of ['hf_first', 'a b\tc', 'é~', '']) requireSecret('HF_TOKEN', value);
});
