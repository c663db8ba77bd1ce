import assert from 'node:assert/strict';
import { test } from 'node:test';
import { programIdentity } from './program-file.ts';

test('Thaw identifies its own build by a hash when compiled, and by a UUID when run from source', () => {
  const form = import.meta.filename.endsWith('.ts') ? /^[0-9a-f-]{36}$/ : /^[0-9a-f]{64}$/;
  assert.match(programIdentity(), form);
  assert.equal(programIdentity(), programIdentity());
});
