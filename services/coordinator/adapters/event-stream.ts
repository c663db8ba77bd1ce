// The job's event log: a JetStream stream, mirrored to OUT/events.jsonl with one line per event. Opening the log finds
// the last event in both, so neither repeats or misses an event. The stream deduplicates by event id for two minutes. A
// line truncated by a crash is removed and written again.

import { open, readFile, truncate } from 'node:fs/promises';
import { DiscardPolicy, jetstream, jetstreamManager, StorageType } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { messageOf, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { eventLine } from '../core/state/event-log.ts';
import type { OutboxEvent } from '../core/state/state.ts';
import type { EventStream } from '../runtime/ports.ts';
import { linesMax } from '../runtime/publisher.ts';

/** Maximum number of events in the stream. Older events are dropped from the stream but stay in the file. */
const streamEventsMax = 100_000;
const requestMilliseconds = 1000;

export interface OpenEventStream extends EventStream {
  /** Sequence of the newest event that the file held when it was opened. */
  readonly written: number;
  /** The last complete lines of the file when it was opened, without line breaks. */
  readonly lines: readonly string[];
}

export async function openEventStream(broker: NatsConnection, uid: string, file: string): Promise<OpenEventStream> {
  const subject = `thaw.${uid}.events`;
  let streamSequence = await openStream(broker, `thaw-events-${uid}`, subject).catch((cause: unknown) => {
    throw new ThawError('BrokerLost', `nats-server refused the job's event stream: ${messageOf(cause)}`, { cause });
  });
  const client = jetstream(broker, { timeout: requestMilliseconds });
  const lines = await completeLines(file);
  const initialFileSequence = lines.length === 0 ? 0 : sequenceOf(lines.at(-1) as string);
  let written = initialFileSequence;
  const project = async (event: OutboxEvent): Promise<void> => {
    if (event.sequence <= written) return;
    await appendSynced(file, `${eventLine(event)}\n`).catch(failStorage(file, 'writing the event log'));
    written = event.sequence;
  };
  return {
    async append(event) {
      if (event.sequence > streamSequence) await client.publish(subject, eventLine(event), { msgID: event.id });
      streamSequence = Math.max(streamSequence, event.sequence);
      await project(event);
    },
    project,
    written: initialFileSequence,
    lines: lines.slice(-linesMax),
  };
}

/** Creates the stream if necessary. Returns the sequence number of its newest event, or 0 if it is empty. */
async function openStream(broker: NatsConnection, name: string, subject: string): Promise<number> {
  const manager = await jetstreamManager(broker, { timeout: requestMilliseconds });
  await manager.streams.add({
    name,
    subjects: [subject],
    storage: StorageType.File,
    max_msgs: streamEventsMax,
    discard: DiscardPolicy.Old,
  });
  const newest = await manager.streams.getMessage(name, { last_by_subj: subject });
  return newest ? sequenceOf(newest.string()) : 0;
}

/**
 * Appends text and waits until it is on disk. Events are rare, and the job forgets one as soon as it counts as
 * published.
 */
async function appendSynced(file: string, text: string): Promise<void> {
  const handle = await open(file, 'a');
  try {
    await handle.writeFile(text);
    await handle.datasync();
  } finally {
    await handle.close();
  }
}

/** The complete lines of a file. An incomplete one at its end is cut off. */
async function completeLines(file: string): Promise<readonly string[]> {
  const bytes = await readFile(file).catch(() => Buffer.alloc(0));
  const end = bytes.lastIndexOf('\n') + 1;
  if (end < bytes.length) await truncate(file, end);
  return end === 0
    ? []
    : bytes
        .subarray(0, end - 1)
        .toString('utf8')
        .split('\n');
}

function sequenceOf(line: string): number {
  return (JSON.parse(line) as { sequence: number }).sequence;
}
