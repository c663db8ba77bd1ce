// The job's feature store, as the coordinator serves it. Every call is repeated while the coordinator is away.

import type { requestCallback } from '@grpc/grpc-js';
import type { FeatureAddress__Output } from '@thaw/proto/gen/thaw/v1/FeatureAddress.ts';
import type { FeatureRequest } from '@thaw/proto/gen/thaw/v1/FeatureRequest.ts';
import type { FeaturesClient } from '@thaw/proto/gen/thaw/v1/Features.ts';
import type { PackNames__Output } from '@thaw/proto/gen/thaw/v1/PackNames.ts';
import type { PackRanges__Output } from '@thaw/proto/gen/thaw/v1/PackRanges.ts';
import type { ReserveReply__Output } from '@thaw/proto/gen/thaw/v1/ReserveReply.ts';
import type { WritePackReply__Output } from '@thaw/proto/gen/thaw/v1/WritePackReply.ts';
import { retry } from '../../errors/retry.ts';
import type { PackStore } from '../../features/pack-store.ts';
import { messageBytesMax } from '../message-size.ts';
import { callRetries, type RetryWindow, replyOf } from './calls.ts';

export interface ServedPacks extends PackStore {
  /** Returns a presigned URL for a pack in the job's bucket, valid for an hour. */
  locate(request: Required<FeatureRequest>): Promise<string>;
}

const pieceBytes = 512 * 1024;
/** A range is returned in one message, together with smaller ones. */
export const servedRangeBytesMax = messageBytesMax - 4 * 2 ** 20;

export function servedPacks(client: FeaturesClient, retryWindow: () => RetryWindow): ServedPacks {
  const policy = (what: string, received?: () => number) =>
    callRetries(`${what} shared features`, retryWindow(), received);
  const call = <Reply>(what: string, start: (done: requestCallback<Reply>) => void): Promise<Reply> =>
    retry(() => replyOf(start), policy(what));
  return {
    list: async (level) => (await call<PackNames__Output>('listing', (done) => client.list(level, done))).names,
    async read(level, ranges) {
      const found: (Uint8Array | null)[] = [];
      const attempt = async (): Promise<void> => {
        const stream: AsyncIterable<PackRanges__Output> = client.read({ level, ranges: ranges.slice(found.length) });
        for await (const message of stream) {
          for (const bytes of message.ranges) found.push(bytes.length > 0 ? new Uint8Array(bytes) : null);
        }
      };
      await retry(
        attempt,
        policy('reading', () => found.length),
      );
      return found;
    },
    async write(level, { name, bytes }) {
      if (bytes.length > servedRangeBytesMax) return `a sample has ${level.rowBytes} bytes, which is too much to share`;
      const { refusal } = await call<WritePackReply__Output>('storing', (done) => {
        const stream = client.write(done);
        stream.write({ level, name });
        for (let at = 0; at < bytes.length; at += pieceBytes)
          stream.write({ data: bytes.subarray(at, at + pieceBytes) });
        stream.end();
      });
      return refusal || null;
    },
    async reserve(inUse, bytes) {
      const request = { inUse: [...inUse], bytes };
      return (await call<ReserveReply__Output>('making room for', (done) => client.reserve(request, done))).bytes;
    },
    locate: async (request) =>
      (await call<FeatureAddress__Output>('locating', (done) => client.locate(request, done))).url,
  };
}
