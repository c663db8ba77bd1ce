import assert from 'node:assert/strict';
import { test } from 'node:test';
import { escaped } from './escaped.ts';

test('HTML escaping encodes markup characters, and replaces control characters and lone surrogates with U+FFFD', () => {
  assert.equal(escaped(`<a b="c" d='e'>&🙂\t\r\n`), '&lt;a b=&quot;c&quot; d=&#39;e&#39;&gt;&amp;🙂\t\r\n');
  assert.equal(escaped('\0\x1B\uD83D\u202E\u2066\uFFFE\uFFFF'), '\uFFFD'.repeat(7));
});
