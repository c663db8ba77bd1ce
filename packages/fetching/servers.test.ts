import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isBusy, refusalOf } from '@thaw/common/network/refusal.ts';
import { compressionOf } from '@thaw/common/network/stream-range.ts';
import { folderWith, temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { hubAccount, openHub } from './hub/hub-server.ts';
import { bucketRoot, webRoot } from './remote-root.ts';
import { s3Bucket } from './s3-server.ts';
import { isUploading, markUploadComplete, markUploadStarted } from './upload-markers.ts';

const answer = (status: number, headers: Readonly<Record<string, string>> = {}) =>
  new Response(null, { status, headers });

test('the retry delay for a transient HTTP error is read from the response headers', () => {
  assert.deepEqual([408, 429, 500, 503, 400, 404, 499].map(isBusy), [true, true, true, true, false, false, false]);
  assert.deepEqual(refusalOf(answer(404, { 'retry-after': '5' }), 'gone'), { reason: 'gone', isRetryable: false });
  const seconds = (headers: Readonly<Record<string, string>>) => refusalOf(answer(429, headers), 'busy').afterSeconds;
  assert.deepEqual(
    [seconds({ 'retry-after': ' 5 ' }), seconds({ ratelimit: '"api";r=0;t=55' }), seconds({})],
    [5, 55, undefined],
  );
  assert.equal(seconds({ ratelimit: '"api";r=3;t=55' }), undefined);
  assert.equal(seconds({ 'retry-after': new Date(0).toUTCString() }), 0);
  const soon = seconds({ 'retry-after': new Date(Date.now() + 60_000).toUTCString() }) ?? 0;
  assert.ok(soon > 55 && soon <= 60, `${soon}`);
});

test('an HTTP date in Retry-After is converted to a delay rounded up to whole seconds', (context) => {
  context.mock.method(Date, 'now', () => 900);
  assert.equal(refusalOf(answer(503, { 'retry-after': new Date(2000).toUTCString() }), 'busy').afterSeconds, 2);
});

test('a response is detected as compressed from a Content-Encoding such as gzip, br or zstd', () => {
  const packing = (name: string) => compressionOf(answer(200, { 'content-encoding': name }));
  assert.deepEqual(['gzip', 'x-gzip', 'aws-chunked,br', 'aws-chunked', 'identity'].map(packing), [
    ...['gzip', 'x-gzip', 'aws-chunked,br', null, null],
  ]);
  for (const name of ['deflate', 'zstd', 'compress', 'GZIP']) assert.equal(packing(name), name);
});

test('an uploaded dataset counts as incomplete until its upload is marked as finished', async (context) => {
  const cache = await temporaryFolder(context);
  await markUploadStarted(cache, 'photos');
  await markUploadStarted(cache, 'photos');
  assert.deepEqual([await isUploading(cache, 'photos'), await isUploading(cache, 'photos2')], [true, false]);
  await markUploadComplete(cache, 'photos');
  await markUploadComplete(cache, 'photos2');
  assert.equal(await isUploading(cache, 'photos'), false);
});

test('HF_TOKEN takes precedence over the token from `hf auth login`', async (context) => {
  const folder = await folderWith(context, { token: ' hf_login\n', empty: '\n', torn: 'a\nb' });
  const tokenFile = `${folder}/token`;
  assert.deepEqual(await hubAccount({ token: 'hf_own', tokenFile }), {
    token: 'hf_own',
    from: 'HF_TOKEN',
    isOfLogin: false,
  });
  assert.deepEqual(await hubAccount({ tokenFile }), { token: 'hf_login', from: '`hf auth login`', isOfLogin: true });
  const none = [{}, { tokenFile: `${folder}/empty` }, { tokenFile: `${folder}/missing` }];
  assert.deepEqual(await Promise.all(none.map(hubAccount)), [null, null, null]);
  await assert.rejects(hubAccount({ token: 'a\nb' }), { code: 'SettingInvalid' });
  await assert.rejects(hubAccount({ tokenFile: `${folder}/torn` }), {
    code: 'SettingInvalid',
    message: /torn \(from `hf auth login`\)/,
  });
});

test('Hub errors distinguish private, gated and missing models from an invalid token', async () => {
  const name = { repository: 'owner/model', revision: 'v9' };
  const reason = async (status: number, headers = {}, environment = {}) => {
    const hub = await openHub(name, environment);
    return (await hub.refusal(answer(status, headers))).reason;
  };
  const account = { token: 'hf_own' };
  assert.match(await reason(401), /owner\/model .*private; .*HF_TOKEN/);
  assert.match(await reason(404, {}, account), /does not exist.*account of HF_TOKEN/);
  assert.match(await reason(401, { 'x-error-message': 'Invalid credentials' }, account), /rejected HF_TOKEN/);
  assert.match(await reason(401, { 'x-error-code': 'GatedRepo' }), /is gated; .*HF_TOKEN/);
  assert.match(await reason(403, { 'x-error-code': 'GatedRepo' }, account), /gated.*no access/);
  assert.match(await reason(404, { 'x-error-code': 'RevisionNotFound' }), /no revision "v9"/);
  assert.match(await reason(403), /denied/);
  assert.match(await reason(403, { 'x-error-code': 'RepoNotFound' }), /owner\/model does not exist/);
  assert.match(await reason(403, { 'x-error-message': 'Invalid credentials' }, account), /denied/);
  assert.match(await reason(401, { 'x-error-message': 'Invalid credentials' }), /owner\/model does not exist/);
  assert.match(await reason(401, { 'x-error-message': 'The token has expired' }, account), /rejected HF_TOKEN/);
  assert.match(await reason(418), /418/);
});

test('a Hub mirror URL must be HTTP(S) without credentials, query or fragment', async () => {
  const name = { repository: 'owner/model', revision: 'main' };
  const { endpoint, isOffline } = await openHub(name, { endpoint: 'https://mirror.example/hub//' });
  assert.deepEqual([endpoint, isOffline], ['https://mirror.example/hub', false]);
  assert.equal((await openHub(name)).endpoint, 'https://huggingface.co');
  for (const odd of ['ftp://a', 'a b', 'https://u:p@a', 'https://u@a', 'https://:p@a', 'https://a?b', 'https://a#b']) {
    await assert.rejects(openHub(name, { endpoint: odd }), { code: 'SettingInvalid' }, odd);
  }
  const offline = await openHub(name, { isOffline: true });
  const said = await offline.request(new URL('https://mirror.example'), {}, AbortSignal.abort());
  assert.ok(!(said instanceof Response) && /HF_HUB_OFFLINE/.test(said.reason));
});

test('S3 URLs are virtual-hosted, except for custom endpoints and bucket names with dots', () => {
  const urlOf = (name: string, environment = {}) => s3Bucket(name, environment).url.href;
  assert.equal(urlOf('photos'), 'https://photos.s3.us-east-1.amazonaws.com/');
  assert.equal(urlOf('my.photos', { region: 'eu-west-1' }), 'https://s3.eu-west-1.amazonaws.com/my.photos/');
  assert.equal(urlOf('photos', { endpoint: 'http://minio:9000/s3/' }), 'http://minio:9000/s3/photos/');
  const wrong = [{ region: 'eu west' }, { endpoint: 'minio:9000' }, { accessKeyId: 'a' }, { secretAccessKey: 'a' }];
  for (const environment of wrong) assert.throws(() => s3Bucket('photos', environment), { code: 'SettingInvalid' });
  for (const endpoint of ['a b', 'http://u@minio', 'http://:p@minio', 'http://minio?a', 'http://minio#a']) {
    assert.throws(() => s3Bucket('photos', { endpoint }), { message: /^AWS_ENDPOINT_URL: found a URL/ }, endpoint);
  }
});

test('a presigned S3 URL is signed for one HTTP method and has an expiry time', async (context) => {
  context.mock.method(globalThis, 'fetch', async () => new Response('x'));
  const keys = { accessKeyId: 'id', secretAccessKey: 'secret', sessionToken: 'session' };
  const { server, url } = s3Bucket('photos', keys);
  const object = new URL('a%20b.png', url);
  const [read, write] = [await server.readable(object, 60), await server.writable(object, 60)];
  assert.deepEqual([read.pathname, read.searchParams.get('X-Amz-Expires')], ['/a%20b.png', '60']);
  assert.notEqual(read.searchParams.get('X-Amz-Signature'), write.searchParams.get('X-Amz-Signature'));
  assert.doesNotMatch(read.href, /secret/);
  assert.equal(read.searchParams.get('X-Amz-Security-Token'), 'session');
  const open = s3Bucket('photos', {});
  assert.equal((await open.server.readable(object, 60)).href, object.href);
});

test('the URL of a dataset file is the dataset folder plus the percent-encoded file name', () => {
  const bucket = bucketRoot('s3://photos/a/b//', 'spec.data.source', { endpoint: 'http://minio:9000' });
  const { url, shown } = bucket.fileAt('c d/#1?.png');
  assert.deepEqual(
    [url.href, shown],
    ['http://minio:9000/photos/a/b/c%20d/%231%3F.png', 's3://photos/a/b/c d/#1?.png'],
  );
  assert.deepEqual([bucket.prefix, bucketRoot('s3://photos', 'x', {}).prefix], ['a/b/', '']);
  for (const odd of ['s3://p', 's3://photos/../x', 's3://photos/./x', 'photos/a']) {
    assert.throws(() => bucketRoot(odd, 'spec.data.source', {}), {
      code: 'JobInvalid',
      message: /^spec\.data\.source: /,
    });
  }
  const web = webRoot('https://host.example/data/list.csv?key=secret', 'spec.data.source');
  assert.deepEqual([web.shown, web.list.shown], ['https://host.example/data', 'https://host.example/data/list.csv']);
  assert.equal(web.list.url.search, '?key=secret');
  assert.equal(web.fileAt('a b.png').url.href, 'https://host.example/data/a%20b.png');
  assert.throws(() => webRoot('https://u:p@host.example/l.csv', 'x'), { code: 'JobInvalid' });
});

test('an invalid URL of a dataset CSV file is rejected without revealing its secrets', () => {
  for (const [list, found] of [
    ['https://?key=secret', 'https://?…'],
    ['https://me@host.example/l.csv', 'https://…@host.example/l.csv'],
    ['https://:secret@host.example/l.csv', 'https://…@host.example/l.csv'],
    ['https://host.example/l.csv?key=secret#a', 'https://host.example/l.csv?…#a'],
  ] as const) {
    const message = `data: found ${found}; expected https://HOST/LIST.csv`;
    assert.throws(() => webRoot(list, 'data'), { code: 'JobInvalid', message });
  }
});
