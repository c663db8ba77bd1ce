// Sends frames in order on each link, respecting its backpressure. Headers and checksums are computed just before the
// write, so a payload is read while it is still in the CPU cache and is sent without a copy.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import {
  encodeHeader,
  type FrameHeader,
  headerBytes,
  payloadBytesMax,
  phases,
} from '@thaw/common/wire/frames/frame.ts';
import type { GenerationSubjects } from '@thaw/common/wire/frames/subjects.ts';
import type { OutgoingFrame, Sending } from './core/outgoing.ts';
import type { SumBits } from './core/scale.ts';
import { writeNarrow } from './core/vector-kernels.ts';
import type { Link, Transport } from './links.ts';
import type { Neighbors } from './neighbors.ts';

interface SendRingBuffer {
  /**
   * Returns space for `length` int16 values. It is safe to overwrite, provided that at most `waitingBytes` are still
   * waiting to be sent.
   */
  next(length: number): Int16Array;
}

export interface FrameIdentity
  extends Pick<FrameHeader, 'runToken' | 'incarnation' | 'generation' | 'stage' | 'source'> {
  readonly members: number;
  readonly subjects: GenerationSubjects;
  /** Bit width of the integers in parts and sums on the wire. */
  readonly bits: SumBits;
}

export interface FrameSender {
  /**
   * Queues a frame until the socket has room. References to shared-memory chunks are sent on the next flush, with
   * consecutive chunks merged into one frame.
   */
  send(sending: Sending): void;
  flush(): void;
  /** Resumes sending queued frames after the socket has drained. */
  drained(): void;
  /** Total bytes sent, including chunks passed through shared memory. */
  readonly sentBytes: number;
}

/** Chunks that one receiver, or everyone, is to read in the sender's memory. */
interface Lent extends Pick<Sending, 'to'> {
  readonly frame: OutgoingFrame;
  readonly link: Link;
  /** The encoded location of the first chunk in shared memory, sent instead of the data. */
  readonly loan: Uint8Array;
  /** Number of elements in all the merged chunks. */
  count: number;
}

/** High-water mark of the socket, in bytes. Pending writes are views of the step's buffers, not copies. */
const socketBytesMax = 2 * 1024 * 1024;

/** The memory of each link's int16 payloads that are not sent yet. */
const narrowBuffers = new WeakMap<Link, SendRingBuffer>();

export function frameSender(transport: Transport, identity: FrameIdentity, neighbors: Neighbors): FrameSender {
  const { subjects, runToken, incarnation, generation, stage, source, members, bits } = identity;
  /** The other members, starting after this one so that not all members send to the same one first. */
  const peers = Array.from({ length: members - 1 }, (_, index) => (source + 1 + index) % members);
  /** Waiting frames by the member of their direct link. Those for the broker share one queue, to stay in order. */
  const queues = new Map<number | 'broker', Sending[]>();
  const lent = new Map<Sending['to'], Lent>();
  /** A sum goes to several members with the same header. */
  const headers = new WeakMap<OutgoingFrame, Uint8Array>();
  let sentBytes = 0;
  const directLink = (to: number | string) => (typeof to === 'number' ? (transport.linkTo?.(to) ?? null) : null);
  const publish = (
    link: Link,
    { to, frame }: Pick<Sending, 'to' | 'frame'>,
    loan: Uint8Array | null,
    count: number,
  ): void => {
    const subject = to === 'everyone' ? subjects.everyone : subjects.member(to);
    const payload = loan ?? (bits === 16 ? narrowPayload(frame, link) : frame.payload);
    const { phase, step, slice, offset } = frame;
    const fields = { runToken, incarnation, generation, stage, source, phase, step, slice, offset, count };
    const header = loan ? encodeHeader(fields, loan, true) : (headers.get(frame) ?? encodeHeader(fields, payload));
    if (!loan) headers.set(frame, header);
    if (link.publish(subject, [header, payload])) sentBytes += headerBytes + (loan ? count * 4 : payload.length);
  };
  const publishLent = (one: Lent): void => {
    lent.delete(one.to);
    publish(one.link, one, one.loan, one.count);
  };
  const pump = (queue: Sending[], key: number | 'broker'): void => {
    const link = directLink(key) ?? transport;
    while (link !== 'connecting' && link.pendingBytes() < socketBytesMax) {
      const sending = queue.shift();
      if (!sending) return;
      const { to, frame } = sending;
      const loan = neighbors.lend(sending);
      const before = lent.get(to);
      if (!loan) publish(link, sending, null, frame.count);
      else if (before && continues(before, frame)) before.count += frame.count;
      else {
        if (before) publishLent(before);
        lent.set(to, { to, frame, link, loan, count: frame.count });
      }
    }
  };
  const enqueue = (sending: Sending): void => {
    const key = directLink(sending.to) ? (sending.to as number) : 'broker';
    const queue = queues.get(key) ?? [];
    queues.set(key, queue);
    queue.push(sending);
    pump(queue, key);
  };
  const flush = (): void => {
    for (const one of lent.values()) publishLent(one);
  };
  return {
    send(sending) {
      // If most members need the broker, it gets one copy for all of them.
      if (sending.to === 'everyone' && 2 * peers.filter(directLink).length >= peers.length)
        for (const to of peers) enqueue({ ...sending, to });
      else enqueue(sending);
    },
    flush,
    drained() {
      queues.forEach(pump);
      flush();
    },
    get sentBytes() {
      return sentBytes;
    },
  };
}

/** Narrows parts and sums to int16, which the scale guarantees to be lossless. Other payloads are unchanged. */
function narrowPayload({ phase, payload }: OutgoingFrame, link: Link): Uint8Array {
  if (phase !== phases.part && phase !== phases.sum) return payload;
  const wide = new Int32Array(payload.buffer, payload.byteOffset, payload.length / Int32Array.BYTES_PER_ELEMENT);
  const memory = narrowBuffers.get(link) ?? sendRingBuffer(socketBytesMax, payloadBytesMax);
  narrowBuffers.set(link, memory);
  const narrow = memory.next(wide.length);
  writeNarrow(narrow, wide);
  return viewBytes(narrow);
}

function continues({ frame: first, count }: Lent, { phase, step, slice, offset }: OutgoingFrame): boolean {
  return first.phase === phase && first.step === step && first.slice === slice && first.offset + count === offset;
}

/**
 * A ring buffer for outgoing payloads. Allocating memory for each payload would cost as much as sending it.
 * `waitingBytes` is the maximum of unsent bytes when next() is called; `largestBytes` is the largest payload size.
 */
export function sendRingBuffer(waitingBytes: number, largestBytes: number): SendRingBuffer {
  // Allow for one payload being written to the socket, and one payload of unused space before wrapping around.
  const ring = new ArrayBuffer(waitingBytes + 2 * largestBytes);
  let at = 0;
  return {
    next(length) {
      const bytes = length * Int16Array.BYTES_PER_ELEMENT;
      if (at + bytes > ring.byteLength) at = 0;
      const room = new Int16Array(ring, at, length);
      // Copies from shared memory are quick where both sides are aligned to 8 bytes.
      at += Math.ceil(bytes / 8) * 8;
      return room;
    },
  };
}
