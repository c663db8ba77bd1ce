import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requireSecret } from './header-text.ts';

for (const [what, value, fault] of [
  ['a line break', 'hf_first\nsecond', 'a line break in it'],
  ['a carriage return', 'hf_first\rsecond', 'a line break in it'],
  ['a typographic dash', 'hf–first', 'a sign in it that no header can have'],
  ['a control character', 'hf\0first', 'a sign in it that no header can have'],
] as const) {
  test(`a secret with ${what} is refused by the name of its variable, and not shown`, () => {
    assert.throws(() => requireSecret('HF_TOKEN', value), {
      code: 'SettingInvalid',
      message: `HF_TOKEN: found ${fault}; expected it in one line, as it was given out`,
    });
    assert.throws(() => new Headers([['authorization', value]]), 'a header can have it');
  });
}

test('what a header can have is taken', () => {
  for (const value of ['hf_first', 'a b\tc', 'é~', '']) requireSecret('HF_TOKEN', value);
});
