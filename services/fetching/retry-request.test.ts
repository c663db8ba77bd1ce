import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { refusalOf } from './file-server.ts';
import { RetriesExhausted, retryRequest, ServerBusy } from './retry-request.ts';

const busy = (headers: Record<string, string>, status = 429): ServerBusy =>
  new ServerBusy(refusalOf(new Response(null, { status, headers }), `the hub says ${status}`));

/** Meets these errors one after the other, then succeeds. */
async function meeting(errors: readonly Error[], triesMax = 3) {
  const [pauses, said, left]: [number[], string[], Error[]] = [[], [], [...errors]];
  const work = async (): Promise<string> => {
    const next = left.shift();
    if (next) throw next;
    return 'done';
  };
  const outcome = await retryRequest(work, {
    triesMax,
    pauseMilliseconds: 100,
    shown: 'the model',
    fetching: (what) => void said.push(what),
    pause: async (milliseconds) => void pauses.push(milliseconds),
  }).catch((thrown: unknown) => thrown);
  return { outcome, pauses, said };
}

test("waits for the server's delay, and reports the wait", async () => {
  for (const headers of [{ 'retry-after': '55' }, { ratelimit: '"api";r=0;t=55' }]) {
    const { outcome, pauses, said } = await meeting([busy(headers)], 1);
    assert.deepEqual([outcome, pauses], ['done', [55_000]]);
    assert.match(said.join('\n'), /^the model in 55 s.*$/);
  }
  const { pauses } = await meeting([busy({ 'retry-after': new Date(Date.now() + 60_000).toUTCString() }, 503)]);
  assert.ok((pauses[0] ?? 0) >= 58_000 && (pauses[0] ?? 0) <= 60_000, String(pauses));
});

test('never waits longer than five minutes', async () => {
  const { outcome, pauses } = await meeting([busy({ 'retry-after': '200' }), busy({ 'retry-after': '101' })]);
  assert.ok(outcome instanceof RetriesExhausted);
  assert.match(outcome.message, /429; .* 101 s$/);
  assert.deepEqual(pauses, [200_000]);
});

test('uses exponential backoff if the server gives no delay', async () => {
  const { outcome, pauses, said } = await meeting([busy({}), new Error('cut off'), busy({}, 500)]);
  assert.equal((outcome as Error).message, 'the hub says 500 (3 tries)');
  assert.deepEqual([pauses, said], [[100, 200], []]);
});

test('does not retry a permanent error', async () => {
  const answer = new ThawError('SourceNotFound', 'there is no such model');
  assert.deepEqual(await meeting([answer]), { outcome: answer, pauses: [], said: [] });
});

test('a disk that fails is not tried again, but a connection is', async () => {
  const failing = (code: string): Error => Object.assign(new Error(code), { code });
  for (const error of ['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'EIO'].map(failing)) {
    assert.equal((await meeting([error])).outcome, error);
  }
  assert.equal((await meeting([failing('ECONNRESET')])).outcome, 'done');
});

test('just five minutes are waited for, and a wait of no time counts as a try', async () => {
  const { outcome, pauses } = await meeting([busy({ 'retry-after': '300' }), busy({ 'retry-after': '0' })]);
  assert.deepEqual([outcome, pauses], ['done', [300_000, 100]]);
});
