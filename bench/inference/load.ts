// An HTTP load generator: sends requests over many connections and reports throughput and latency.

import { setTimeout as delay } from 'node:timers/promises';
import { Pool } from 'undici';

export interface Load {
  /** Number of concurrent requests. */
  readonly atOnce: number;
  readonly seconds: number;
  /** Bodies that are sent in turn. */
  readonly bodies: readonly Uint8Array[];
}

export interface LoadResult {
  readonly answers: number;
  readonly perSecond: number;
  /** Median and 99th percentile latency until the full response, in milliseconds. */
  readonly p50: number;
  readonly p99: number;
  /** Responses with a status other than 200. */
  readonly refused: number;
}

export async function askOften(origin: string, { atOnce, seconds, bodies }: Load): Promise<LoadResult> {
  const pool = new Pool(origin, { connections: atOnce, pipelining: 1, headersTimeout: 0, bodyTimeout: 0 });
  const times: number[] = [];
  const headers = { 'content-type': 'application/octet-stream' };
  const began = performance.now();
  let sent = 0;
  let refused = 0;
  const ask = async (): Promise<void> => {
    while (performance.now() - began < 1000 * seconds) {
      const start = performance.now();
      const body = bodies[sent++ % bodies.length] as Uint8Array;
      const answer = await pool.request({ path: '/predict', method: 'POST', headers, body });
      await answer.body.text();
      if (answer.statusCode === 200) times.push(performance.now() - start);
      else {
        refused += 1;
        await delay(100);
      }
    }
  };
  await Promise.all(Array.from({ length: atOnce }, ask));
  const perSecond = times.length / ((performance.now() - began) / 1000);
  await pool.close();
  times.sort((a, b) => a - b);
  const below = (share: number): number => times[Math.min(times.length - 1, Math.floor(share * times.length))] ?? 0;
  return { answers: times.length, perSecond, p50: below(0.5), p99: below(0.99), refused };
}
