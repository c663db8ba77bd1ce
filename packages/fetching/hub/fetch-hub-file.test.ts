import assert from 'node:assert/strict';
import { createHash, type Hash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { fetchHubFile } from './fetch-hub-file.ts';
import { openHub } from './hub-server.ts';
import { smallHub } from './testing/small-hub.ts';

const [repository, name, content] = ['owner/net', 'net.bin', 'weights'];
const sha256 = createHash('sha256').update(content).digest('hex');
const blob = createHash('sha1').update(`blob 7\0${content}`).digest('hex');

for (const [what, begun, listed, requests] of [
  ['is resumed if it is incomplete', 'wei', { sha256, blob }, [`${name} bytes=3-`]],
  ['needs no request if it is complete', content, { sha256: null, blob }, []],
  ['is restarted if it exceeds the listed size', `${content}!`, { sha256, blob }, [name]],
] as const) {
  test(`a Hub download that was interrupted in an earlier run ${what}`, async (context) => {
    const { endpoint, commit, asked, close } = await smallHub({ [name]: Buffer.from(content) });
    context.after(close);
    const cacheDirectory = await temporaryFolder(context);
    const folder = path.join(cacheDirectory, 'sources', listed.sha256 ?? blob);
    await writeFiles(folder, { [`${name}.begun`]: begun });
    const hub = await openHub({ repository, revision: commit }, { endpoint });
    const fetched = await fetchHubFile({ name, bytes: 7, ...listed }, { hub, repository, commit, cacheDirectory });
    assert.deepEqual(fetched, { name, file: path.join(folder, name), sha256 });
    assert.deepEqual([await readFile(fetched.file, 'utf8'), await readdir(folder)], [content, [name]]);
    assert.deepEqual(
      asked.map((request) => path.basename(request)),
      requests,
    );
  });
}

test('a large Hub file is hashed once on download, and not again on a cache hit', async (context) => {
  const large = Buffer.alloc(2 ** 22 + 1);
  const listed = { name, bytes: large.length, sha256: createHash('sha256').update(large).digest('hex'), blob };
  const { endpoint, commit, close } = await smallHub({ [name]: large });
  context.after(close);
  const hub = await openHub({ repository, revision: commit }, { endpoint });
  const place = { hub, repository, commit, cacheDirectory: await temporaryFolder(context) };
  const { mock } = context.mock.method(Object.getPrototypeOf(createHash('sha256')) as Hash, 'update');
  for (const run of ['first', 'second']) {
    assert.equal((await fetchHubFile(listed, place)).sha256, listed.sha256);
    const hashed = mock.calls.reduce((sum, { arguments: [piece] }) => sum + piece.length, 0);
    assert.equal(Math.floor(hashed / large.length), 1, `after the ${run} run`);
  }
});

test('a corrupt Hub download is rejected and leaves no partial file', async (context) => {
  const { endpoint, commit, close } = await smallHub({ [name]: Buffer.from('WEIGHTS') });
  context.after(close);
  const cacheDirectory = await temporaryFolder(context);
  const hub = await openHub({ repository, revision: commit }, { endpoint });
  await assert.rejects(fetchHubFile({ name, bytes: 7, sha256, blob }, { hub, repository, commit, cacheDirectory }), {
    code: 'ModelInvalid',
    message: new RegExp(`; expected 7 .*sha256=${sha256}$`),
  });
  assert.deepEqual(await readdir(path.join(cacheDirectory, 'sources', sha256)), []);
});
