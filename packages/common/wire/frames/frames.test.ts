import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageBytesNeeded, requireLargeMessages } from './broker-limit.ts';
import { decodeFrame, encodeHeader, type FrameHeader, identity64, payloadBytesMax, phases } from './frame.ts';
import { decodeLoan, encodeLoan } from './loan.ts';
import { decodeNack, encodeNack, missingPerNackMax } from './nack.ts';
import { generationSubjects } from './subjects.ts';

const header: FrameHeader = {
  runToken: 0xfedcba9876543210n,
  incarnation: 7n,
  generation: 3,
  step: 70_000,
  phase: phases.sum,
  source: 1,
  slice: 4,
  offset: 80_000,
  count: 2,
  stage: 5,
};
const expected = { runToken: header.runToken, generation: 3, stage: 5, incarnations: [9n, 7n] };
const payload = Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8);

function framed(changed: Partial<FrameHeader> = {}, isLent = false): Buffer {
  return Buffer.concat([encodeHeader({ ...header, ...changed }, payload, isLent), payload]);
}

test('a gradient exchange frame keeps its header and payload when encoded and decoded', () => {
  assert.deepEqual(decodeFrame(framed(), expected), { ...header, isLent: false, payload: Buffer.from(payload) });
  const lent = decodeFrame(framed({}, true), expected);
  assert.ok('isLent' in lent && lent.isLent && lent.phase === phases.sum);
});

test('a truncated, corrupt or stale gradient exchange frame is rejected with a specific reason', () => {
  const damaged = framed();
  damaged[damaged.length - 1] = 0;
  const cases: readonly (readonly [Uint8Array, refused: string, message: string])[] = [
    [framed().subarray(0, 47), 'notAFrame', '47 bytes.* 48'],
    [Buffer.alloc(60), 'notAFrame', '"THAW"'],
    [framed({ runToken: 1n, incarnation: 1n }), 'foreignToken', 'another run'],
    [framed({ incarnation: 26n, generation: 1 }), 'unknownIncarnation', 'no member has incarnation 1a'],
    [framed().fill(6, 20, 21), 'versionUnknown', 'frame version 6.* 7'],
    [damaged, 'corrupt', 'checksum.*member 1'],
    [framed().fill(9, 43, 44), 'corrupt', 'checksum.*member 1'],
    [framed({ generation: 2, stage: 1 }), 'staleGeneration', 'generation 2.* 3'],
    [framed({ source: 0 }), 'malformed', 'member 1 claims to be member 0'],
    [framed({ stage: 4 }), 'staleStep', 'stage 4.* stage 5'],
    [framed({ stage: 6 }), 'aheadStep', 'stage 6.* stage 5'],
    [framed({ phase: 5 as never }), 'malformed', 'phase 5'],
    [framed({ phase: 0 as never }), 'malformed', 'phase 0'],
  ];
  for (const [bytes, refused, pattern] of cases) {
    const decoded = decodeFrame(bytes, expected);
    assert.ok('refused' in decoded);
    assert.equal(decoded.refused, refused);
    assert.match(decoded.message, new RegExp(pattern));
  }
});

test('a frame payload may have from 0 bytes up to the maximum size', () => {
  const lengthRead = (bytes: number, phase: FrameHeader['phase']) => {
    const load = new Uint8Array(bytes);
    const own = { ...header, incarnation: 9n, source: 0, phase };
    const found = decodeFrame(Buffer.concat([encodeHeader(own, load), load]), expected);
    return 'refused' in found ? found.message : found.payload.length;
  };
  assert.deepEqual([lengthRead(0, phases.announce), lengthRead(payloadBytesMax, phases.nack)], [0, 524_288]);
  assert.equal(lengthRead(payloadBytesMax + 1, phases.part), 'payload of 524289 bytes');
});

test('the frame header layout matches docs/collective.md', () => {
  const who = ['54484157', '1032547698badcfe', '0700000000000000'];
  const what = ['07', '83', '0500', '03000000', '70110100', '0100', '0400', '80380100', '02000000'];
  assert.equal(framed({}, true).toString('hex', 0, 44), [...who, ...what].join(''));
});

test('a 64-bit ID is parsed only from exactly 16 hex digits', () => {
  assert.equal(identity64('00000000000000fF', 'token'), 255n);
  for (const odd of ['ff', '00000000000000fg', '00000000000000ff0']) {
    assert.throws(() => identity64(odd, 'token'), { code: 'ProtocolViolation' });
  }
});

test('a reference to a shared-memory buffer round-trips, even with a large offset', () => {
  const loan = { pid: 70_000, descriptor: 21, name: 0xffffffffffffffffn, position: 2 ** 40 + 4 };
  assert.deepEqual(decodeLoan(encodeLoan(loan)), loan);
  assert.throws(() => decodeLoan(encodeLoan({ ...loan, position: 6 })), /offset 6;.* multiple of 4/);
  assert.throws(() => decodeLoan(encodeLoan(loan).subarray(1)), /has 21 bytes; .* 22$/);
});

test('a retransmission request (NACK) round-trips its list of missing chunks, and rejects invalid lists', () => {
  const missing = [
    { phase: phases.part, slice: 1, chunk: 2 },
    { phase: phases.announce, slice: 3, chunk: 0 },
    { phase: phases.sum, slice: 0, chunk: 70_000 },
  ];
  assert.deepEqual(decodeNack(encodeNack(missing)), missing);
  const many = Array(missingPerNackMax).fill(missing[0]);
  assert.equal(decodeNack(encodeNack(many)).length, missingPerNackMax);
  assert.throws(() => decodeNack(encodeNack([...many, missing[0] as never])), { code: 'ProtocolViolation' });
  assert.throws(() => decodeNack(encodeNack([{ phase: phases.nack, slice: 0, chunk: 0 }])), /asks for phase 4/);
  assert.throws(() => decodeNack(Buffer.concat([encodeNack(missing), Buffer.alloc(1)])), {
    code: 'ProtocolViolation',
    message: /NACK has 37 bytes.* 12,.* 1024/,
  });
});

test('NATS subjects are scoped to one job, trainer group and stage', () => {
  const { everyone, member } = generationSubjects('job_1', 2, 3);
  assert.deepEqual([everyone, member(4)], ['thaw.job_1.2.3.all', 'thaw.job_1.2.3.to.4']);
  assert.throws(() => generationSubjects('a.b', 0, 0), { code: 'ProtocolViolation' });
});

test("the broker's max_payload must be at least the size of the largest frame", () => {
  assert.equal(messageBytesNeeded, 48 + 512 * 1024);
  requireLargeMessages(messageBytesNeeded, 'here');
  assert.throws(() => requireLargeMessages(messageBytesNeeded - 1, 'here'), {
    code: 'SetupMissing',
    message: /at here: found max_payload 524335; expected 524336 bytes/,
  });
});
