import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmod, mkdir, readFile, stat } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { cacheDirectory as setUpCacheDirectory } from '../../setup/locations.mjs';
import { cacheDirectory, protectCacheDirectory } from './cache-directory.ts';

const home = path.join(os.homedir(), '.cache', 'thaw');

const cases: [string, NodeJS.ProcessEnv, string][] = [
  ['THAW_CACHE', { THAW_CACHE: '/a', XDG_CACHE_HOME: '/b' }, '/a'],
  ['a relative THAW_CACHE, made absolute', { THAW_CACHE: 'a' }, path.resolve('a')],
  ['thaw/ in XDG_CACHE_HOME', { XDG_CACHE_HOME: '/b' }, '/b/thaw'],
  ['thaw/ in ~/.cache', {}, home],
  ['thaw/ in ~/.cache for empty variables', { THAW_CACHE: '', XDG_CACHE_HOME: '' }, home],
];

for (const [what, env, expected] of cases) {
  test(`the CLI and the setup script both resolve the cache folder to ${what}`, () => {
    assert.equal(cacheDirectory(env), expected);
    assert.equal(setUpCacheDirectory(env), expected);
  });
}

test('the cache folder is /.cache/thaw for a UID without a passwd entry, as in containers', {
  skip: process.getuid?.() === 0 ? false : 'needs root, to run as somebody else',
}, async () => {
  const module = fileURLToPath(new URL('../../setup/cache-folder.mjs', import.meta.url));
  const text = await readFile(module, 'utf8');
  const program = `${text}\nprocess.stdout.write(cacheDirectory({}));`;
  const found = execFileSync(process.execPath, ['--input-type=module', '--eval', program], {
    uid: 54321,
    env: {},
    cwd: '/',
  });
  assert.equal(found.toString(), '/.cache/thaw');
});

for (const [what, variable, before, after] of [
  ['the default cache becomes private', 'XDG_CACHE_HOME', 0o755, 0o700],
  ['a cache that pods share stays open to their group', 'XDG_CACHE_HOME', 0o2775, 0o2770],
  ['a THAW_CACHE with other files keeps its permissions', 'THAW_CACHE', 0o755, 0o755],
] as const) {
  test(what, async (context) => {
    const env = { [variable]: await temporaryFolder(context) };
    await mkdir(path.join(cacheDirectory(env), 'samples'), { recursive: true });
    await chmod(cacheDirectory(env), before);
    protectCacheDirectory(env);
    assert.equal((await stat(cacheDirectory(env))).mode & 0o7777, after);
  });
}

test('the samples in a THAW_CACHE with other files are private, also in folders that do not exist yet', async (context) => {
  const folder = await temporaryFolder(context);
  for (const name of ['samples', 'mine']) await mkdir(path.join(folder, name));
  for (const name of ['', 'samples', 'mine']) await chmod(path.join(folder, name), 0o755);
  protectCacheDirectory({ THAW_CACHE: folder });
  const modeOf = async (name: string) => (await stat(path.join(folder, name))).mode & 0o777;
  assert.deepEqual(await Promise.all(['samples', 'features', 'mine'].map(modeOf)), [0o700, 0o700, 0o755]);
});

test('an empty THAW_CACHE becomes private', async (context) => {
  const folder = path.join(await temporaryFolder(context), 'cache');
  await mkdir(folder, 0o755);
  protectCacheDirectory({ THAW_CACHE: folder });
  assert.equal((await stat(folder)).mode & 0o777, 0o700);
});
