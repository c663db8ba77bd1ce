import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { etagStamp } from './etag-stamp.ts';

test('an ETag is hashed to get a file fingerprint, unless the ETag is already an MD5 hash', () => {
  const md5 = '0123456789abcdef0123456789abcdef';
  assert.equal(etagStamp(`"${md5}"`), md5);
  for (const other of [`"${md5}-2"`, `W/"${md5}"`, md5]) {
    assert.equal(etagStamp(other), createHash('sha256').update(other).digest('hex').slice(0, 32));
  }
});
