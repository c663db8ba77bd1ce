import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { etagStamp } from './etag-stamp.ts';

test("a file's fingerprint is its ETag if the ETag is a plain MD5, and a hash of the ETag otherwise", () => {
  const md5 = '0123456789abcdef0123456789abcdef';
  assert.equal(etagStamp(`"${md5}"`), md5);
  for (const other of [`"${md5}-2"`, `W/"${md5}"`, md5]) {
    assert.equal(etagStamp(other), createHash('sha256').update(other).digest('hex').slice(0, 32));
  }
});
