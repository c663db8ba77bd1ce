import assert from 'node:assert/strict';
import { test } from 'node:test';
import { programIdentity } from './program-file.ts';

test('the program identity is a digest for a compiled build, and a UUID when running from source', () => {
  const form = import.meta.filename.endsWith('.ts') ? /^[0-9a-f-]{36}$/ : /^[0-9a-f]{64}$/;
  assert.match(programIdentity(), form);
  assert.equal(programIdentity(), programIdentity());
});
