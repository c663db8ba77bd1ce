// Damaged frames and messages, from a seed: each is taken, counted as refused, or named as a breach
// of the protocol. Whatever else is thrown is a defect, and nothing stays in memory.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { collectGarbage } from '@thaw/common/system/collect-garbage.ts';
import { encodeAnnouncement } from '@thaw/common/wire/frames/announcement.ts';
import { decodeFrame, encodeHeader, headerBytes, type Phase, phases } from '@thaw/common/wire/frames/frame.ts';
import { encodeNack } from '@thaw/common/wire/frames/nack.ts';
import { decide } from '@thaw/coordinator/core/decide.ts';
import type { JobState } from '@thaw/coordinator/core/state/state.ts';
import { encodeState } from '@thaw/coordinator/core/state/stored-form.ts';
import { coreEvent } from '@thaw/coordinator/runtime/incoming.ts';
import {
  aCheckpointReport,
  aHello,
  aPlan,
  aReady,
  aStage,
  incarnationOf,
  JobDriver,
} from '@thaw/coordinator/testing/builders.ts';
import type { TrainerMessage } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { createExchange, type Exchange } from '@thaw/training/collective/core/exchange.ts';
import { geometryDefaults, geometryOf } from '@thaw/training/collective/core/geometry.ts';
import { type SeededRandom, seededRandom } from '../sim/random.ts';

const frames = 300_000;
const messages = 100_000;
const seed = 1;
const growthMax = 8_000_000;

/** Outcomes by name, in order of first appearance. */
type Counts = Map<string, number>;

function count(counts: Counts, what: string): void {
  counts.set(what, (counts.get(what) ?? 0) + 1);
}

/** Rethrows everything except protocol violations. */
function countBreach(counts: Counts, thrown: unknown): void {
  if (!(thrown instanceof ThawError) || thrown.code !== 'ProtocolViolation') throw thrown;
  count(counts, thrown.code);
}

/** A few bytes have other values, and sometimes the end is missing. */
function damaged(chance: SeededRandom, bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const found = new Uint8Array(bytes);
  for (let left = chance.between(1, 3); left > 0 && found.length > 0; left--) {
    found[chance.between(0, found.length - 1)] = chance.between(0, 255);
  }
  return chance.happens(0.2) ? found.slice(0, chance.between(0, found.length)) : found;
}

const elements = 1024;
const tensorSet = 'ab'.repeat(32);
const identity = { runToken: 1n, generation: 2, stage: 1 };
const incarnations = [10n, 11n, 12n];
const step = 5;
const announced = encodeAnnouncement({
  acknowledgedSyncPoint: 0,
  count: 3n,
  weight: 3n,
  loss: 1n,
  machine: 0n,
  tensorSet,
  maxima: new Uint32Array([7, 5]),
  statistics: new BigInt64Array(0),
});
const asked = encodeNack([{ phase: phases.part, slice: 0, chunk: 0 }]);
const payloads: readonly (readonly [Phase, Uint8Array])[] = [
  [phases.announce, announced],
  [phases.part, new Uint8Array(64)],
  [phases.sum, new Uint8Array(64)],
  [phases.nack, asked],
];

function anExchange(): Exchange {
  const geometry = geometryOf(elements, incarnations.length, geometryDefaults);
  const exchange = createExchange({ geometry, rank: 0, tensors: 2, tensorSet, shards: 4 });
  const own = { acknowledgedSyncPoint: 0, count: 3n, weight: 3n, loss: 1n, machine: 0n, tensorSet };
  const announcement = { ...own, maxima: new Uint32Array([7, 5]), statistics: new BigInt64Array(0) };
  exchange.begin(step, announcement, { parts: new Int32Array(elements), sums: new Int32Array(elements) });
  return exchange;
}

/** Damaged before its checksum was made, or after it. */
function aFrame(chance: SeededRandom): Uint8Array<ArrayBuffer> {
  const source = chance.between(0, 2);
  const [phase, whole] = chance.pick(payloads);
  const payload = chance.happens(0.5) ? damaged(chance, whole) : whole;
  const place = { slice: chance.between(0, 3), offset: 16 * chance.between(0, 63), count: payload.length / 4 };
  const incarnation = incarnations[source] as bigint;
  const header = { ...identity, ...place, phase, source, incarnation, step: step + chance.between(0, 1) };
  const frame = new Uint8Array(headerBytes + payload.length);
  frame.set(encodeHeader(header, payload));
  frame.set(payload, headerBytes);
  return chance.happens(0.5) ? damaged(chance, frame) : frame;
}

function exchangeFrames(chance: SeededRandom, many: number): Counts {
  const counts: Counts = new Map();
  let exchange = anExchange();
  for (let left = many; left > 0; left--) {
    const frame = decodeFrame(aFrame(chance), { ...identity, incarnations });
    if ('refused' in frame) {
      count(counts, frame.refused);
      continue;
    }
    try {
      const effects = exchange.receive(frame);
      count(counts, effects.some(({ kind }) => kind === 'refused') ? 'refused' : 'taken');
    } catch (thrown) {
      countBreach(counts, thrown);
      exchange = anExchange();
    }
  }
  return counts;
}

interface Heard {
  readonly states: readonly JobState[];
  readonly said: readonly TrainerMessage[];
}

/** Records all messages of a job up to its second stage, with one trainer lost and one joining. */
function aJob(): Heard {
  const states: JobState[] = [];
  const said: TrainerMessage[] = [
    { hello: aHello(1) },
    { ready: aReady() },
    { failure: { code: 'Internal', message: 'x' } },
    { badSamples: { samples: [{ split: 'train', id: 'a', reason: 'b' }] } },
    { leaving: { reason: 'x' } },
    { goodbye: { reason: 'x' } },
  ];
  const play = new JobDriver(
    aPlan({ replicas: 2, stages: [aStage({ steps: 8 }), aStage({ name: 'block', steps: 8 })] }),
  );
  const note = (): void => {
    states.push(play.state);
    said.push(...Array.from(play.reports().values(), (report) => ({ report })));
  };
  note();
  play.gather(2);
  said.push({ checkpointTaken: aCheckpointReport(play.state, { step: 2, member: 0, syncPoint: 1 }) });
  for (let turn = 0; turn < 8; turn++) {
    note();
    play.reportAll();
  }
  play.dispatch({ kind: 'lost', from: incarnationOf(1), reason: 'x' });
  note();
  play.reportAll().join(1, 5);
  note();
  return { states, said };
}

function hearMessages(chance: SeededRandom, { states, said }: Heard, many: number): Counts {
  const { requestSerialize, requestDeserialize } = thawProto().Session.service.Open;
  const whole = said.map((message) => requestSerialize(message));
  const counts: Counts = new Map();
  for (let left = many; left > 0; left--) {
    const bytes = Buffer.from(damaged(chance, chance.pick(whole)));
    const message = readOr(null, () => requestDeserialize(bytes));
    if (message === null) {
      count(counts, 'no message');
      continue;
    }
    const event = coreEvent(incarnationOf(chance.between(0, 1)), message, (samples) => samples);
    const { state } = event ? decide(chance.pick(states), event, 1) : { state: null };
    if (state) encodeState(state);
    count(counts, state?.failure?.code ?? 'taken');
  }
  return counts;
}

/** The gRPC server ends the call of whoever sends what cannot be read. */
function readOr<T>(otherwise: null, read: () => T): T | null {
  try {
    return read();
  } catch {
    return otherwise;
  }
}

function heapBytes(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

/** The first iterations warm up one-time allocations. */
function withoutGrowth(run: (many: number) => Counts, many: number): Counts {
  run(many / 100);
  const before = heapBytes();
  const counts = run(many);
  const growth = heapBytes() - before;
  assert.ok(growth < growthMax, `the heap grew by ${growth} bytes over ${many}`);
  return counts;
}

test(`${frames} fuzzed gradient frames are each accepted or rejected, without memory growth`, (context) => {
  const chance = seededRandom(seed, 'fuzz');
  const counts = withoutGrowth((many) => exchangeFrames(chance, many), frames);
  context.diagnostic([...counts].join(' '));
  for (const what of ['taken', 'corrupt', 'foreignToken', 'notAFrame', 'ProtocolViolation'])
    assert.ok(counts.has(what));
});

test(`${messages} fuzzed messages to the coordinator are each accepted or rejected, without memory growth`, (context) => {
  const chance = seededRandom(seed, 'fuzz');
  const heard = aJob();
  const counts = withoutGrowth((many) => hearMessages(chance, heard, many), messages);
  context.diagnostic([...counts].join(' '));
  for (const what of ['taken', 'no message', 'ProtocolViolation']) assert.ok(counts.has(what));
});
