// Requests that reach a coordinator's blobs are tested with the whole thread, in worker.test.ts.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommsRequests } from '@thaw/training/link/messages.ts';
import type { BlobExchange } from './blobs/blob-exchange.ts';
import { commsRequests, handleRequest, type RequestDependencies } from './requests.ts';

const patience = { patienceSeconds: 10 };

function requestsWith(given: Partial<RequestDependencies>) {
  const events: unknown[][] = [];
  const noting =
    (name: string) =>
    (...values: unknown[]) =>
      void events.push([name, ...values]);
  const means = {
    session: { send: noting('send'), takesPart: () => true },
    metrics: { fetched: noting('fetched'), received: noting('received') },
    bucket: {},
    exchange: () => null,
    patience: () => patience,
    ...given,
  };
  return { requests: commsRequests(means as RequestDependencies), events };
}

/** The response to a request, and its transferred buffers. */
function answered(requests: CommsRequests, name: keyof CommsRequests, ...given: unknown[]): Promise<unknown[]> {
  return new Promise((resolve) =>
    handleRequest(requests, { kind: 'request', id: 4, name, given }, (...told) => resolve(told)),
  );
}

test("a trainer's request to leave is sent to the coordinator", async () => {
  const { requests, events } = requestsWith({});
  assert.deepEqual(await answered(requests, 'requestLeave', 'SIGTERM'), [{ kind: 'answered', id: 4, value: true }, []]);
  assert.deepEqual(events, [['send', { leaving: { reason: 'SIGTERM' } }]]);
});

test('requests to fetch a blob or store a checkpoint fail until the coordinator has admitted the trainer', async () => {
  for (const name of ['fetchFile', 'store'] as const) {
    const [{ message, ...response }] = (await answered(requestsWith({}).requests, name)) as [{ message: string }];
    assert.deepEqual(response, { kind: 'refused', id: 4, code: 'Internal' });
    assert.match(message, /admitted/);
  }
});

test("a blob's fetch time is recorded in seconds", async (context) => {
  let now = 1000;
  context.mock.method(performance, 'now', () => now);
  const fetch = async (digest: string): Promise<string> => {
    now += 2500;
    return `/blobs/${digest}`;
  };
  const { requests, events } = requestsWith({ exchange: async () => ({ fetch }) as BlobExchange });
  assert.deepEqual([await requests.fetchFile('a'), events], ['/blobs/a', [['fetched', 2.5]]]);
});

test("the comms thread transfers a response's buffer to the trainer instead of copying it", async () => {
  const value = Uint8Array.of(1, 2, 3);
  const requests = { ...requestsWith({}).requests, fetch: async () => value };
  assert.deepEqual(await answered(requests, 'fetch'), [{ kind: 'answered', id: 4, value }, [value.buffer]]);
});
