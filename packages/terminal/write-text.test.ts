import assert from 'node:assert/strict';
import { it } from 'node:test';
import { escapeControls } from './write-text.ts';

it('terminal output escapes control characters', () => {
  assert.equal(
    escapeControls('a\x1b[2Jb\x07\x9b31m\u202Ecod.exe\r'),
    'a\\u001b[2Jb\\u0007\\u009b31m\\u202ecod.exe\\u000d',
  );
});

it('terminal output leaves non-Latin text, emoji, newlines and tabs unescaped', () => {
  const text = 'Käfer\tمی‌خواهم 👩‍🔬\n山';
  assert.equal(escapeControls(text), text);
});

it('JSON output still parses to the same value after control characters are escaped', () => {
  const value = { name: 'a\x1b\x7f\u202e"\\' };
  const text = escapeControls(JSON.stringify(value));
  assert.deepEqual(JSON.parse(text), value);
  assert.match(text, /^[ -~]*$/);
});

it('terminal output escapes Unicode bidirectional controls and line separators', () => {
  const signs = ['061c', '200e', '200f', '202a', '202e', '2066', '2069', '2028', '2029'];
  for (const code of signs) assert.equal(escapeControls(String.fromCharCode(Number.parseInt(code, 16))), `\\u${code}`);
});
