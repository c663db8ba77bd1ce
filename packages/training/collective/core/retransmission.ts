// Replies to NACK frames. A frame is sent again only after its receiver has learned that it was lost (see nackKinds),
// so a slow link causes no duplicates.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Frame, phases } from '@thaw/common/wire/frames/frame.ts';
import { decodeNack, type Missing, nackKinds } from '@thaw/common/wire/frames/nack.ts';
import { locationAt } from './geometry.ts';
import { isMissing } from './missing.ts';
import { chunkFrame, nackFrame, type OutgoingFrame, ownAnnouncement, type Sending, send } from './outgoing.ts';
import { chunkNumber, isSoleContributor, type StepRecord } from './step-record.ts';

export function handleNack(record: StepRecord, { source, slice: kind, payload }: Frame): Sending[] {
  if (source === record.rank) throw new ThawError('ProtocolViolation', `member ${source} sent a NACK to itself`);
  const listed = decodeNack(payload);
  const reply = (next: keyof typeof nackKinds, some: readonly Missing[]): Sending[] =>
    some.length > 0 ? [send(source, nackFrame(record.step, next, some))] : [];
  if (kind === nackKinds.sent)
    return reply('request', record.done ? [] : listed.filter((one) => isMissing(record, source, one)));
  // Frames that are not available yet are sent normally once they are.
  const available = listed.map((one) =>
    one.phase === phases.announce ? ownAnnouncement(record) : availableChunk(record, one),
  );
  if (kind === nackKinds.query)
    return reply(
      'sent',
      listed.filter((_, index) => available[index]),
    );
  return available.flatMap((frame) => (frame ? [send(source, frame, true)] : []));
}

function availableChunk(record: StepRecord, { phase, slice, chunk }: Missing): OutgoingFrame | null {
  const chunks = record.geometry.slices[slice]?.chunks ?? 0;
  if (chunk >= chunks)
    throw new ThawError('ProtocolViolation', `a NACK asks for chunk ${chunk} of slice ${slice}, which has ${chunks}`);
  const number = chunkNumber(record.geometry, slice, chunk);
  // A sole contributor replies with any quantized part, even an unsent one: its own step is over, and the NACK shows
  // how far the peer has progressed.
  const isSent =
    chunk < (record.sent[slice] as number) || (isSoleContributor(record) && record.isPartReady[number] === 1);
  const sumCount = phase === phases.part ? isSent : record.hasSum[number];
  return sumCount ? chunkFrame(record, phase, locationAt(record.geometry, slice, chunk)) : null;
}
