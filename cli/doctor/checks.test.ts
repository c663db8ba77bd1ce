import assert from 'node:assert/strict';
import { test } from 'node:test';
import sharp from 'sharp';
import { cachedFfmpeg } from '../../packages/setup/locations.mjs';
import { shellPrograms } from '../../packages/setup/testing/shell-programs.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { fetchAdvice, reasonOf } from './check.ts';
import { checkFfmpeg, checkNatsServer, checkNodeVersion, checkSharp, checkTools } from './installed-components.ts';
import { checkS3 } from './s3-check.ts';

test('the S3 check reports the effective endpoint without revealing credentials', () => {
  const keys = { accessKeyId: 'AKID', secretAccessKey: 'SECRET' };
  const plain = checkS3({});
  assert.equal(plain.state, 'ok');
  assert.match(plain.found, /KEY, .*profile or role/);
  const own = checkS3({ ...keys, endpoint: 'http://127.0.0.1:9000' } as never);
  assert.match(own.found, /^http:\/\/127\.0\.0\.1:9000\/BUCKET\/KEY, with credentials$/);
  assert.doesNotMatch(JSON.stringify(own), /AKID|SECRET/);
  assert.equal(checkS3({ endpoint: 'not an address' } as never).state, 'note');
  assert.match(checkS3({ endpoint: 'not an address' } as never).found, /^AWS_ENDPOINT_URL: .*invalid/);
});

test('the Node version check accepts 20.19 and newer', () => {
  const stateOf = (version: string) => checkNodeVersion(version).state;
  assert.deepEqual(['20.19.0', '22.12.0', '20.18.9', '18.20.0'].map(stateOf), ['ok', 'ok', 'missing', 'missing']);
});

test('a failed doctor check shows the first non-empty line of the error as its reason', () => {
  assert.equal(reasonOf(new Error('\nno library\n  at x')), 'no library');
  assert.equal(reasonOf('gone'), 'gone');
});

test('thaw doctor shows the installed or required versions of Node, sharp and nats-server', async () => {
  assert.equal(checkNodeVersion('22.12.0').found, '22.12.0 (needed: 20.19 or newer)');
  assert.match(checkNodeVersion('18.20.0').found, /18\.20\.0.*20\.19/);
  assert.equal((await checkSharp()).found, `${sharp.versions.sharp}, libvips ${sharp.versions.vips}`);
  assert.deepEqual(checkNatsServer({ THAW_CACHE: '/nowhere' }), {
    part: 'nats-server',
    state: 'note',
    found: 'not downloaded yet (needed: 2.10.4 or newer)',
    advice: fetchAdvice,
  });
});

test('thaw doctor treats a missing npm as an error only if components still need to be installed', async (context) => {
  const { folder } = await shellPrograms(context, { python3: 'echo pip 23.2.1 from /a/long/path' });
  const said = async (isSetUp: boolean) =>
    (await checkTools({ PATH: folder }, isSetUp)).map(
      ({ part, state, found }) => `${part}: ${state}, ${found.split(' (')[0]}`,
    );
  assert.deepEqual(await said(false), ['npm: missing, not found', 'python3 with pip: ok, pip 23.2.1']);
  assert.equal((await said(true))[0], 'npm: note, not found');
});

test('the ffmpeg check passes once ffmpeg is downloaded', async (context) => {
  const env = { THAW_CACHE: await temporaryFolder(context) };
  assert.equal(checkFfmpeg(env).state, 'note');
  await writeFiles('/', { [cachedFfmpeg(env)]: '' });
  const { state, found } = checkFfmpeg(env);
  assert.deepEqual([state, found.endsWith(` in ${cachedFfmpeg(env)}`)], ['ok', true]);
});
