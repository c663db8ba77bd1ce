import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { etagStamp } from './etag-stamp.ts';

test("an ETag becomes the file's version fingerprint: unchanged if it is an MD5, otherwise hashed", () => {
  const md5 = '0123456789abcdef0123456789abcdef';
  assert.equal(etagStamp(`"${md5}"`), md5);
  for (const other of [`"${md5}-2"`, `W/"${md5}"`, md5]) {
    assert.equal(etagStamp(other), createHash('sha256').update(other).digest('hex').slice(0, 32));
  }
});
