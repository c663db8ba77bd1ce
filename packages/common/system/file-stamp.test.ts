import assert from 'node:assert/strict';
import { writeSync } from 'node:fs';
import { open } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { settledStamp } from './file-stamp.ts';

test("a file's stat fingerprint stays the same until the file is modified", async (context) => {
  const handle = await open(path.join(await temporaryFolder(context), 'a'), 'w');
  context.after(() => handle.close());
  const { ctimeMs } = await handle.stat();
  const clock = context.mock.method(Date, 'now', () => ctimeMs - 1000);
  assert.equal(settledStamp(handle.fd), null);
  clock.mock.mockImplementation(() => Number.MAX_SAFE_INTEGER);
  const look = settledStamp(handle.fd);
  assert.ok(look !== null && settledStamp(handle.fd) === look);
  await handle.write('more');
  assert.ok(![look, null].includes(settledStamp(handle.fd)));
});

test('fingerprinting a just-modified file waits for the next file system timestamp tick', async (context) => {
  const handle = await open(path.join(await temporaryFolder(context), 'a'), 'w');
  context.after(() => handle.close());
  const { ctimeMs } = await handle.stat();
  const tickEnds = ctimeMs + (ctimeMs % 1000 === 0 ? 2000 : 20);
  context.mock.method(Date, 'now', () => tickEnds - 15);
  const wait = context.mock.method(Atomics, 'wait', () => 'timed-out' as const);
  assert.notEqual(settledStamp(handle.fd), null);
  assert.deepEqual(
    wait.mock.calls.map((call) => call.arguments[3]),
    [15],
  );
  wait.mock.mockImplementation(() => {
    writeSync(handle.fd, 'more');
    return 'timed-out' as const;
  });
  assert.equal(settledStamp(handle.fd), null);
});
