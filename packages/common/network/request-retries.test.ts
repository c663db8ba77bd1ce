import assert from 'node:assert/strict';
import { test } from 'node:test';
import { retry } from '../errors/retry.ts';
import { ThawError } from '../errors/thaw-error.ts';
import { instantRetries } from '../testing/instant-retries.ts';
import { withRemedy } from './fetch-failure.ts';
import { refusalOf } from './refusal.ts';
import { RetriesExhausted, requestRetries, ServerBusy } from './request-retries.ts';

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
  const outcome = await retry(
    work,
    requestRetries({
      triesMax,
      pauseMilliseconds: 100,
      shown: 'the model',
      fetching: (what) => void said.push(what),
      timing: { pause: async (milliseconds) => pauses.push(milliseconds), random: () => 1 },
    }),
  ).catch((thrown: unknown) => thrown);
  return { outcome, pauses, said };
}

test("a retry waits for the server's Retry-After or RateLimit delay, and reports the wait", async () => {
  for (const headers of [{ 'retry-after': '55' }, { ratelimit: '"api";r=0;t=55' }]) {
    const { outcome, pauses, said } = await meeting([busy(headers)], 1);
    assert.deepEqual([outcome, pauses], ['done', [55_000]]);
    assert.match(said.join('\n'), /^the model in 55 s.*$/);
  }
  const { pauses } = await meeting([busy({ 'retry-after': new Date(Date.now() + 60_000).toUTCString() }, 503)]);
  assert.ok((pauses[0] ?? 0) >= 58_000 && (pauses[0] ?? 0) <= 60_000, String(pauses));
});

test("retrying stops if the server's delays add up to more than five minutes", async () => {
  const { outcome, pauses } = await meeting([busy({ 'retry-after': '200' }), busy({ 'retry-after': '101' })]);
  assert.ok(outcome instanceof RetriesExhausted);
  assert.match(outcome.message, /429; .* 101 s$/);
  assert.deepEqual(pauses, [200_000]);
});

test('a request is retried with exponential backoff if the server specifies no delay', async () => {
  const { outcome, pauses, said } = await meeting([busy({}), new Error('cut off'), busy({}, 500)]);
  assert.equal((outcome as Error).message, 'the hub says 500 (3 tries)');
  assert.deepEqual([pauses, said], [[100, 200], []]);
});

test('a request that fails with a permanent error is not retried', async () => {
  const answer = new ThawError('SourceNotFound', 'there is no such model');
  assert.deepEqual(await meeting([answer]), { outcome: answer, pauses: [], said: [] });
});

test('disk errors are not retried, but connection errors are', async () => {
  const failing = (code: string): Error => Object.assign(new Error(code), { code });
  for (const error of ['ENOSPC', 'EDQUOT', 'EROFS', 'EACCES', 'EIO'].map(failing)) {
    assert.equal((await meeting([error])).outcome, error);
  }
  assert.equal((await meeting([failing('ECONNRESET')])).outcome, 'done');
});

test('a Retry-After delay of five minutes is honored, but a delay of zero falls back to the normal backoff', async () => {
  const { outcome, pauses } = await meeting([busy({ 'retry-after': '300' }), busy({ 'retry-after': '0' })]);
  assert.deepEqual([outcome, pauses], ['done', [300_000, 100]]);
});

/** Retries `attempt` for 30 s, with the shortest pauses that the jitter allows. */
async function withDeadline(attempt: (progressed: () => void) => Promise<unknown>) {
  const retries = instantRetries(() => 0);
  const { deadline, timing } = retries;
  deadline.retrySeconds = 30;
  const outcome = await retry(attempt, requestRetries({ shown: 'a', deadline: () => deadline, timing })).catch(
    (error) => error,
  );
  return { ...retries, outcome };
}

test('retries use jittered, capped backoff until the retry time limit is reached', async () => {
  const { outcome, pauses, changes, deadline } = await withDeadline(() => Promise.reject(new Error('cut')));
  assert.deepEqual(pauses, [125, 250, 500, 1000, 2000, 4000, 5000, 5000, 5000, 5000, 2125]);
  assert.deepEqual([(outcome as ThawError).code, changes], ['BucketUnavailable', ['a: cut', null]]);
  assert.deepEqual([deadline.retries, deadline.waitSeconds], [11, 26.125]);
  assert.deepEqual((await withDeadline(() => Promise.reject(busy({ 'retry-after': '20' })))).pauses, [20_000, 10_000]);
});

test('a request is retried without limit as long as each attempt makes progress', async () => {
  let breaks = 1000;
  const { outcome, changes } = await withDeadline(async (progressed) => {
    progressed();
    return breaks-- > 0 ? Promise.reject(new Error('cut')) : 'done';
  });
  assert.deepEqual([outcome, changes], ['done', []]);
});

test('a request to a server with an untrusted certificate fails without a long wait for retries', async () => {
  const cause = Object.assign(new Error('self-signed'), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
  const { outcome, pauses } = await withDeadline(() =>
    Promise.reject(withRemedy(new Error('fetch failed', { cause }), [])),
  );
  assert.ok(outcome instanceof RetriesExhausted);
  assert.deepEqual(pauses, [125, 250, 500, 1000]);
});

test('the retry status shows the latest error of a request that is still failing', () => {
  const { deadline, changes } = instantRetries();
  const [a, b] = [{ shown: 'a' }, { shown: 'b' }];
  for (const [request, reason] of [
    [a, '503'],
    [b, '503'],
    [b, 'stalled'],
  ] as const)
    deadline.failed(request, reason, 10_000);
  deadline.forget(a);
  assert.deepEqual([deadline.problem, changes], ['b: stalled', ['a: 503']]);
});
