// One member's all-reduce state machine (docs/collective.md): events in, effects out. It owns no socket, thread or
// clock. It retains the current and the previous step, to retransmit frames that a peer may have missed. When a third
// step starts, every member has announced the second, so the first is no longer needed.

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Announcement, decodeAnnouncement, encodeAnnouncement } from '@thaw/common/wire/frames/announcement.ts';
import { type Frame, phases, type Refusal, type RefusalReason } from '@thaw/common/wire/frames/frame.ts';
import { type ChunkBounds, type ChunkLocation, type Geometry, locationAt, sendOrder } from './geometry.ts';
import { missingOf, waitingFor } from './missing.ts';
import { type NackPacer, nackPacer } from './nack-pacer.ts';
import { type Outcome, outcomeOf } from './outcome.ts';
import { announcementFrame, chunkFrame, nackFrame, ownAnnouncement, type Sending, send } from './outgoing.ts';
import { handleNack } from './retransmission.ts';
import { type SumBits, scaleOf } from './scale.ts';
import { isAdding, type SliceRole } from './slice-roles.ts';
import {
  addPart,
  chunkNumber,
  complete,
  isContributor,
  isInWindow,
  isSoleContributor,
  newRecord,
  type ReceivedAnnouncement,
  type StepBuffers,
  type StepRecord,
  storeOwnPart,
  storeSum,
  takeNextPart,
} from './step-record.ts';
import type { Integers } from './vector-kernels.ts';

export type Effect =
  | Sending
  /** All members have announced and all gradients are finite, so the caller must quantize them in send order. */
  | { readonly kind: 'scaled'; readonly step: number; readonly exponents: Int32Array }
  | { readonly kind: 'done'; readonly outcome: Outcome }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

/** Chunks that are read directly from the sender's shared memory. */
export interface Borrowed {
  /** Returns a view of the chunk, valid until the next call. */
  chunk(bounds: ChunkBounds): Integers | Refusal;
  /** Whether the sender has not reused the memory yet; checked after all chunks were consumed. */
  isStillValid(): boolean;
}

/** Provides access to the shared-memory chunks that a frame refers to. */
export type Borrow = (frame: Frame) => Borrowed | Refusal;

export interface ExchangeOptions {
  readonly geometry: Geometry;
  readonly rank: number;
  readonly tensors: number;
  readonly tensorSet: string;
  readonly shards: number;
  /** Bit width of the summed integers; 32 by default. */
  readonly bits?: SumBits | undefined;
  /** Called, possibly repeatedly, before writes to the step's buffers. All members have announced the step by then. */
  readonly claim?: (step: number) => void;
}

export interface Exchange {
  /** Starts a step; step numbers must increase. Drops the step that previously used these buffers. */
  begin(step: number, announcement: Announcement, buffers: StepBuffers): Effect[];
  /** Reports that the first `chunks` chunks in send order have been quantized. */
  quantized(step: number, chunks: number): Effect[];
  /** Whether the next chunk in send order should be quantized now; chunks beyond the send window can wait. */
  isNextDue(): boolean;
  /** Whether the current step has the complete sum of a chunk. */
  hasSum(location: ChunkLocation): boolean;
  /** Takes a decoded frame of this generation. Throws ProtocolViolation when a member breaks the protocol. */
  receive(frame: Frame, borrow?: Borrow): Effect[];
  /** Sends NACKs for missing frames when due. Call it about every 50 ms; `now` is monotonic milliseconds. */
  tick(now: number): Effect[];
  waitingFor(): number[];
  /** A member's announcement for the current step; null until it arrives. */
  announcementFrom(member: number): Announcement | null;
}

interface State {
  readonly options: ExchangeOptions;
  readonly order: readonly ChunkLocation[];
  current: StepRecord | null;
  previous: StepRecord | null;
  /** Each member's latest announcement for a step that has not started here. */
  readonly ahead: ({ readonly step: number; readonly bytes: Uint8Array } | null)[];
  progressed: boolean;
  pacer: NackPacer;
}

export function createExchange(options: ExchangeOptions): Exchange {
  const { geometry, rank } = options;
  const state: State = {
    options,
    order: sendOrder(geometry, rank),
    current: null,
    previous: null,
    ahead: Array.from({ length: geometry.members }, () => null),
    progressed: false,
    pacer: nackPacer(),
  };
  return {
    begin: (step, announcement, buffers) => begin(state, step, { announcement, buffers }),
    quantized: (step, chunks) => onQuantized(state, step, chunks),
    isNextDue: () => isNextDue(state),
    hasSum: ({ slice, chunk }) => state.current?.hasSum[chunkNumber(geometry, slice, chunk)] === 1,
    receive: (frame, borrow = borrowNothing) => receive(state, frame, borrow),
    tick: (now) => tick(state, now),
    waitingFor: () => (state.current ? waitingFor(state.current) : []),
    announcementFrom: (member) => state.current?.received[member]?.announcement ?? null,
  };
}

function begin(state: State, step: number, own: { announcement: Announcement; buffers: StepBuffers }): Effect[] {
  const { options, ahead } = state;
  const { geometry, rank } = options;
  const { current } = state;
  invariant(
    current === null || (current.done && step > current.step),
    `step ${step} started before the last one ended`,
  );
  const record = newRecord(step, rank, geometry, own.buffers);
  state.previous = current;
  state.current = record;
  state.progressed = true;
  const bytes = encodeAnnouncement(own.announcement);
  record.received[rank] = { bytes, announcement: own.announcement };
  const effects: Effect[] = [];
  if (geometry.members > 1) effects.push(send('everyone', announcementFrame(step, bytes)));
  for (const [member, early] of ahead.entries()) {
    if (early?.step === step) recordAnnouncement(state, record, member, early.bytes);
    if (early && early.step <= step) ahead[member] = null;
  }
  return effects.concat(scaleWhenAllAnnounced(state, record));
}

function receive(state: State, frame: Frame, borrow: Borrow): Effect[] {
  if (frame.phase === phases.announce) return receiveAnnouncement(state, frame);
  const record = recordOf(state, frame.step);
  if (frame.phase === phases.nack) return record ? handleNack(record, frame) : [];
  if (!record) return [refuse(state, frame)];
  // A member that has announced a step has all sums of the previous step.
  if (record === state.previous && state.current?.scale) return [];
  return receiveChunks(state, record, { frame, borrow });
}

function recordOf({ current, previous }: State, step: number): StepRecord | null {
  if (current?.step === step) return current;
  return previous?.step === step ? previous : null;
}

function refuse({ current }: State, frame: Frame): Effect {
  const refused: RefusalReason = current && frame.step < current.step ? 'staleStep' : 'aheadStep';
  const message = `a frame of step ${frame.step} from member ${frame.source}; this member is at ${current?.step ?? 'no step'}`;
  return { kind: 'refused', refusal: { refused, message } };
}

function receiveAnnouncement(state: State, frame: Frame): Effect[] {
  const { current, ahead } = state;
  const record = recordOf(state, frame.step);
  if (record) {
    const isNew = recordAnnouncement(state, record, frame.source, frame.payload);
    const resent = isNew ? resendFirstAnnouncement(state, record, frame.source) : [];
    return resent.concat(scaleWhenAllAnnounced(state, record));
  }
  if (current && (frame.step < current.step || frame.step > current.step + 1)) return [refuse(state, frame)];
  const early = ahead[frame.source];
  if (!early || early.step < frame.step) ahead[frame.source] = { step: frame.step, bytes: copyOf(frame.payload) };
  return [];
}

/** Resends this member's first announcement to a newly heard peer, which may have subscribed too late for it. */
function resendFirstAnnouncement({ previous }: State, record: StepRecord, member: number): Effect[] {
  const own = previous === null ? ownAnnouncement(record) : null;
  return own ? [send(member, own, true)] : [];
}

/** Records a member's announcement. Returns false for a duplicate. */
function recordAnnouncement(state: State, record: StepRecord, member: number, bytes: Uint8Array): boolean {
  const received = record.received[member];
  if (received) {
    if (Buffer.compare(received.bytes, bytes) === 0) return false;
    throw violation(`member ${member} announced step ${record.step} twice with different content`);
  }
  const copy = copyOf(bytes);
  const announcement = decodeAnnouncement(copy);
  const { tensorSet, tensors } = state.options;
  if (announcement.tensorSet !== tensorSet || announcement.maxima.length !== tensors) {
    throw violation(
      `member ${member} announced step ${record.step} for tensor set ${announcement.tensorSet.slice(0, 12)} with ` +
        `${announcement.maxima.length} tensors; this member trains ${tensorSet.slice(0, 12)} with ${tensors}`,
    );
  }
  record.received[member] = { bytes: copy, announcement };
  state.progressed = true;
  return true;
}

function scaleWhenAllAnnounced({ options, order }: State, record: StepRecord): Effect[] {
  const all = record.received.filter((received): received is ReceivedAnnouncement => received !== null);
  if (record.scale || all.length < options.geometry.members) return [];
  const maxima = all.map(({ announcement }) => announcement.maxima);
  requireSameStatistics(record, all);
  record.scale = scaleOf(maxima, options);
  options.claim?.(record.step);
  if (record.scale.nonFinite.length > 0 || options.geometry.chunks === 0) return [finish(record)];
  if (maxima.every((memberMaxima) => memberMaxima.every((bits) => bits === 0))) {
    // Every integer is 0 and so is their sum: there is nothing to send.
    record.sums.fill(0);
    return [finish(record)];
  }
  record.contributors = contributorsOf(all, options.geometry);
  if (isContributor(record)) return [{ kind: 'scaled', step: record.step, exponents: record.scale.exponents }];
  const effects: Effect[] = [];
  for (const location of order) {
    if (record.roles[location.slice]?.isOwner && complete(record, location)) passOn(record, location, effects);
  }
  return finishWhenComplete(record, effects);
}

/**
 * Returns the members that send parts. A member with all-zero gradients normally sends none. Across machines it must,
 * because its parts provide flow control: without them, peers would overflow the broker's buffer for that receiver.
 * With two members, the sums provide flow control instead.
 */
function contributorsOf(received: readonly ReceivedAnnouncement[], { members, nodes, sender }: Geometry): number[] {
  const everybody = [...received.keys()];
  const machines = new Set(received.map(({ announcement }) => announcement.machine));
  const isOneMachine = nodes.length === 1 && machines.size === 1 && !machines.has(0n);
  if (members > 2 && sender === null && !isOneMachine) return everybody;
  return everybody.filter((member) => received[member]?.announcement.maxima.some((bits) => bits !== 0));
}

/**
 * Throws when members announce statistics of different lengths. Either every shard measures in a step or none does; a
 * member without shards announces none.
 */
function requireSameStatistics({ step }: StepRecord, received: readonly ReceivedAnnouncement[]): void {
  const lengths = new Set(
    received.map(({ announcement }) => announcement.statistics.length).filter((size) => size > 0),
  );
  if (lengths.size <= 1) return;
  throw violation(
    `members announced step ${step} with ${[...lengths].join(' and ')} statistics; expected equal counts`,
  );
}

function onQuantized(state: State, step: number, chunks: number): Effect[] {
  const record = state.current;
  invariant(record?.step === step && record.scale !== null, `step ${step} was quantized before its scale was known`);
  const effects: Effect[] = [];
  for (; record.quantized < chunks; record.quantized++) {
    const location = state.order[record.quantized];
    invariant(location !== undefined, `quantized more than the ${state.order.length} parts that exist`);
    const role = record.roles[location.slice] as SliceRole;
    const isRelay = !role.isOwner && isAdding(role);
    if (!isRelay) record.isPartReady[chunkNumber(record.geometry, location.slice, location.chunk)] = 1;
    sendParts(record, location.slice, effects);
    const part = record.parts.subarray(location.start, location.end);
    if (isAdding(role)) contribute(record, { source: record.rank, location, part }, effects);
    else if (isSoleContributor(record)) storeOwnPart(record, location);
  }
  return finishWhenComplete(record, effects);
}

function isNextDue({ current: record, order }: State): boolean {
  const location = record?.scale && !record.done ? order[record.quantized] : undefined;
  if (!record || !location) return false;
  return isSoleContributor(record) || isInWindow(record, location.slice, location.chunk);
}

function receiveChunks(
  state: State,
  record: StepRecord,
  { frame, borrow }: { readonly frame: Frame; readonly borrow: Borrow },
): Effect[] {
  const before = record.sumCount;
  const locations = chunksIn(state.options, frame);
  if (frame.phase === phases.part && !record.roles[frame.slice]?.children.includes(frame.source)) {
    throw violation(`member ${frame.source} sent a part of slice ${frame.slice}, which this member does not add`);
  }
  const chunks = frame.isLent ? borrow(frame) : inlineChunk(frame, state.options);
  if ('refused' in chunks) return [{ kind: 'refused', refusal: chunks }];
  const effects: Effect[] = [];
  state.options.claim?.(record.step);
  for (const location of locations) {
    const chunk = chunks.chunk(location);
    if ('refused' in chunk) {
      effects.push({ kind: 'refused', refusal: chunk });
      break;
    }
    if (frame.phase === phases.part) contribute(record, { source: frame.source, location, part: chunk }, effects);
    else receiveSum(record, location, chunk, effects);
  }
  if (!chunks.isStillValid()) return giveUp(state, frame);
  state.progressed ||= record === state.current && (record.sumCount > before || frame.phase === phases.part);
  return finishWhenComplete(record, effects);
}

/**
 * Drops both retained steps, because the data just added may belong to another step. This happens only to a member so
 * late that the others have continued without it; it idles until the coordinator notifies it.
 */
function giveUp(state: State, { source, step }: Frame): Effect[] {
  state.current = null;
  state.previous = null;
  const message = `member ${source} reused the memory of step ${step} while this member was reading it`;
  return [{ kind: 'refused', refusal: { refused: 'unreadable', message } }];
}

/** Wraps a chunk that is carried inline in the frame's payload. */
function inlineChunk({ payload, count }: Frame, { bits }: ExchangeOptions): Borrowed {
  const { buffer, byteOffset } = payload;
  const chunk = bits === 16 ? new Int16Array(buffer, byteOffset, count) : new Int32Array(buffer, byteOffset, count);
  return { chunk: () => chunk, isStillValid: () => true };
}

function contribute(
  record: StepRecord,
  { source, location, part }: { source: number; location: ChunkLocation; part: Integers },
  effects: Effect[],
): void {
  if (addPart(record, source, location, part)) passOn(record, location, effects);
}

/**
 * Sends a chunk whose parts are all added: an owner sends its sum, and a relay its node's part. Two co-owners send
 * further parts instead, unless this member has none.
 */
function passOn(record: StepRecord, location: ChunkLocation, effects: Effect[]): void {
  const { parent } = record.roles[location.slice] as SliceRole;
  if (parent !== null && isContributor(record)) sendParts(record, location.slice, effects);
  else if (record.geometry.members > 1) sendSum(record, location, effects);
}

function sendSum(record: StepRecord, location: ChunkLocation, effects: Effect[]): void {
  const sum = chunkFrame(record, phases.sum, location);
  if (!record.geometry.slices[location.slice]?.relays) effects.push(send('everyone', sum));
  else for (const child of (record.roles[location.slice] as SliceRole).children) effects.push(send(child, sum));
}

function receiveSum(record: StepRecord, location: ChunkLocation, sum: Integers, effects: Effect[]): void {
  const { geometry, hasSum } = record;
  const isNew = !hasSum[chunkNumber(geometry, location.slice, location.chunk)];
  if (storeSum(record, location, sum)) sendParts(record, location.slice, effects);
  if (isNew && geometry.slices[location.slice]?.relays) sendSum(record, location, effects);
}

function sendParts(record: StepRecord, slice: number, effects: Effect[]): void {
  const { parent } = record.roles[slice] as SliceRole;
  if (parent === null) return;
  for (let chunk = takeNextPart(record, slice); chunk !== null; chunk = takeNextPart(record, slice)) {
    effects.push(send(parent, chunkFrame(record, phases.part, locationAt(record.geometry, slice, chunk))));
  }
}

/** Finishes the step once it has all sums and its scale. A sole contributor's data may precede the announcements. */
function finishWhenComplete(record: StepRecord, effects: Effect[]): Effect[] {
  if (!record.done && record.scale && record.sumCount === record.geometry.chunks) effects.push(finish(record));
  return effects;
}

function finish(record: StepRecord): Effect {
  invariant(record.scale !== null, 'a step ended before its scale was known');
  record.done = true;
  const announcements = record.received
    .map((received) => received?.announcement)
    .filter((received) => received !== undefined);
  return { kind: 'done', outcome: outcomeOf(record.step, record.scale, announcements) };
}

function tick(state: State, now: number): Effect[] {
  const record = state.current;
  if (!record) return [];
  const attempt = state.pacer.tick(now, state.progressed || record.done);
  state.progressed = false;
  if (attempt === null) return [];
  return Array.from(missingOf(record, attempt), ([member, missing]) =>
    send(member, nackFrame(record.step, 'query', missing)),
  );
}

/**
 * Locates a frame's chunks: one inline chunk, or several consecutive ones in shared memory. Throws if they do not match
 * the geometry that all members share.
 */
function chunksIn({ geometry, bits = 32 }: ExchangeOptions, frame: Frame): ChunkLocation[] {
  const { source, slice: index, offset, count } = frame;
  const slice = geometry.slices[index];
  const first = slice ? (offset - slice.start) / geometry.chunkElements : -1;
  if (!slice || !Number.isInteger(first) || first < 0 || first >= slice.chunks) {
    throw violation(`member ${source} sent offset ${offset} of slice ${index}, which is not a chunk boundary`);
  }
  const locations = [locationAt(geometry, index, first)];
  const end = (): number => locations.at(-1)?.end ?? 0;
  while (frame.isLent && end() < Math.min(slice.end, offset + count)) {
    locations.push(locationAt(geometry, index, first + locations.length));
  }
  if (offset + count !== end() || (!frame.isLent && frame.payload.length !== (count * bits) / 8)) {
    throw violation(`member ${source} sent ${count} elements for chunks of ${end() - offset}`);
  }
  return locations;
}

/** Copies bytes that the next frame will overwrite in the receive buffer; Buffer.slice would be a view. */
function copyOf(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

/** The Borrow function of a member that does not use shared memory. */
export const borrowNothing: Borrow = () => ({ refused: 'unreadable', message: 'shared memory is not in use' });

function violation(message: string): ThawError {
  return new ThawError('ProtocolViolation', message);
}
