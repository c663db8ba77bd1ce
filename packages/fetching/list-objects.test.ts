import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { it } from 'node:test';
import { listeningPort } from '../../test/support/loopback-proxy.ts';
import { listPage } from './list-objects.ts';
import { bucketRoot } from './remote-root.ts';

// Encodes keys as S3 does for `encoding-type=url`: a space is a plus, and other characters are percent-encoded.
for (const [what, written, name] of [
  ['a space', 'red+cat', 'red cat'],
  ['a plus', 'c%2B%2B', 'c++'],
  ['a percent sign', '100%2525', '100%25'],
  ['a letter beyond ASCII', 'caf%C3%A9', 'café'],
  ['an ampersand', 'salt%26pepper', 'salt&pepper'],
] as const) {
  it(`a bucket listing decodes file and folder names with ${what}, under a prefix with a space`, async (context) => {
    const server = createServer((_request, response) => {
      const file = `<Contents><Key>my+data/${written}.png</Key><Size>7</Size><ETag>&quot;e&quot;</ETag></Contents>`;
      const folder = `<CommonPrefixes><Prefix>my+data/${written}/</Prefix></CommonPrefixes>`;
      response.end(`<ListBucketResult><EncodingType>url</EncodingType>${file}${folder}</ListBucketResult>`);
    });
    const endpoint = `http://127.0.0.1:${await listeningPort(context, server)}`;
    const root = bucketRoot('s3://pictures/my data', 'data.source', { endpoint });
    const { objects, folders } = await listPage(root, '', { field: 'data.source', isFlat: true });
    assert.deepEqual([objects, folders], [[{ path: `${name}.png`, bytes: 7, etag: '"e"' }], [`${name}/`]]);
  });
}

it('S3 keys are not URL-decoded if the server ignores the encoding-type parameter', async (context) => {
  const keys = ['100% fun.mp4', 'c++/a.mp4', ' padded.mp4 '];
  const contents = keys.map((key) => `<Contents><Key>${key}</Key><Size>7</Size></Contents>`).join('');
  const server = createServer((_request, response) => response.end(`<ListBucketResult>${contents}</ListBucketResult>`));
  const root = bucketRoot('s3://clips', 'data', {
    endpoint: `http://127.0.0.1:${await listeningPort(context, server)}`,
  });
  const { objects } = await listPage(root, '', { field: 'data', isFlat: false });
  assert.deepEqual(
    objects.map(({ path }) => path),
    keys,
  );
});

it('listing a bucket fails if the server returns an HTML page instead of an S3 object listing', async (context) => {
  const server = createServer((_request, response) => response.end('<html>Sign in</html>'));
  const root = bucketRoot('s3://pictures', 'data', {
    endpoint: `http://127.0.0.1:${await listeningPort(context, server)}`,
  });
  await assert.rejects(listPage(root, 'cat/', { field: 'data', isFlat: false }), {
    code: 'SourceNotFound',
    message: /^data: s3:\/\/pictures\/cat\/ .*object listing/,
  });
});

it('a paginated S3 listing distinguishes files from folder placeholder objects', async (context) => {
  const queries: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    queries.push(
      url
        .replace(/^.*\?|list-type=2&|encoding-type=url&/g, '')
        .split('&')
        .sort()
        .join('&'),
    );
    const objects = ['set/', 'set/cat/', 'set/cat/1.png'].map(
      (key) => `<Contents><Key>${key}</Key><Size>7</Size><ETag>&#34;e&#34;</ETag></Contents>`,
    );
    const next = `<IsTruncated>${!url.includes('token')}</IsTruncated><NextContinuationToken>a+&amp;b</NextContinuationToken>`;
    response.end(`<ListBucketResult>${next}${objects.join('')}</ListBucketResult>`);
  });
  const root = bucketRoot('s3://pictures/set', 'data', {
    endpoint: `http://127.0.0.1:${await listeningPort(context, server)}`,
  });
  const { token, ...page } = await listPage(root, '', { field: 'data', isFlat: false });
  assert.deepEqual(page, { objects: [{ path: 'cat/1.png', bytes: 7, etag: '"e"' }], folders: ['cat/'] });
  assert.equal((await listPage(root, '', { field: 'data', isFlat: false, token })).token, undefined);
  await listPage(root, 'a (b)/', { field: 'data', isFlat: true, after: 'a (b)/c' });
  assert.deepEqual(queries, [
    'prefix=set%2F',
    'continuation-token=a%2B%26b&prefix=set%2F',
    'delimiter=%2F&prefix=set%2Fa%20%28b%29%2F&start-after=set%2Fa%20%28b%29%2Fc',
  ]);
});
