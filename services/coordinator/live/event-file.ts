// Tails OUT/events.jsonl from the start, including the events of earlier coordinators. Reads in chunks, so that a long
// log does not block the event loop.

import { type FileHandle, open } from 'node:fs/promises';
import { type JobEvent, newEvents } from '@thaw/results/job-event.ts';

const pieceBytes = 256 * 1024;

export interface EventFile {
  /** Calls `onEvent` with each event since the last call, oldest first. Does nothing if the file does not exist. */
  readNew(onEvent: (event: JobEvent) => void): Promise<void>;
}

export function openEventFile(file: string): EventFile {
  let offset = 0;
  let sequence = 0;
  /** The beginning of a line whose end has yet to be written. */
  let rest = Buffer.alloc(0);

  const readOn = async (handle: FileHandle, onEvent: (event: JobEvent) => void): Promise<void> => {
    const piece = Buffer.alloc(pieceBytes);
    for (;;) {
      const { bytesRead } = await handle.read(piece, 0, pieceBytes, offset);
      if (bytesRead === 0) return;
      offset += bytesRead;
      const bytes = Buffer.concat([rest, piece.subarray(0, bytesRead)]);
      const end = bytes.lastIndexOf('\n') + 1;
      rest = bytes.subarray(end);
      const lines = bytes.toString('utf8', 0, end).split('\n').slice(0, -1);
      for (const { event } of newEvents(lines, sequence)) {
        sequence = event.sequence;
        onEvent(event);
      }
    }
  };

  return {
    async readNew(onEvent) {
      const handle = await open(file).catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') return null;
        throw error;
      });
      try {
        if (handle && (await handle.stat()).size > offset) await readOn(handle, onEvent);
      } finally {
        await handle?.close();
      }
    },
  };
}
