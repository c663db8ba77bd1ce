import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { test } from 'node:test';
import { lowerCpuPriority } from './cpu-priority.ts';

test('lowerCpuPriority sets nice 19 for the process and its autogroup, and ignores a failed write', (context) => {
  const setPriority = context.mock.method(os, 'setPriority', () => undefined);
  const write = context.mock.method(fs, 'writeFileSync', () => {
    throw new Error('read-only file system');
  });
  syncBuiltinESMExports();
  try {
    lowerCpuPriority();
  } finally {
    write.mock.restore();
    syncBuiltinESMExports();
  }
  assert.deepEqual(
    [...setPriority.mock.calls, ...write.mock.calls].map((call) => call.arguments),
    [[19], ['/proc/self/autogroup', '19']],
  );
});
