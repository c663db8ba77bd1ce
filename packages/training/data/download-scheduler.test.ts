import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { fc } from '../../../test/support/fast-check.ts';
import { DownloadScheduler, type FileLease, readAhead, type WantedFile } from './download-scheduler.ts';

const mebibyte = 2 ** 20;
const files = (keys: string, bytes = mebibyte): WantedFile[] => Array.from(keys, (key) => ({ key, bytes }));

/** Downloads end when the test finishes them. A file's path is its key, and an unknown size turns out to be 4 MiB. */
function aScheduler(mebibytes: number) {
  const started: string[] = [];
  const disk = new Map<string, number>();
  const running: ((error?: Error) => void)[] = [];
  const scheduler = new DownloadScheduler<WantedFile>(
    {
      async download({ key, bytes = 4 * mebibyte }) {
        assert.ok(!disk.has(key));
        started.push(key);
        disk.set(key, bytes);
        const error = await new Promise<Error | undefined>((resolve) => running.push(resolve));
        if (!error) return { path: key, bytes };
        disk.delete(key);
        throw error;
      },
      remove: (path) => assert.ok(disk.delete(path)),
    },
    mebibytes * mebibyte,
  );
  const finish = (error?: Error): Promise<void> => {
    for (const end of running.splice(0)) end(error);
    return turn();
  };
  /** Reads some files to the end. */
  const read = async (keys: string, following = ''): Promise<void> => {
    for (const { path, release } of scheduler.request(files(keys), files(following))) void path.then(release);
    do await finish();
    while (running.length > 0);
  };
  return { scheduler, started, disk, running, finish, read };
}

test('the download scheduler serves every request within its disk budget and never evicts a file in use', async () => {
  const someFiles = fc.array(fc.nat(11).map((n) => ({ key: String(n), bytes: (1 + (n % 4)) * mebibyte })));
  const event = fc.oneof(fc.tuple(someFiles, someFiles), fc.nat());
  const property = fc.asyncProperty(fc.array(event, { size: 'medium' }), async (events) => {
    const { scheduler, disk, running } = aScheduler(6);
    const held: { file: string; lease: FileLease }[] = [];
    let unserved = 0;
    const apply = async (next: (typeof events)[number]): Promise<void> => {
      if (typeof next !== 'number') {
        unserved += next[0].length;
        for (const lease of scheduler.request(...next))
          void lease.path.then((file) => held.push({ file, lease }), lease.release).then(() => unserved--);
      } else if (next % 2) held.splice(next % held.length, 1)[0]?.lease.release();
      else running.splice(next % running.length, 1)[0]?.(next % 10 === 4 ? new Error('cut') : undefined);
      await turn();
      assert.ok([...disk.values()].reduce((sum, bytes) => sum + bytes, 0) <= 6 * mebibyte);
      assert.ok(held.every(({ file }) => disk.has(file)));
    };
    for (const next of events) await apply(next);
    while (held.length + running.length > 0) await apply(Math.sign(held.length));
    assert.equal(unserved, 0);
  });
  await fc.assert(property);
});

test('eviction skips a downloaded file that is needed soon, even if it is the least recently used', async () => {
  const { read, started, disk } = aScheduler(3);
  for (const keys of ['aab', 'c', 'b', 'd']) await read(keys, 'a');
  assert.deepEqual([started.join(''), [...disk.keys()].join('')], ['abcd', 'abd']);
});

test('an on-demand download evicts the prefetched file that is needed last', async () => {
  const { read, started } = aScheduler(2);
  await read('', 'abc');
  await read('x', 'abc');
  await read('ab');
  assert.equal(started.join(''), 'abxb');
});

test('the download scheduler prefetches fewer files if the files are large', () => {
  for (const [bytes, expected] of [
    [3 * mebibyte, readAhead.files],
    [2 ** 14, 256],
    [1e9, 1],
  ] as const) {
    const { scheduler, started } = aScheduler(10_000);
    const all = Array.from({ length: 512 }, (_, i) => ({ key: String(i), bytes }));
    scheduler.request(all.slice(0, 1), all);
    assert.equal(started.length, 1 + expected);
  }
});

test('a request that is withdrawn before its turn is not downloaded', async () => {
  const { scheduler, started, finish } = aScheduler(1);
  for (const { release } of scheduler.request(files('ab'), [])) release();
  await finish();
  assert.deepEqual(started, ['a']);
});

test('a failed download rejects its readers, and the next request tries again', async () => {
  const { scheduler, started, finish, read } = aScheduler(2);
  const rejected = scheduler.request(files('aa'), files('b')).map(({ path }) => assert.rejects(path, /cut/));
  await Promise.all([finish(new Error('cut')), ...rejected]);
  await read('ab');
  assert.equal(started.join(''), 'abab');
});

test('the download scheduler assumes that a file of unknown size is as large as the largest file so far', async () => {
  const { scheduler, started, finish } = aScheduler(24);
  scheduler.request(
    Array.from('abcdefghij', (key) => ({ key, bytes: undefined })),
    [],
  );
  assert.equal(started.length, 4);
  await finish();
  assert.equal(started.length, 6);
});
