import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { canonicalJson, digestOf, digestOfJson, fileNameOf } from './digest.ts';

test('the digest of an empty string matches the published SHA-256 test vector', () => {
  assert.equal(digestOf(''), 'sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855');
  assert.equal(digestOf('abc'), digestOf(new TextEncoder().encode('abc')));
});

test('a JSON digest ignores key order, but depends on array order and value types', () => {
  assert.equal(digestOfJson({ a: 1, b: [{ c: 2, d: 3 }] }), digestOfJson({ b: [{ d: 3, c: 2 }], a: 1 }));
  assert.notEqual(digestOfJson({ a: [1, 2] }), digestOfJson({ a: [2, 1] }));
  assert.notEqual(digestOfJson({ a: 1 }), digestOfJson({ a: '1' }));
});

test('serializing a value as canonical JSON and parsing it back gives the original value', () => {
  fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      assert.deepEqual(JSON.parse(canonicalJson(value)), JSON.parse(JSON.stringify(value)));
    }),
  );
});

test('canonical JSON sorts its keys in ascending order, which stored digests depend on', () => {
  assert.equal(canonicalJson({ b: [2, 1], a: { d: null, c: 1 }, B: 0 }), '{"B":0,"a":{"c":1,"d":null},"b":[2,1]}');
});

test('a digest used as a file name has no colon', () => assert.equal(fileNameOf('sha256:ab'), 'sha256-ab'));
