import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { smallVideo } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { DecodingShell } from './decoding-shell.ts';
import { decodingLimits } from './decoding-shells.ts';

/** Starts a shell with its files in a temporary folder. */
async function shellIn(context: TestContext, program: string): Promise<{ shell: DecodingShell; folder: string }> {
  const temporary = await temporaryFolder(context);
  const before = process.env.TMPDIR;
  process.env.TMPDIR = temporary;
  const shell = await DecodingShell.start(program, decodingLimits);
  if (before === undefined) delete process.env.TMPDIR;
  else process.env.TMPDIR = before;
  context.after(() => shell.end());
  return { shell, folder: path.join(temporary, (await readdir(temporary))[0] as string) };
}

const isNoBadSample = (thrown: unknown): boolean => thrown instanceof Error && !(thrown instanceof BadSample);
const copy = ['-fd', '3', '-i', 'fd:', '-f', 'rawvideo', 'pipe:1'];

test('a full disk is not reported as a bad sample', async (context) => {
  const { shell, folder } = await shellIn(context, await ffmpegProgram());
  await symlink('/dev/full', path.join(folder, 'output'));
  await shell.setInputs(await smallVideo(folder, { name: 'a.mp4' }));
  await assert.rejects(shell.run(copy), isNoBadSample);
});

// A test cannot set a quota, so this replays ffmpeg's message and exit status. On a full disk, stderr is empty.
for (const [what, words, status] of [
  ['an exceeded quota is not a crash, despite the same exit status', 'Error writing trailer: Disk quota exceeded', 134],
  ['empty stderr means that the disk is full', '', 228],
] as const) {
  test(what, async (context) => {
    const program = path.join(await temporaryFolder(context), 'ffmpeg');
    const says = words === '' ? '' : `echo '[out#0/rawvideo @ 0x5f] [error] ${words}' >&2`;
    await writeFile(program, `#!/bin/sh\n${says}\nexit ${status}\n`, { mode: 0o755 });
    const { shell } = await shellIn(context, program);
    await shell.setInputs(new Uint8Array(1));
    await assert.rejects(shell.run(copy), isNoBadSample);
  });
}

for (const [what, status, expected, isOfFile] of [
  ['a decoder that is killed twice makes its video a bad sample', 137, /killed twice.*memory/, true],
  ['a decoder that cannot start is not a bad sample', 126, /^ffmpeg .*status 126: /, false],
  ['a decoder that crashes makes its video a bad sample', 139, /crashed$/, true],
  ['a decoder that aborts is reported as crashed', 134, /crashed$/, true],
  ['a missing decoder is not a bad sample', 127, /^ffmpeg .*status 127: words$/, false],
  ['an interrupted decoder is reported as exceeding its CPU time limit', 255, /\b120 s of CPU/, true],
] as const) {
  test(what, async (context) => {
    const { shell } = await shellIn(context, '/bin/sh');
    await shell.setInputs(new Uint8Array(1));
    await assert.rejects(shell.run(['-c', `echo words >&2; exit ${status}`]), (thrown: Error) => {
      assert.match(thrown.message, expected);
      return thrown instanceof BadSample === isOfFile;
    });
  });
}

test('an ffmpeg failure caused by the machine, such as a full disk, raises an error that gives the cause', async (context) => {
  const { shell } = await shellIn(context, '/bin/sh');
  const failing = (words: string) => shell.run(['-c', `echo '[error] ${words}' >&2; exit 1`]);
  for (const [words, errno] of [
    ['No space left on device', 'ENOSPC'],
    ['Disk quota exceeded', 'EDQUOT'],
    ['Read-only file system', 'EROFS'],
    ['Too many open files', 'EMFILE'],
  ] as const) {
    await assert.rejects(failing(words), (thrown: ThawError) => thrown.data.errno === errno);
  }
  await assert.rejects(failing('Resource temporarily unavailable'), {
    message: /status 1: Resource temporarily unavailable$/,
  });
  await assert.rejects(shell.run(['-c', 'exit 137']), /killed twice/);
  assert.deepEqual(await failing('odd'), { output: Buffer.alloc(0), succeeded: false, stderr: '[error] odd\n' });
});

test('a decoder runs under CPU time and memory limits', async (context) => {
  const { shell } = await shellIn(context, '/bin/sh');
  const { output } = await shell.run(['-c', 'ulimit -S -t; ulimit -v']);
  assert.equal(output.toString(), `120\n${3 * 2 ** 20}\n`);
});

test('a decoder that times out is killed together with the shell process that runs it', async (context) => {
  const { shell } = await shellIn(context, '/bin/sh');
  await assert.rejects(shell.run(['-c', 'exec sleep 600'], { seconds: 0.001 }), (thrown: Error) => {
    assert.match(thrown.message, /timed out.* 0\.001 s$/);
    return thrown instanceof BadSample;
  });
  assert.equal(shell.isUsable, false);
  await assert.rejects(shell.run(['-c', 'exit 0']), isNoBadSample);
});

test('closing the shell process that runs ffmpeg kills ffmpeg and deletes its temporary files', {
  timeout: 60_000,
}, async (context) => {
  const { shell, folder } = await shellIn(context, '/bin/sh');
  const running = shell.run(['-c', ': >begun; exec sleep 600']);
  while (!existsSync(path.join(folder, 'begun'))) await delay(1, null, { signal: context.signal });
  shell.end();
  await assert.rejects(running, { message: /shell .*exited/ });
  while (existsSync(folder)) await delay(1, null, { signal: context.signal });
});

test('the shell process that runs ffmpeg rejects new inputs and commands after it is closed', {
  timeout: 60_000,
}, async (context) => {
  const { shell, folder } = await shellIn(context, '/bin/sh');
  shell.end();
  while (existsSync(folder)) await delay(1, null, { signal: context.signal });
  await assert.rejects(shell.setInputs(new Uint8Array(1)), { message: /shell .*exited/ });
  await assert.rejects(shell.run(['-c', 'exit 0']), { message: /shell .*exited/ });
});

test('the shell process that runs ffmpeg leaves no temporary files when it is killed externally', {
  timeout: 60_000,
}, async (context) => {
  const { shell, folder } = await shellIn(context, '/bin/sh');
  await assert.rejects(shell.run(['-c', 'kill -KILL $PPID; exec sleep 600']), { message: /shell .*exited/ });
  while (existsSync(folder)) await delay(1, null, { signal: context.signal });
});

/** Whether a process group has a live member. A container may never reap its zombies. */
function isGroupAlive(group: number): boolean {
  const rows = execFileSync('ps', ['-A', '-o', 'pgid=,stat='], { encoding: 'utf8' }).split('\n');
  return rows.some((row) => new RegExp(`^ *${group} +[^Z ]`).test(row));
}

test('SIGKILL of the parent process also ends a blocked decoder and deletes its files', {
  timeout: 60_000,
}, async (context) => {
  const folder = await temporaryFolder(context);
  // The decoder blocks without using CPU time, reports its shell, and kills the process that started the shell.
  const script = `
    const { DecodingShell } = await import(${JSON.stringify(path.resolve('packages/tasks/modalities/ffmpeg/decoding-shell.ts'))});
    const shell = await DecodingShell.start('/bin/sh', ${JSON.stringify(decodingLimits)});
    await shell.run(['-c', 'echo $PPID >../group; kill -KILL ' + process.pid + '; exec sleep 600']);`;
  const child = spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', script], {
    env: { ...process.env, TMPDIR: folder },
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  assert.deepEqual(await once(child, 'exit'), [null, 'SIGKILL']);
  const group = Number(await readFile(path.join(folder, 'group'), 'utf8'));
  context.after(() => isGroupAlive(group) && process.kill(-group, 'SIGKILL'));
  while (isGroupAlive(group)) await delay(10, null, { signal: context.signal });
  assert.deepEqual(
    (await readdir(folder)).filter((name) => name.startsWith('thaw-video-')),
    [],
  );
});
