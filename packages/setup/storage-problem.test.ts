import assert from 'node:assert/strict';
import { mkdtemp, open, readFile, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, it } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { storageProblem } from './storage-problem.mjs';

const env = { THAW_CACHE: '/home/me/.cache/thaw', THAW_OUT: '/data/out' };
const failed = (code: string, syscall: string, file?: string): Error =>
  Object.assign(new Error(code), { code, syscall, ...(file && { path: file }) });

describe('a storage error is reported with its cause and remedy for', () => {
  for (const [what, thrown, expected] of [
    [
      'a read-only cache folder',
      failed('EROFS', 'open', '/home/me/.cache/thaw/a'),
      /at \/home\/me\/\.cache\/thaw\/a: .*read-only.* THAW_CACHE/,
    ],
    [
      'an unwritable parent of the cache folder',
      failed('EACCES', 'mkdir', '/home/me/.cache'),
      /at \/home\/me\/\.cache: permission.* THAW_CACHE or XDG/,
    ],
    ['a full output folder', failed('ENOSPC', 'write', '/data/out/report.html'), /no space is left.* --out$/],
    ['an output path whose name begins with two dots', failed('EACCES', 'open', '/data/out/..data/a'), / --out$/],
    [
      'an unwritable temporary folder',
      failed('EACCES', 'mkdtemp', '/tmp/thaw-video-AbCdEf'),
      /permission denied.* TMPDIR/,
    ],
    [
      'an unwritable folder that no setting controls',
      failed('EACCES', 'open', '/srv/a'),
      /^opening a file failed at \/srv\/a: permission denied; the user [^,]*$/,
    ],
    ['a file in a temporary folder of Thaw', failed('EROFS', 'open', `${tmpdir()}/thaw-video-AbCdEf/a`), /TMPDIR/],
    ['too many open files', failed('EMFILE', 'open', '/data/out/a'), /ulimit -n\)$/],
  ] as const) {
    it(what, () => assert.match(storageProblem(thrown, {}, env) ?? '', expected));
  }

  it('a missing temporary folder', async () => {
    const thrown = await mkdtemp('/nowhere/thaw-').catch((cause: unknown) => cause);
    assert.match(storageProblem(thrown, {}, env) ?? '', /at \/nowhere\/thaw-.*does not exist; .* TMPDIR/);
  });

  it('a full disk, when the system error has no file path', async (context) => {
    const full = await open('/dev/full', 'w').catch(() => null);
    if (!full) return context.skip('there is no /dev/full');
    const thrown = await full.write('x').catch((cause: unknown) => cause);
    await full.close();
    assert.match(storageProblem(thrown, {}, env) ?? '', /^writing a file failed: no space is left/);
  });
});

describe('storage problem detection', () => {
  it('does not blame storage for a missing file, a non-executable program or a refused connection', async (context) => {
    const folder = await temporaryFolder(context);
    await writeFile(path.join(folder, 'program'), '');
    const missing = await readFile(path.join(folder, 'none')).catch((cause: unknown) => cause);
    const refused = await new Promise((resolve) => connect(path.join(folder, 'program')).once('error', resolve));
    for (const thrown of [missing, refused, failed('EACCES', 'spawn a', '/a'), new Error('EACCES'), null]) {
      assert.equal(storageProblem(thrown, {}, env), null);
    }
  });
});
