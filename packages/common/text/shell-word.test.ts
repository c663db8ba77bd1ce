import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { it } from 'node:test';
import { shellWord } from './shell-word.ts';

for (const name of [
  'my result',
  '$(touch x)',
  "it's",
  '`id`',
  'a;b',
  '~',
  '*',
  '"',
  'a\nb',
  '\\',
  '#a',
  'a&b',
  'é',
  '',
]) {
  it(`shell quoting preserves ${JSON.stringify(name)} as one word`, () => {
    const said = execFileSync('/bin/sh', ['-c', `printf %s ${shellWord(name)}`], { encoding: 'utf8' });
    assert.equal(said, name);
  });
}

it('shell quoting leaves plain paths unchanged, and prefixes a leading dash with ./', () => {
  assert.deepEqual(['out/a-1.b', '/x/Käfer', '-rf'].map(shellWord), ['out/a-1.b', '/x/Käfer', './-rf']);
});
