// Both sides of an exchange for real, with streams between them instead of a cluster.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { PassThrough } from 'node:stream';
import { it, type TestContext } from 'node:test';
import { isUploading } from '@thaw/fetching/upload-markers.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { type Channel, openChannel } from './channel.ts';
import { filesBelow } from './files-below.ts';
import { receiveFiles } from './receive-files.ts';
import { type FileToSend, sendFiles } from './send-files.ts';
import { type Received, serveWorkspace, type WorkspaceRequest } from './serve-workspace.ts';

const large = 3 * 1024 * 1024;

interface Served {
  readonly root: string;
  readonly channel: Channel;
  /** Everything that went into the pod. */
  readonly sent: () => number;
  /** Ends the channel in the way of a lost connection. */
  readonly cut: () => void;
  readonly ended: Promise<void>;
}

async function served(context: TestContext, given?: string): Promise<Served> {
  const root = given ?? (await temporaryFolder(context));
  const [there, back] = [new PassThrough(), new PassThrough()];
  let bytes = 0;
  there.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
  });
  there.pause();
  const ended = serveWorkspace(openChannel(there, back), { root, cacheDirectory: path.join(root, 'cache') });
  const channel = openChannel(back, there);
  assert.deepEqual(await channel.receive(), { version: 1 });
  return { root, channel, sent: () => bytes, cut: () => void there.end(), ended };
}

async function filesIn(folder: string, contents: Readonly<Record<string, Buffer>>): Promise<FileToSend[]> {
  const files: FileToSend[] = [];
  for (const [name, bytes] of Object.entries(contents)) {
    const localPath = path.join(folder, name);
    await mkdir(path.dirname(localPath), { recursive: true });
    await writeFile(localPath, bytes);
    files.push({
      path: name,
      localPath,
      bytes: bytes.length,
      sha256: createHash('sha256').update(bytes).digest('hex'),
    });
  }
  return files;
}

async function upload(
  { channel }: Served,
  files: readonly FileToSend[],
  request: Partial<Extract<WorkspaceRequest, { do: 'receive' }>> = {},
): Promise<Received> {
  await channel.send({ do: 'receive', source: 'data', isFolder: false, removes: false, ...request });
  return sendFiles<Received>(channel, files);
}

const some = {
  'data/yes/1.png': Buffer.from('one'),
  'data/yes/empty.png': Buffer.alloc(0),
  'data/no/2 "ä\n".png': Buffer.from('two'),
  'data/large.bin': Buffer.alloc(large, 7),
};

it('an upload transfers new and changed files, and skips unchanged files', async (context) => {
  const pod = await served(context);
  const here = await temporaryFolder(context);
  const files = await filesIn(here, some);
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0);
  assert.deepEqual(await upload(pod, files), { files: 4, bytes, others: 0 });
  for (const [name, content] of Object.entries(some)) {
    assert.ok(content.equals(await readFile(path.join(pod.root, name))), name);
  }
  assert.deepEqual(await upload(pod, files), { files: 0, bytes: 0, others: 0 });
  const [changed] = await filesIn(here, { 'data/yes/1.png': Buffer.from('ONE') });
  const next = [changed as FileToSend, ...files.slice(1)];
  assert.deepEqual(await upload(pod, next), { files: 1, bytes: 3, others: 0 });
});

it('the upload of a large file resumes after a lost connection', async (context) => {
  const here = await temporaryFolder(context);
  const files = await filesIn(here, { 'data/large.bin': some['data/large.bin'] });
  const first = await served(context);
  await first.channel.send({ do: 'receive', source: 'data', isFolder: false, removes: false });
  for (const { path: name, bytes, sha256 } of files) await first.channel.send({ path: name, bytes, sha256 });
  await first.channel.end();
  assert.deepEqual(await first.channel.receiveAll(), [{ index: 0, from: 0 }]);
  await first.channel.write(some['data/large.bin'].subarray(0, large / 3));
  first.cut();
  await first.ended;
  assert.deepEqual(await filesBelow(first.root), [`cache/uploads/${files[0]?.sha256}.part`], 'nothing under its name');
  const second = await served(context, first.root);
  assert.deepEqual(await upload(second, files), { files: 1, bytes: large - large / 3, others: 0 });
  assert.deepEqual(await filesBelow(first.root), ['data/large.bin']);
});

it('an upload rejects a checksum mismatch and a path outside the workspace', async (context) => {
  const here = await temporaryFolder(context);
  const [file] = await filesIn(here, { 'data/1.png': Buffer.from('one') });
  const pod = await served(context);
  const changed = { ...(file as FileToSend), sha256: 'ab'.repeat(32) };
  await assert.rejects(upload(pod, [changed]), { code: 'BlobCorrupt', message: /^data\/1\.png changed/ });
  const other = await served(context);
  const outside = { ...(file as FileToSend), path: '../1.png' };
  await assert.rejects(upload(other, [outside]), {
    code: 'ProtocolViolation',
    message: /found the file "\.\.\/1\.png"/,
  });
  assert.deepEqual(await readdir(other.root), []);
});

it('an upload reports images that exist only on the cluster, and deletes those images on request', async (context) => {
  const pod = await served(context);
  await filesIn(pod.root, {
    'data/yes/old.png': Buffer.from('old'),
    'data/yes/notes.txt': Buffer.from('mine'),
    'other/yes/old.png': Buffer.from('old'),
  });
  const files = await filesIn(await temporaryFolder(context), { 'data/yes/1.png': Buffer.from('one') });
  const folder = { isFolder: true };
  assert.deepEqual(await upload(pod, files, folder), {
    files: 1,
    bytes: 3,
    others: 1,
    otherExample: 'data/yes/old.png',
  });
  assert.equal((await upload(pod, files, { ...folder, removes: true })).others, 0);
  const left = ['data/yes/1.png', 'data/yes/notes.txt', 'other/yes/old.png'];
  assert.deepEqual((await filesBelow(pod.root)).filter((name) => !name.startsWith('cache/')).sort(), left);
});

it('an upload detects a changed file that has the same size and modification time', async (context) => {
  const pod = await served(context);
  const files = await filesIn(await temporaryFolder(context), { 'data/1.png': Buffer.from('one') });
  await filesIn(pod.root, { 'data/1.png': Buffer.from('two') });
  const { mtime } = await import('node:fs').then(({ statSync }) => statSync(files[0]?.localPath as string));
  await utimes(path.join(pod.root, 'data/1.png'), mtime, mtime);
  assert.equal((await upload(pod, files)).files, 1);
});

it('an upload discards a large file whose checksum is wrong', async (context) => {
  const [file] = await filesIn(await temporaryFolder(context), { 'data/large.bin': some['data/large.bin'] });
  const pod = await served(context);
  await assert.rejects(upload(pod, [{ ...(file as FileToSend), sha256: 'ab'.repeat(32) }]), { code: 'BlobCorrupt' });
  assert.deepEqual(await filesBelow(pod.root), []);
  const unnamed = upload(await served(context), [{ ...(file as FileToSend), sha256: 'no digest' }]);
  await assert.rejects(unnamed, { code: 'ProtocolViolation', message: /expected SHA-256 in hex$/ });
});

it('an upload fails if a local file shrinks before being sent', async (context) => {
  const [file] = await filesIn(await temporaryFolder(context), { 'data/1.png': Buffer.from('one') });
  const pod = await served(context);
  await assert.rejects(upload(pod, [{ ...(file as FileToSend), bytes: 4 }]), { message: /1\.png .*truncated/ });
  pod.cut();
  await pod.ended;
});

it('the workspace server reports an error for an unknown request or a non-JSON message', async (context) => {
  const { channel } = await served(context);
  await channel.send({ do: 'compress' });
  await assert.rejects(channel.receive(), { code: 'VersionUnknown' });
  const greeting = openChannel(new PassThrough().end('Welcome\n'), new PassThrough());
  await assert.rejects(greeting.receive(), { message: /"Welcome"; expected JSON$/ });
});

it('an upload restarts from the beginning if the partial remote file is larger than the local file', async (context) => {
  const pod = await served(context);
  const bytes = Buffer.alloc(2 ** 20 + 1, 7);
  const files = await filesIn(await temporaryFolder(context), { 'data/in/large.bin': bytes });
  await writeFiles(pod.root, { [`cache/uploads/${files[0]?.sha256}.part`]: Buffer.alloc(bytes.length + 1) });
  assert.equal((await upload(pod, files)).bytes, bytes.length);
  assert.ok(bytes.equals(await readFile(path.join(pod.root, 'data/in/large.bin'))));
});

it('a failed upload leaves the dataset marked as incomplete until a later upload succeeds', async (context) => {
  const contents = { 'data/1.png': Buffer.from('one'), 'data/2.png': Buffer.from('two') };
  const [first, last] = (await filesIn(await temporaryFolder(context), contents)) as [FileToSend, FileToSend];
  const pod = await served(context);
  const isNoted = () => isUploading(path.join(pod.root, 'cache'), 'data');
  await assert.rejects(upload(pod, [{ ...first, sha256: last.sha256 }, last]), { code: 'BlobCorrupt' });
  assert.deepEqual([await isNoted(), await filesBelow(pod.root)], [true, []]);
  await upload(await served(context, pod.root), [first, last]);
  assert.equal(await isNoted(), false);
});

it('an upload cannot escape its target folder into a sibling folder with the same name prefix', async (context) => {
  const folder = await temporaryFolder(context);
  const [file] = await filesIn(folder, { '1.png': Buffer.from('one') });
  const pod = await served(context, path.join(folder, 'root'));
  await assert.rejects(upload(pod, [{ ...(file as FileToSend), path: '../root-2/1.png' }]), {
    code: 'ProtocolViolation',
  });
});

it('an upload with --delete removes stale remote files only of the media types being uploaded', async (context) => {
  const pod = await served(context);
  await writeFiles(pod.root, { 'data/old.png': '', 'data/old.txt': '', 'data/old.mp4': '' });
  const contents = { 'data/1.png': Buffer.from('one'), 'data/2.txt': Buffer.from('two') };
  const files = await filesIn(await temporaryFolder(context), contents);
  const oldAfter = async (isFolder: boolean): Promise<string[]> => {
    assert.equal((await upload(pod, files, { isFolder, removes: true })).otherExample, undefined);
    return (await readdir(path.join(pod.root, 'data'))).filter((name) => name.startsWith('old')).sort();
  };
  assert.deepEqual(await oldAfter(false), ['old.mp4', 'old.png', 'old.txt']);
  assert.deepEqual(await oldAfter(true), ['old.mp4']);
});

it('an upload reports progress to both sender and receiver', async (context) => {
  const contents = { a: Buffer.from('one'), b: Buffer.from('other') };
  const files = await filesIn(await temporaryFolder(context), contents);
  const [root, there, back] = [await temporaryFolder(context), new PassThrough(), new PassThrough()];
  const [sent, come]: [string[], string[]] = [[], []];
  const channel = openChannel(there, back);
  const progress = (done: number, total: number) => void come.push(`${done} of ${total}`);
  await Promise.all([
    sendFiles(openChannel(back, there), files, (done, total) => void sent.push(`${done} of ${total}`)),
    receiveFiles(channel, { root, unfinished: root, digests: async () => [], progress }).then(channel.send),
  ]);
  assert.deepEqual([sent, come], Array(2).fill(['3 of 8', '8 of 8']));
});
