import assert from 'node:assert/strict';
import { test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { ThawError } from '../../errors/thaw-error.ts';
import { isComplete, isPiece, pieceBytes, pieceDigests } from '../blob-pieces.ts';
import { type Rules, refusalOf } from './check-callers.ts';
import { errorStatus } from './error-status.ts';

const rules: Rules = {
  '/open': { role: null, token: 'never' },
  '/join': { role: 'trainer', token: 'inTheClear' },
  '/change': { role: ['coordinator', 'operator'], token: 'always' },
};

function refusalFor(
  call: Partial<Parameters<typeof refusalOf>[0]>,
  given: Partial<Parameters<typeof refusalOf>[1]> = {},
) {
  const options = { rules, job: 'u1', isSecured: false, token: 'secret', ...given };
  return refusalOf({ method: '/join', identity: null, token: undefined, ...call }, options);
}

const reasonOf = (...given: Parameters<typeof refusalFor>) => refusalFor(...given)?.reason ?? null;

test("without TLS, calls to protected gRPC methods require the job's token", () => {
  assert.deepEqual(
    [reasonOf({}), reasonOf({ token: 'other' }), reasonOf({ token: 'secret' })],
    ['token', 'token', null],
  );
  assert.deepEqual([reasonOf({ method: '/open' }), reasonOf({ method: '/other', token: 'secret' })], [null, 'method']);
  assert.equal(reasonOf({}, { token: null }), null);
});

test('with TLS, gRPC calls are authorized by the role and job in the client certificate', () => {
  const secured = { isSecured: true };
  const trainer = { role: 'trainer', job: null } as const;
  assert.equal(reasonOf({ token: 'secret' }, secured), 'role');
  assert.equal(reasonOf({ identity: trainer }, secured), null);
  assert.equal(reasonOf({ identity: { ...trainer, job: 'u1' } }, secured), null);
  assert.equal(reasonOf({ identity: { ...trainer, job: 'u2' } }, secured), 'job');
  assert.equal(reasonOf({ method: '/open', identity: trainer }, secured), null);
  assert.equal(reasonOf({ method: '/change', identity: trainer, token: 'secret' }, secured), 'role');
  const operator = { role: 'operator', job: null } as const;
  assert.equal(reasonOf({ method: '/change', identity: operator }, secured), 'token');
  assert.equal(reasonOf({ method: '/change', identity: operator, token: 'secret' }, secured), null);
});

test('a denied gRPC call returns the reason, with different status codes for token and certificate errors', () => {
  const trainer = { role: 'trainer', job: 'u2' } as const;
  for (const [call, details] of [
    [{}, /^\/join: .*no token.*\.thaw\/token/],
    [{ token: 'other' }, /^\/join: .*incorrect token.*\.thaw\/token/],
  ] as const) {
    assert.equal(refusalFor(call)?.status.code, status.UNAUTHENTICATED);
    assert.match(refusalFor(call)?.status.details ?? '', details);
  }
  for (const [call, details] of [
    [{ method: '/open' }, /^\/open: .*without a role/],
    [{ method: '/change', identity: trainer }, /^\/change: .*trainer;.*coordinator or operator$/],
    [{ identity: trainer }, /^\/join: .*trainer.*job u2;.*job u1$/],
  ] as const) {
    const refusal = refusalFor(call, { isSecured: true });
    assert.equal(refusal?.status.code, status.PERMISSION_DENIED);
    assert.match(refusal?.status.details ?? '', details);
  }
});

test('blob errors map to distinct gRPC status codes', () => {
  const codes = (['BlobNotFound', 'BlobCorrupt', 'StorageFailed', 'OutOfMemory'] as const).map(
    (code) => errorStatus(new ThawError(code, 'x')).code,
  );
  assert.deepEqual(codes, [status.NOT_FOUND, status.DATA_LOSS, status.RESOURCE_EXHAUSTED, status.INTERNAL]);
  assert.equal(errorStatus(new ThawError('BlobNotFound', 'it is gone')).details, 'it is gone');
});

test('a blob is hashed in 1 MiB pieces, regardless of the chunk sizes in which it is read', async () => {
  const blob = Buffer.alloc(2 * pieceBytes + 5, 'thaw');
  async function* cut(bytes: number) {
    for (let at = 0; at < blob.length; at += bytes) yield blob.subarray(at, at + bytes);
  }
  const digests = await pieceDigests(cut(700_001));
  assert.deepEqual(digests, await pieceDigests(cut(blob.length)));
  assert.ok(isComplete(digests, blob.length) && !isComplete(digests, 2 * pieceBytes));
  assert.ok(isPiece(digests, 2, blob.subarray(2 * pieceBytes)) && !isPiece(digests, 1, blob.subarray(2 * pieceBytes)));
  assert.equal((await pieceDigests(cut(pieceBytes))).length, 3 * 32);
  assert.equal((await pieceDigests((async function* () {})())).length, 0);
});
