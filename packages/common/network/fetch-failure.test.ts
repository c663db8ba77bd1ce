import assert from 'node:assert/strict';
import { test } from 'node:test';
import { reasonOf, withRemedy } from './fetch-failure.ts';

const failure = (message: string, code?: string): Error =>
  new Error('fetch failed', { cause: Object.assign(new Error(message), { code }) });

test('a failed fetch reports its cause, with a remedy if one is known', () => {
  const untrusted = failure(
    'self-signed; if the root CA is installed locally, try a flag',
    'SELF_SIGNED_CERT_IN_CHAIN',
  );
  for (const [thrown, reason] of [
    [untrusted, /^fetch failed: self-signed; (?!.*flag).*SSL_CERT_FILE.* \(a\.pem is empty\)$/],
    [failure('Proxy response (407) !== 200'), /^fetch failed: Proxy .*; .*USER:PASSWORD@/],
    [failure('Proxy response (502) !== 200'), /^fetch failed: Proxy response \(502\) !== 200$/],
    [failure('', 'ECONNREFUSED'), /^fetch failed: ECONNREFUSED$/],
    [new Error('aborted'), /^aborted$/],
  ] as const) {
    assert.match(reasonOf(withRemedy(thrown, ['a.pem is empty'])), reason);
  }
});

test('errors for untrusted certificates suggest SSL_CERT_FILE, but the error for an expired certificate does not', () => {
  const hasRemedy = (code: string): boolean => reasonOf(withRemedy(failure('no', code), [])).includes('SSL_CERT_FILE');
  const untrusted = [
    'CERT_UNTRUSTED',
    'DEPTH_ZERO_SELF_SIGNED_CERT',
    'UNABLE_TO_GET_ISSUER_CERT',
    'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
    'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  ];
  assert.deepEqual([...untrusted, 'CERT_HAS_EXPIRED'].filter(hasRemedy), untrusted);
});
