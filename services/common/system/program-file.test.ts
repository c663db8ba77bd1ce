import assert from 'node:assert/strict';
import { test } from 'node:test';
import { programIdentity } from './program-file.ts';

test('a compiled program is known by a digest, and one that runs from sources by a number of its own', () => {
  const form = import.meta.filename.endsWith('.ts') ? /^[0-9a-f-]{36}$/ : /^[0-9a-f]{64}$/;
  assert.match(programIdentity(), form);
  assert.equal(programIdentity(), programIdentity());
});
