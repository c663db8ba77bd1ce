// The frames that the exchange asks its transport to send.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { type FrameHeader, type Phase, phases } from '@thaw/common/wire/frames/frame.ts';
import { encodeNack, type Missing, nackKinds } from '@thaw/common/wire/frames/nack.ts';
import type { ChunkLocation } from './geometry.ts';
import type { StepRecord } from './step-record.ts';

/** A frame to send, without the sender fields: run token, incarnation, generation and source. */
export interface OutgoingFrame extends Pick<FrameHeader, 'phase' | 'step' | 'slice' | 'offset' | 'count'> {
  /** A view into the step's buffers; stable until the step is dropped. */
  readonly payload: Uint8Array;
}

export interface Sending {
  readonly kind: 'send';
  readonly to: number | 'everyone';
  readonly frame: OutgoingFrame;
  /** Whether the frame is a retransmission to a member that missed it. */
  readonly isRetransmission: boolean;
}

export function ownAnnouncement(record: StepRecord): OutgoingFrame | null {
  const own = record.received[record.rank];
  return own ? announcementFrame(record.step, own.bytes) : null;
}

export function chunkFrame(record: StepRecord, phase: Phase, location: ChunkLocation): OutgoingFrame {
  const { start, end, slice } = location;
  const values = (phase === phases.part ? record.parts : record.sums).subarray(start, end);
  const payload = viewBytes(values);
  return { phase, step: record.step, slice, offset: start, count: end - start, payload };
}

export function announcementFrame(step: number, payload: Uint8Array): OutgoingFrame {
  return { phase: phases.announce, step, slice: 0, offset: 0, count: payload.length, payload };
}

export function send(to: number | 'everyone', frame: OutgoingFrame, isRetransmission = false): Sending {
  return { kind: 'send', to, frame, isRetransmission };
}

export function nackFrame(step: number, kind: keyof typeof nackKinds, missing: readonly Missing[]): OutgoingFrame {
  const payload = encodeNack(missing);
  return { phase: phases.nack, step, slice: nackKinds[kind], offset: 0, count: payload.length, payload };
}
