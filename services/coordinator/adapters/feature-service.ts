// Serves the job's shared feature store to trainers. Only packs below a level's folder can be named. Packs stream in
// both directions, so a call holds about one message in memory.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isPackName, type PackLevel, type PackRange } from '@thaw/common/features/pack.ts';
import type { PackFolder } from '@thaw/common/features/pack-folder.ts';
import { servedRangeBytesMax } from '@thaw/common/wire/client/feature-client.ts';
import { errorStatus, unaryHandler } from '@thaw/common/wire/server/error-status.ts';
import { drained } from '@thaw/common/wire/server/send-chunks.ts';
import type { FeaturesHandlers } from '@thaw/proto/gen/thaw/v1/Features.ts';
import type { PackPiece__Output } from '@thaw/proto/gen/thaw/v1/PackPiece.ts';
import type { PackBucket } from './pack-bucket.ts';

const messageBytes = 2 ** 20;
const messageRangesMax = 64;

export function createFeatureService(store: PackFolder | PackBucket): FeaturesHandlers {
  return {
    List: unaryHandler(async ({ request }) => ({ names: [...(await store.list(checkedLevel(request)))] })),
    Reserve: unaryHandler(async ({ request }) => ({
      bytes: await store.reserve(request.inUse.map(checkedKey), request.bytes),
    })),
    async Read(call) {
      try {
        const level = checkedLevel(call.request.level);
        for (const ranges of inMessages(call.request.ranges)) {
          const found = await store.read(level, ranges);
          if (call.cancelled) return;
          if (!call.write({ ranges: found.map((bytes) => bytes ?? new Uint8Array()) })) await drained(call);
        }
        call.end();
      } catch (thrown) {
        call.emit('error', errorStatus(thrown));
      }
    },
    Write: unaryHandler(async (call) => {
      if (!('writePieces' in store)) throw unexpected('an upload of features', 'none, because they are in a bucket');
      const pieces: AsyncIterableIterator<PackPiece__Output> = call.iterator({ destroyOnReturn: false });
      const { level = null, name = '' }: Partial<PackPiece__Output> = (await pieces.next()).value ?? {};
      return { refusal: (await store.writePieces(checkedLevel(level), checkedName(name), dataOf(pieces))) ?? '' };
    }),
    Locate: unaryHandler(async ({ request: { level, name, isWritten } }) => {
      if (!('locate' in store))
        throw unexpected('a request for a URL', 'none, because the features are not in a bucket');
      return { url: await store.locate(checkedKey(level), checkedName(name), isWritten) };
    }),
  };
}

function* inMessages(ranges: readonly PackRange[]): Generator<PackRange[]> {
  let [message, bytes]: [PackRange[], number] = [[], 0];
  for (const range of ranges) {
    checkedName(range.name);
    if (range.bytes > servedRangeBytesMax)
      throw unexpected(`a range of ${range.bytes} bytes`, `at most ${servedRangeBytesMax}`);
    message.push(range);
    bytes += range.bytes;
    if (bytes < messageBytes && message.length < messageRangesMax) continue;
    yield message;
    [message, bytes] = [[], 0];
  }
  if (message.length > 0) yield message;
}

async function* dataOf(pieces: AsyncIterable<PackPiece__Output>): AsyncGenerator<Uint8Array> {
  for await (const { data } of pieces) yield data;
}

function checkedLevel(level: PackLevel | null): PackLevel {
  checkedKey(level?.key ?? '');
  return level as PackLevel;
}

function checkedKey(key: string): string {
  if (/^[0-9a-f]{64}$/.test(key)) return key;
  throw unexpected(`cache level "${key}"`, '64 hex digits');
}

function checkedName(name: string): string {
  if (isPackName(name)) return name;
  throw unexpected(`a file "${name}"`, 'BYTES-DIGEST.pack');
}

function unexpected(found: string, expected: string): ThawError {
  return new ThawError('BlobNotFound', `found ${found}; expected ${expected}`);
}
