import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isRemote, parseSourceUrl, siblingUrl } from './source-url.ts';

for (const [source, message] of [
  ['https://', /found https:\/\/; expected a URL/],
  [
    'https://host/model.pt',
    /found https:\/\/host\/model\.pt; expected one file: \.h5, \.keras, \.onnx, \.safetensors, or the model\.json of/,
  ],
  ['https://me:secret@', /found https:\/\/…@; expected a URL/],
  ['https://me:sec/ret@host/net.h5', /found https:\/\/…@host\/net\.h5; expected a URL/],
  ['s3:bucket/net.h5', /found s3:bucket\/net\.h5; expected s3:\/\/BUCKET\/KEY$/],
  ['s3://bucket', /found s3:\/\/bucket; expected s3:\/\/BUCKET\/KEY$/],
  ['s3://key:secret@bucket/net.h5', /found s3:\/\/…@bucket\/net\.h5; expected s3:\/\/BUCKET\/KEY$/],
  ['s3://bucket/a/../net.h5', /expected a key without the parts "\." and "\.\."$/],
  ['s3://bucket/net.h5#md5=1', /found s3:\/\/bucket\/net\.h5#md5=1; expected #sha256= and 64/],
  ['s3://bucket/.h5', /found s3:\/\/bucket\/\.h5; expected one file/],
  ['https://host/net.h5#md5=1', /found https:\/\/host\/net\.h5#md5=1; expected #sha256= and 64 hexadecimal digits$/],
  ['https://host/..%2Fnet.h5', /expected one file/],
  ['https://host/%zz.h5', /found https:\/\/host\/%zz\.h5; expected one file/],
  ['https://me:secret@host/net.h5', /user or password .* host/],
  ['https://secret@host/net.h5', /user or password .* host/],
  ['https://:secret@host/net.h5', /user or password .* host/],
  ['https://?key=secret', /found https:\/\/\?…; expected a URL/],
  ['s3://bucket/./net.h5', /expected a key without the parts/],
] as const) {
  test(`an invalid model URL is rejected without quoting secrets: ${source}`, () => {
    assert.throws(
      () => parseSourceUrl(source),
      (thrown: Error) => {
        assert.match(thrown.message, message);
        assert.doesNotMatch(thrown.message, /secret|sec.ret/);
        return true;
      },
    );
  });
}

test('a model URL is parsed into its file name and optional SHA-256 checksum', () => {
  const digest = 'a'.repeat(64);
  const { url, name, sha256, shown } = parseSourceUrl(`https://host/a%20b/net.h5?key=secret#sha256=${digest}`);
  assert.deepEqual([url.href, name, sha256], ['https://host/a%20b/net.h5?key=secret', 'net.h5', digest]);
  assert.equal(shown, 'https://host/a%20b/net.h5');
  const beside = siblingUrl(parseSourceUrl('https://host/a/model.json?key=secret'), 'part 1.bin');
  assert.deepEqual([beside.url.href, beside.sha256], ['https://host/a/part%201.bin?key=secret', null]);
  assert.equal(beside.shown, 'https://host/a/part 1.bin');
  const bucket = parseSourceUrl('s3://bucket/a (b)/50%/net+1.h5');
  assert.ok(bucket.url.pathname.endsWith('/a%20%28b%29/50%25/net%2B1.h5'), bucket.url.href);
  assert.deepEqual([bucket.name, bucket.shown], ['net+1.h5', 's3://bucket/a (b)/50%/net+1.h5']);
  assert.deepEqual(['http://a', 's3://a', 'file:a', 'hf:a/b'].map(isRemote), [true, true, false, false]);
});

test('a model URL may end in any supported file extension, such as .h5 or .onnx', () => {
  for (const name of ['a.h5', 'a.hdf5', 'a.KERAS', 'a.onnx', 'a.safetensors', 'model.json']) {
    assert.equal(parseSourceUrl(`https://host/s3:/${name}`).name, name);
  }
});

test('the key of a model in a bucket may contain "#" and spaces', () => {
  const digest = 'a'.repeat(64);
  const { url, sha256 } = parseSourceUrl(`s3://models/run #2/net #1.h5#sha256=${digest}`);
  assert.deepEqual([url.pathname, sha256], ['/run%20%232/net%20%231.h5', digest]);
  assert.equal(parseSourceUrl('s3://models/v1.0#2/net.h5').url.pathname, '/v1.0%232/net.h5');
});
