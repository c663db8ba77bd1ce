import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { etagStamp } from './etag-stamp.ts';

test("a remote file's change-detection fingerprint is derived from its ETag", () => {
  const md5 = '0123456789abcdef0123456789abcdef';
  assert.equal(etagStamp(`"${md5}"`), md5);
  for (const other of [`"${md5}-2"`, `W/"${md5}"`, md5]) {
    assert.equal(etagStamp(other), createHash('sha256').update(other).digest('hex').slice(0, 32));
  }
});
