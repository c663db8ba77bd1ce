import assert from 'node:assert/strict';
import { appendFile, utimes } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { filesOpenIn } from '../../test/support/files-open-in.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { matchesProcess, openLogFiles, processesIn, requireLog } from './log-files.ts';

const line = (msg: string): string =>
  `{"level":30,"time":"2026-01-05T12:00:00.000Z","name":"trainer-0","msg":"${msg}"}\n`;

it('the log reader holds back a partially written line until the line is complete', async (context) => {
  const folder = await temporaryFolder(context);
  const file = path.join(folder, 'trainer-0.jsonl');
  const files = openLogFiles(folder, null);
  const read = async (): Promise<string[]> => (await files.read()).map(({ message }) => message);
  assert.deepEqual(await read(), []);
  await appendFile(file, line('größer') + line('second').slice(0, 30));
  assert.deepEqual(await read(), ['größer']);
  assert.deepEqual(await read(), []);
  await appendFile(file, line('second').slice(30));
  assert.deepEqual(await read(), ['second']);
});

it('the log reader returns nothing if the log folder does not exist', async (context) => {
  const folder = path.join(await temporaryFolder(context), 'logs');
  assert.deepEqual(await openLogFiles(folder, null).read(), []);
});

it('merging logs by time keeps a line without a timestamp after the preceding line', async (context) => {
  const folder = await temporaryFolder(context);
  const at = (second: number, msg: string) => line(msg).replace('12:00:00', `12:00:0${second}`);
  await writeFiles(folder, {
    'trainer-0.jsonl': `${at(3, 'third')}no JSON\n`,
    'trainer-1.jsonl': at(1, 'first') + at(5, 'last'),
    'notes.txt': 'nothing of ours\n',
  });
  const read = async (process: string | null) =>
    (await openLogFiles(folder, process).read()).map(({ message }) => message);
  assert.deepEqual(await read(null), ['first', 'third', 'no JSON', 'last']);
  assert.deepEqual(await read('trainer-1'), ['first', 'last']);
  assert.deepEqual(await processesIn(folder), ['trainer-0', 'trainer-1']);
});

it('filtering logs by trial number matches only the processes of that trial', () => {
  assert.deepEqual(
    ['3', '3/trainer-0', '3/trainer', '1'].map((wanted) => matchesProcess('3/trainer-0', wanted)),
    [true, true, false, false],
  );
  assert.equal(matchesProcess('13/trainer-0', '1'), false);
  assert.equal(matchesProcess('13/trainer-0', '3'), false);
  requireLog(['trainer-0'], 'trainer-0');
  assert.throws(() => requireLog(['trainer-0', 'nats-server'], 'trainer-1', ' in logs'), {
    code: 'SourceNotFound',
    message: / trainer-1 in logs; .*: trainer-0, nats-server$/,
  });
  assert.throws(() => requireLog([], 'trainer-1'), /: none$/);
});

it('a log line without a timestamp at the start of a file gets the timestamp of the next line', async (context) => {
  const folder = await folderWith(context, {
    'nats-server.log': `starting\n${line('ready')}`,
    'trainer-0.stderr.log': 'crashed\n',
    'trainer-1.log.gz': 'packed\n',
  });
  await utimes(path.join(folder, 'trainer-0.stderr.log'), 7, 7);
  const lines = await openLogFiles(folder, null).read();
  const noon = Date.UTC(2026, 0, 5, 12);
  assert.deepEqual(
    lines.map(({ at, process, message }) => `${at} ${process} ${message}`),
    ['7000 trainer-0 crashed', `${noon} nats-server starting`, `${noon} trainer-0 ready`],
  );
});

it('the log reader keeps no file open between reads', async (context) => {
  const folder = await folderWith(context, { 'trainer-0.jsonl': line('one') });
  await openLogFiles(folder, null).read();
  assert.deepEqual(await filesOpenIn(folder), []);
});

it('the log reader returns only the new lines of each file on every read', async (context) => {
  const folder = await temporaryFolder(context);
  const files = openLogFiles(folder, 'trainer-0');
  for (const text of ['one', 'two', 'three']) {
    await appendFile(path.join(folder, 'trainer-0.jsonl'), line(text));
    await appendFile(path.join(folder, 'trainer-0.stderr.log'), `${text}!\n`);
    assert.deepEqual((await files.read()).map(({ message }) => message).sort(), [text, `${text}!`]);
  }
});
