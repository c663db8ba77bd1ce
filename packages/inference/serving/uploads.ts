// Receives request bodies within a budget of bytes. Only bytes that have arrived count, so a stalled client holds only what
// it has sent, and gives that up when another request needs the room.

import type { IncomingMessage } from 'node:http';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { type BodyStore, memoryStore } from './body-store.ts';
import { Refusal, tooBusy } from './http-responses.ts';

export interface Bodies {
  /** Reads a request body and counts it against the budget until `work` finishes. Throws a Refusal or DataInvalid. */
  read<T>(request: IncomingMessage, work: (body: Uint8Array) => Promise<T>): Promise<T>;
  /** Like read(), into a store that is discarded afterward. Also throws the store's errors. */
  readInto<Body, T>(request: IncomingMessage, store: BodyStore<Body>, work: (body: Body) => Promise<T>): Promise<T>;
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

  /** Refuses the uploads that have held the most bytes for the longest time. */
  const makeRoom = (): void => {
    const now = performance.now();
    const costOf = ({ began, bytes }: Upload): number => bytes * (1 + now - began);
    for (const upload of [...incomplete].sort((a, b) => costOf(b) - costOf(a)))
      if (heldBytes > bodiesMax * bytesMax) upload.refuse(tooBusy());
  };

  /** Returns the body's length. The rest of a refused body is discarded as it arrives, so that its client gets to read the response. */
  const receive = (request: IncomingMessage, store: BodyStore<unknown>): Promise<number> =>
    new Promise((resolve, reject) => {
      const stop = (): boolean => {
        clearTimeout(silence);
        request.off('data', add);
        return incomplete.delete(upload);
      };
      const refuse = (error: Error): void => {
        if (stop()) heldBytes -= upload.bytes;
        reject(error);
      };
      const add = (piece: Buffer): void => {
        try {
          store.add(piece);
        } catch (thrown) {
          refuse(toThawError(thrown));
          return;
        }
        upload.bytes += piece.length;
        heldBytes += piece.length;
        silence.refresh();
        if (upload.bytes > bytesMax) refuse(tooLarge());
        else if (heldBytes > bodiesMax * bytesMax) makeRoom();
      };
      const upload: Upload = { began: performance.now(), bytes: 0, refuse };
      const silence = setTimeout(() => refuse(stalled()), 1000 * silenceSecondsMax);
      incomplete.add(upload);
      request.on('data', add).once('end', () => stop() && resolve(upload.bytes));
      request.once('error', () => refuse(new Refusal(400, 'DataInvalid', 'the upload broke off')));
      if (Number(request.headers['content-length']) > bytesMax) refuse(tooLarge());
    });

  const readInto: Bodies['readInto'] = async (request, store, work) => {
    requireUncompressed(request);
    let bytes = 0;
    try {
      bytes = await receive(request, store);
      return await work(store.take());
    } finally {
      heldBytes -= bytes;
      await store.discard();
    }
  };

  return { read: (request, work) => readInto(request, memoryStore(), work), readInto };
}

function stalled(): Refusal {
  return new Refusal(408, 'DataInvalid', `received nothing for ${silenceSecondsMax} seconds; send the request again`);
}

/** Throws DataInvalid for a compressed body, which would be misinterpreted. */
function requireUncompressed({ headers: { 'content-encoding': encoding = 'identity' } }: IncomingMessage): void {
  if (encoding.toLowerCase() === 'identity') return;
  throw new ThawError('DataInvalid', `found a body compressed as ${encoding}; expected one that is not compressed`);
}
