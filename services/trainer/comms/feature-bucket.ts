// Reads and writes feature files in the job's bucket through URLs presigned by the coordinator, since trainers have no
// credentials.

import { setTimeout as delay } from 'node:timers/promises';
import { fetchExternal } from '@thaw/common/network/external-fetch.ts';
import { findText, parseXml } from '@thaw/common/text/xml.ts';
import type { RetryWindow } from '@thaw/common/wire/client/blob-client.ts';
import { listFeatures, locateFeatures } from '@thaw/common/wire/client/feature-client.ts';
import type { FeaturesClient } from '@thaw/proto/gen/thaw/v1/Features.ts';
import type { BucketFiles } from '../cache/shared/shared-bucket.ts';
import type { ByteRange } from '../cache/shared/shared-file.ts';

/** Maximum number of concurrent requests. */
const requestsMax = 16;
const triesMax = 3;
/** Pause before the second try; doubled before the third. */
const pauseMilliseconds = 500;
/** Timeout of a request, which transfers at most about 64 MB. */
const requestMilliseconds = 120_000;
/** How long a presigned URL is reused; it is valid for an hour. */
const urlReuseMilliseconds = 50 * 60_000;

interface SignedUrl {
  readonly url: Promise<string>;
  readonly until: number;
}

export function featureBucket(client: FeaturesClient, retryWindow: () => RetryWindow): BucketFiles {
  const urls = new Map<string, SignedUrl>();
  const limitConcurrency = concurrencyLimiter(requestsMax);
  const readUrl = (level: string, name: string): Promise<string> => {
    const key = `${level}/${name}`;
    const known = urls.get(key);
    if (known && performance.now() < known.until) return known.url;
    const url = locateFeatures(client, { level, name, isWritten: false }, retryWindow());
    url.catch(() => urls.delete(key));
    urls.set(key, { url, until: performance.now() + urlReuseMilliseconds });
    return url;
  };
  return {
    list: (level) => listFeatures(client, level, retryWindow()),
    read(level, name, ranges) {
      const attempt = async (range: ByteRange): Promise<Uint8Array> => {
        try {
          return await readRange(await readUrl(level, name), range);
        } catch (thrown) {
          // The URL may have been signed with credentials that expire in less than an hour.
          urls.delete(`${level}/${name}`);
          throw thrown;
        }
      };
      return Promise.all(ranges.map((range) => limitConcurrency(() => retry(() => attempt(range)))));
    },
    write(level, name, bytes) {
      return retry(async () => {
        const url = await locateFeatures(client, { level, name, isWritten: true }, retryWindow());
        const response = await fetchOk(url, { method: 'PUT', body: bytes });
        await response.body?.cancel();
      });
    },
  };
}

async function readRange(url: string, { from, to }: ByteRange): Promise<Uint8Array<ArrayBuffer>> {
  const response = await fetchOk(url, { headers: { range: `bytes=${from}-${to - 1}` } });
  const bytes = new Uint8Array(await response.arrayBuffer());
  // A server may send the whole file instead.
  const part = response.status === 206 ? bytes : bytes.slice(from, to);
  if (part.length === to - from) return part;
  throw new Error(`found ${part.length} bytes; expected ${to - from}`);
}

async function fetchOk(url: string, init: RequestInit): Promise<Response> {
  const response = await fetchExternal(new URL(url), {
    ...init,
    redirect: 'manual',
    signal: AbortSignal.timeout(requestMilliseconds),
  });
  if (response.ok) return response;
  const code = findText(parseXml(await response.text()), 'Code')?.match(/^\w+$/)?.[0] ?? response.statusText;
  throw new Error(`${new URL(url).host} returned ${response.status} ${code}`);
}

async function retry<T>(attempt: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await attempt();
    } catch (thrown) {
      if (tries === triesMax) throw causeOf(thrown);
      await delay(pauseMilliseconds * 2 ** (tries - 1));
    }
  }
}

/** Unwraps the cause of a failed `fetch`, whose own message is only "fetch failed". */
function causeOf(thrown: unknown): unknown {
  const { cause } = thrown as Error;
  return cause instanceof Error ? cause : thrown;
}

/** Creates a concurrency limiter that runs at most `limit` tasks at once. */
function concurrencyLimiter(limit: number): <T>(work: () => Promise<T>) => Promise<T> {
  const waiting: (() => void)[] = [];
  let running = 0;
  return async (work) => {
    if (running >= limit) await new Promise<void>((resolve) => waiting.push(resolve));
    running += 1;
    try {
      return await work();
    } finally {
      running -= 1;
      waiting.shift()?.();
    }
  };
}
