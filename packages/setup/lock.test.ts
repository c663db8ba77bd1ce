import assert from 'node:assert/strict';
import { readdir, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { withLock } from './lock.mjs';
import { SetupError } from './run.mjs';

/** The number of a process that does not exist: Linux gives none as large. */
const nobody = 4_194_305;
const gone = `process ${nobody} started 1 on ${os.hostname()}`;
const own = new RegExp(`^process ${process.pid} started \\d+ on `);

async function aFolder(context: TestContext) {
  const folder = await temporaryFolder(context);
  return { folder, lock: path.join(folder, 'set-up.lock') };
}

/** Resolves with the next text on stderr, which is not shown. */
function nextComplaint(context: TestContext): Promise<string> {
  return new Promise((resolve) => context.mock.method(process.stderr, 'write', resolve));
}

test('the setup lock records its owner, and is released even if the work fails', async (context) => {
  const folder = path.join(await temporaryFolder(context), 'not', 'there');
  const failing = withLock(folder, async () => {
    throw new Error(await readlink(path.join(folder, 'set-up.lock')));
  });
  await assert.rejects(failing, { message: own });
  assert.deepEqual(await readdir(folder), []);
});

const stale: Readonly<Record<string, (lock: string) => Promise<unknown>>> = {
  'of a dead process': (lock) => symlink(gone, lock),
  'of an earlier process with the same PID': (lock) =>
    symlink(`process ${process.pid} started 1 on ${os.hostname()}`, lock),
  'that is a plain file': (lock) => writeFile(lock, ''),
  'left by an interrupted takeover': (lock) => Promise.all([symlink(gone, lock), symlink(gone, `${lock}.takeover`)]),
};

for (const [what, leave] of Object.entries(stale)) {
  test(`setup takes over a lock ${what}`, { timeout: 60_000 }, async (context) => {
    const { folder, lock } = await aFolder(context);
    await leave(lock);
    let owner = '';
    await withLock(folder, async () => {
      owner = await readlink(lock);
    });
    assert.match(owner, own);
    assert.deepEqual(await readdir(folder), []);
  });
}

test('a second setup reports the lock owner, and starts when the first setup has finished', async (context) => {
  const { folder } = await aFolder(context);
  const order: string[] = [];
  let second = Promise.resolve();
  await withLock(folder, async () => {
    const said = nextComplaint(context);
    second = withLock(folder, async () => void order.push('second'));
    assert.match(String(await Promise.race([said, second])), /^thaw setup: waiting .* \(process \d+ /);
    order.push('first');
  });
  await second;
  assert.deepEqual(order, ['first', 'second']);
});

test('setup waits for a lock held on another host, and times out after an hour', async (context) => {
  const { folder, lock } = await aFolder(context);
  const owner = `process ${nobody} started 1 on not-${os.hostname()}`;
  await symlink(owner, lock);
  let now = 0;
  context.mock.method(performance, 'now', () => now);
  context.mock.method(process.stderr, 'write', () => {
    now = 3_600_001;
  });
  await assert.rejects(withLock(folder, assert.fail), {
    message: new RegExp(`^waited 60 minutes .*\\(${owner}\\); .*remove ${lock}$`),
  });
  assert.equal(await readlink(lock), owner);
});

test('a finishing setup does not delete a lock that another process has taken over', async (context) => {
  const { folder, lock } = await aFolder(context);
  await withLock(folder, () => rm(lock).then(() => symlink(gone, lock)));
  assert.equal(await readlink(lock), gone);
});

test('a lock folder that cannot be created is reported with the reason', async (context) => {
  const { folder } = await aFolder(context);
  await writeFile(path.join(folder, 'file'), '');
  const thrown = await withLock(path.join(folder, 'file', 'cache'), assert.fail).catch((error: unknown) => error);
  assert.ok(thrown instanceof SetupError);
  assert.match(thrown.message, /failed at \S+\/file\/cache: .*is a file/);
});
