// An open collective in the comms thread: the subscriptions, timer and shared buffers around one exchange. It quantizes
// and sends chunks as the exchange requests, reports finished steps, and counts rejected frames.

import { decodeFrame, headerBytes, identity64, type RefusalReason } from '@thaw/common/wire/frames/frame.ts';
import { generationSubjects } from '@thaw/common/wire/frames/subjects.ts';
import { createExchange, type Effect } from './core/exchange.ts';
import { type ChunkLocation, type GeometryOptions, geometryDefaults, geometryOf, sendOrder } from './core/geometry.ts';
import { copyWords, type GradientSum, quantizeRange, roundingKey } from './core/gradient-sum.ts';
import { PieceProgress, pieceSchedule } from './core/pieces.ts';
import { attachKernelMemory } from './core/vector-kernels.ts';
import { frameSender } from './frame-sender.ts';
import type { Transport } from './links.ts';
import type { MachineMemory } from './machine-memory.ts';
import type { FromServer, Opening, StepMessage } from './messages.ts';
import { type Neighbors, neighborsOf } from './neighbors.ts';
import { buffers, bufferWords, gradientVector, stepBuffers } from './shared-buffers.ts';

export interface OpenExchangeOptions {
  readonly uid: string;
  readonly runToken: bigint;
  readonly incarnation: bigint;
  readonly opening: Opening;
  /** Posts a message to the compute thread. */
  post(message: FromServer): void;
  fail(thrown: unknown): void;
  onWaiting(who: string): void;
  onRefused(reason: RefusalReason, count: number): void;
  /** Lets members on one machine read each other's chunks; null: all chunks go through the broker. */
  readonly machineMemory: MachineMemory | null;
  /** The clock; default: that of this process. */
  readonly timer?: ExchangeTimer;
  /** How vectors are partitioned. Default: geometryDefaults; smaller values suit smaller vectors. */
  readonly geometry?: GeometryOptions;
}

/** A clock in monotonic milliseconds. */
export interface ExchangeTimer {
  now(): number;
  /** Calls `callback` at a fixed interval. Returns a function that stops the timer. */
  every(milliseconds: number, callback: () => void): () => void;
}

export interface OpenExchange {
  /** Takes a message from the compute thread. Those for an earlier opening are dropped. */
  receive(message: StepMessage): void;
  /** Resumes sending after the socket has drained. */
  drained(): void;
  /** Stops the timer, unsubscribes, and unmaps the peers' memory. */
  leave(): void;
  /** The machine ID that this member announces. */
  readonly machine: bigint;
}

const tickMilliseconds = 50;

const systemTimer: ExchangeTimer = {
  now: () => performance.now(),
  every(milliseconds, callback) {
    const timer = setInterval(callback, milliseconds);
    return () => clearInterval(timer);
  },
};

export function openExchange(transport: Transport, options: OpenExchangeOptions): OpenExchange {
  const { opening, uid, runToken, incarnation, post, fail, timer = systemTimer } = options;
  const { generation, stage, rank, memory, layout, tensorSet, shards, bits, sender } = opening;
  attachKernelMemory(memory.kernel, 1);
  const subjects = generationSubjects(uid, generation.number, stage);
  const incarnations = generation.members.map((member) =>
    identity64(member.incarnation, `incarnation of ${member.name}`),
  );
  const scope = { runToken, generation: generation.number, stage };
  const geometry = geometryFor(options);
  const neighbors: Neighbors = neighborsOf({
    machineMemory: options.machineMemory,
    memory,
    scope,
    rank,
    geometry,
    machineOf: (member) => exchange.announcementFrom(member)?.machine ?? 0n,
  });
  const exchange = createExchange({
    geometry,
    rank,
    tensors: layout.entries.length,
    tensorSet,
    shards,
    bits,
    claim: neighbors.claim,
  });
  const order = sendOrder(geometry, rank);
  const frames = frameSender(
    transport,
    { ...scope, incarnation, source: rank, members: geometry.members, subjects, bits },
    neighbors,
  );
  const bufferStates = bufferWords(memory, generation.number);
  const refusals = refusalCounter(options.onRefused);
  const started = { begun: 0, scaled: 0, sentBytes: 0, receivedBytes: 0 };
  let receivedBytes = 0;
  let gradients: readonly Float32Array[] = [];
  let gradientShards: readonly number[] = [];
  /** The sum being quantized, once the step has a scale. `chunks` counts the finished chunks in send order. */
  let quantizing: (GradientSum & { readonly step: number; chunks: number }) | null = null;
  /** Set if the compute thread writes the parts. */
  let pieces: PieceProgress | null = null;
  let waiting = '';

  const applyEffects = (effects: readonly Effect[]): void => {
    for (const effect of effects) {
      if (effect.kind === 'send') frames.send(effect);
      else if (effect.kind === 'refused') refusals.add(effect.refusal.refused);
      else if (effect.kind === 'scaled') {
        started.scaled = timer.now();
        const { step, exponents } = effect;
        const keys = bits === 16 ? gradientShards.map((shard) => roundingKey(step, shard)) : null;
        quantizing = { step, chunks: 0, layout, exponents, gradients, keys, target: stepBuffers(memory, step).parts };
        if (pieces) post({ kind: 'scaled', opening: opening.opening, step, exponents, order: pieces.schedule.order });
      } else finished(effect);
    }
  };
  /** Quantizes the chunks that are due, and sends each while it is still in the CPU cache. */
  const quantizeDueChunks = (): void => {
    while (quantizing && exchange.isNextDue() && (pieces?.isWritten(quantizing.chunks) ?? true)) {
      const { start, end } = order[quantizing.chunks++] as ChunkLocation;
      if (sender !== null) copyWords(quantizing, start, end);
      else if (!pieces) quantizeRange(quantizing, start, end);
      applyEffects(exchange.quantized(quantizing.step, quantizing.chunks));
    }
  };
  const applyAndFlush = (effects: readonly Effect[]): void => {
    applyEffects(effects);
    quantizeDueChunks();
    frames.flush();
    for (const piece of pieces?.takeReduced(exchange.hasSum) ?? [])
      post({ kind: 'reduced', opening: opening.opening, step: quantizing?.step ?? 0, piece });
  };
  const finished = ({ outcome }: Extract<Effect, { kind: 'done' }>): void => {
    pieces = null;
    const now = timer.now();
    const scaled = started.scaled || now;
    bufferStates.free(buffers.given, outcome.step);
    bufferStates.share(buffers.sums, outcome.step);
    post({
      kind: 'done',
      opening: opening.opening,
      outcome,
      seconds: { announce: (scaled - started.begun) / 1000, reduce: (now - scaled) / 1000 },
      bytes: { sent: frames.sentBytes - started.sentBytes, received: receivedBytes - started.receivedBytes },
    });
  };
  const onMessage = (bytes: Uint8Array): void => {
    try {
      const frame = decodeFrame(bytes, { ...scope, incarnations });
      if ('refused' in frame) return void refusals.add(frame.refused);
      receivedBytes += headerBytes + (frame.isLent ? frame.count * 4 : frame.payload.length);
      applyAndFlush(exchange.receive(frame, neighbors.borrow));
    } catch (thrown) {
      fail(thrown);
    }
  };
  const tick = (): void => {
    try {
      const now = timer.now();
      applyAndFlush(exchange.tick(now));
      refusals.tick(now);
      const names = exchange.waitingFor().map((member) => generation.members[member]?.name ?? `member ${member}`);
      const who = names.join(', ');
      if (who !== waiting) options.onWaiting(who);
      waiting = who;
    } catch (thrown) {
      fail(thrown);
    }
  };
  const subscriptions =
    generation.members.length > 1
      ? [transport.subscribe(subjects.everyone, onMessage), transport.subscribe(subjects.member(rank), onMessage)]
      : [];
  const stopTicking = timer.every(tickMilliseconds, tick);
  const begin = (message: Extract<StepMessage, { kind: 'begin' }>): void => {
    const { step, announcement, pieceEnds } = message;
    quantizing = null;
    gradients = message.gradients.map((vector) => gradientVector(memory, vector));
    gradientShards = message.shards;
    pieces = pieceEnds ? new PieceProgress(pieceSchedule(order, pieceEnds)) : null;
    Object.assign(started, { begun: timer.now(), scaled: 0, sentBytes: frames.sentBytes, receivedBytes });
    bufferStates.free(buffers.sums, step);
    bufferStates.fill(buffers.sums, step);
    applyAndFlush(exchange.begin(step, announcement, stepBuffers(memory, step)));
  };
  return {
    machine: neighbors.machine,
    receive(message) {
      if (message.opening !== opening.opening) return;
      if (message.kind === 'begin') return begin(message);
      if (!pieces || message.step !== quantizing?.step) return;
      pieces.written = message.pieces;
      applyAndFlush([]);
    },
    drained: () => frames.drained(),
    leave() {
      stopTicking();
      for (const unsubscribe of subscriptions.splice(0)) unsubscribe();
      neighbors.close();
      if (waiting !== '') options.onWaiting('');
      refusals.tick(Number.POSITIVE_INFINITY);
    },
  };
}

function geometryFor({
  opening: { layout, generation, bits, sender },
  geometry = geometryDefaults,
}: OpenExchangeOptions) {
  const nodes = generation.members.map(({ node }) => node);
  return geometryOf(layout.length, nodes.length, { ...geometry, elementBytes: bits / 8, nodes }, sender);
}

const reportMilliseconds = 1000;

interface RefusalCounter {
  add(reason: RefusalReason): void;
  /** Reports the counts when it is time. `now`: monotonic milliseconds. */
  tick(now: number): void;
}

/**
 * Counts dropped frames and reports the totals about once a second, so a flood of invalid frames costs no more than
 * reading them.
 */
export function refusalCounter(report: (reason: RefusalReason, count: number) => void): RefusalCounter {
  const counts = new Map<RefusalReason, number>();
  let reportAt = 0;
  return {
    add: (reason) => void counts.set(reason, (counts.get(reason) ?? 0) + 1),
    tick(now) {
      if (now < reportAt) return;
      reportAt = now + reportMilliseconds;
      for (const [reason, count] of counts) report(reason, count);
      counts.clear();
    },
  };
}
