import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { test } from 'node:test';
import { yieldProcessor } from './yield-processor.ts';

test('a process gives way with its session, and goes on where the system refuses that', (context) => {
  const setPriority = context.mock.method(os, 'setPriority', () => undefined);
  const write = context.mock.method(fs, 'writeFileSync', () => {
    throw new Error('read-only file system');
  });
  syncBuiltinESMExports();
  try {
    yieldProcessor();
  } finally {
    write.mock.restore();
    syncBuiltinESMExports();
  }
  assert.deepEqual(
    [...setPriority.mock.calls, ...write.mock.calls].map((call) => call.arguments),
    [[19], ['/proc/self/autogroup', '19']],
  );
});
