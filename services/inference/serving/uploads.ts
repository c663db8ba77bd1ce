// Receives request bodies within a memory budget. Only bytes that have arrived count, so a stalled client holds only what
// it has sent, and gives that up when another request needs the room.

import type { IncomingMessage } from 'node:http';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { Refusal, tooBusy } from './http-responses.ts';

export interface Bodies {
  /** Reads a request body and counts it against the budget until `work` finishes. Throws a Refusal or DataInvalid. */
  read<T>(request: IncomingMessage, work: (body: Uint8Array) => Promise<T>): Promise<T>;
}

/** The budget, as a multiple of the maximum body size. */
const bodiesMax = 8;
const silenceSecondsMax = 30;

interface Upload {
  readonly began: number;
  bytes: number;
  refuse(error: Error): void;
}

/** `remedy` is appended to the error for an oversized body. */
export function createBodies(bytesMax: number, remedy: string): Bodies {
  const incomplete = new Set<Upload>();
  let heldBytes = 0;
  const limit = `${Number((bytesMax / 2 ** 20).toPrecision(3))} MB`;
  const tooLarge = () => new Refusal(413, 'DataInvalid', `found a request of more than ${limit}; ${remedy}`);

  /** Refuses the uploads that have held the most memory for the longest time. */
  const makeRoom = (): void => {
    const now = performance.now();
    const costOf = ({ began, bytes }: Upload): number => bytes * (1 + now - began);
    for (const upload of [...incomplete].sort((a, b) => costOf(b) - costOf(a)))
      if (heldBytes > bodiesMax * bytesMax) upload.refuse(tooBusy());
  };

  /** The rest of a refused body is discarded as it arrives, so that its client gets to read the response. */
  const receive = (request: IncomingMessage): Promise<Uint8Array> =>
    new Promise((resolve, reject) => {
      const pieces: Buffer[] = [];
      const stop = (): boolean => {
        clearTimeout(silence);
        request.off('data', add);
        return incomplete.delete(upload);
      };
      const refuse = (error: Error): void => {
        if (stop()) heldBytes -= upload.bytes;
        pieces.length = 0;
        reject(error);
      };
      const add = (piece: Buffer): void => {
        pieces.push(piece);
        upload.bytes += piece.length;
        heldBytes += piece.length;
        silence.refresh();
        if (upload.bytes > bytesMax) refuse(tooLarge());
        else if (heldBytes > bodiesMax * bytesMax) makeRoom();
      };
      const upload: Upload = { began: performance.now(), bytes: 0, refuse };
      const silence = setTimeout(() => refuse(stalled()), 1000 * silenceSecondsMax);
      incomplete.add(upload);
      request.on('data', add).once('end', () => stop() && resolve(Buffer.concat(pieces.splice(0))));
      request.once('error', () => refuse(new Refusal(400, 'DataInvalid', 'the upload broke off')));
      if (Number(request.headers['content-length']) > bytesMax) refuse(tooLarge());
    });

  return {
    async read(request, work) {
      requireUncompressed(request);
      const body = await receive(request);
      try {
        return await work(body);
      } finally {
        heldBytes -= body.length;
      }
    },
  };
}

function stalled(): Refusal {
  return new Refusal(408, 'DataInvalid', `received nothing for ${silenceSecondsMax} seconds; send the request again`);
}

/** Throws DataInvalid for a compressed body, which would be misinterpreted. */
function requireUncompressed({ headers: { 'content-encoding': encoding = 'identity' } }: IncomingMessage): void {
  if (encoding.toLowerCase() === 'identity') return;
  throw new ThawError('DataInvalid', `found a body compressed as ${encoding}; expected one that is not compressed`);
}
