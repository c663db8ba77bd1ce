import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hangTimeout } from '@thaw/common/failures/time-limits.ts';
import { createLiveness, lossEvent, reconnectMilliseconds, silenceMilliseconds, type Work } from './liveness.ts';

it('a trainer is lost if its session closes and it does not reconnect in time', () => {
  const liveness = createLiveness();
  liveness.observe('a', 0);
  liveness.closed('a', 100);
  assert.deepEqual(liveness.check(100 + reconnectMilliseconds - 1, 0), []);
  assert.match(liveness.check(100 + reconnectMilliseconds, 0)[0]?.reason ?? '', /session closed.* 1 s$/);
  assert.deepEqual(liveness.check(10_000, 0), [], 'once');
});

it('a trainer that reconnects in time is kept', () => {
  const liveness = createLiveness();
  liveness.observe('a', 0);
  liveness.closed('a', 100);
  liveness.observe('a', 900);
  assert.deepEqual(liveness.check(2000, 0), []);
});

it('a trainer is lost after five seconds without a heartbeat', () => {
  const liveness = createLiveness();
  liveness.observe('a', 0);
  assert.deepEqual(liveness.check(silenceMilliseconds - 1, 0), []);
  assert.match(liveness.check(silenceMilliseconds, 0)[0]?.reason ?? '', /no heartbeat for 5 s/);
});

it("a trainer's heartbeat timeout is extended by the time for which the coordinator was stalled", () => {
  const liveness = createLiveness();
  liveness.observe('a', 0);
  assert.deepEqual(liveness.check(8000, 4000), []);
  assert.equal(liveness.check(9000, 0).length, 1);
});

it("a trainer's reconnect timeout is extended by the time for which the coordinator was stalled", () => {
  const liveness = createLiveness();
  liveness.observe('a', 0);
  liveness.closed('a', 100);
  assert.deepEqual(liveness.check(3099, 2000), []);
  assert.equal(liveness.check(3100, 0).length, 1);
});

it('a trainer that was never seen or is no longer tracked is not reported as lost', () => {
  const liveness = createLiveness();
  liveness.closed('a', 0);
  liveness.observe('b', 0);
  liveness.forget('b');
  assert.deepEqual(liveness.check(60_000, 0), []);
});

describe('hang detection for a trainer whose heartbeats continue', () => {
  const beats = [0, 1, 2, 3, 4].map((second) => second * 1000);
  const limit = hangTimeout.seconds;

  /** One heartbeat a second; what each reports is worked out from its second. Returns the seconds and reasons of losses. */
  function watched(seconds: number, work: (second: number) => Partial<Work>): string[] {
    const liveness = createLiveness();
    const losses: string[] = [];
    for (let second = 0; second <= seconds; second++) {
      const said = { phase: 'compute', ticks: 7, waitingFor: '', ...work(second) };
      liveness.observe('a', second * 1000, said);
      for (const { reason } of liveness.check(second * 1000, 0)) losses.push(`${second} s: ${reason}`);
      if (losses.length > 0) return losses;
    }
    return losses;
  }

  for (const phase of ['features', 'compute', 'evaluate']) {
    it(`the trainer is marked as lost if its progress counter stalls in phase ${phase}`, () => {
      assert.deepEqual(
        watched(limit + 5, () => ({ phase })),
        [`${limit} s: hung in ${phase}: no progress for ${limit} s`],
      );
    });
  }

  for (const phase of ['loading', 'idle', 'exchange', 'apply']) {
    it(`the trainer is never considered hung in phase ${phase}, which reports no progress`, () =>
      assert.deepEqual(
        watched(10 * limit, () => ({ phase })),
        [],
      ));
  }

  for (const phase of ['idle', 'exchange', 'apply', 'compute']) {
    it(`a GPU call that never returns is a hang in phase ${phase}, even while peers are awaited`, () => {
      const work = { phase, waitingFor: 'trainer-1' };
      assert.match(watched(2 * limit, () => ({ ...work, deviceCall: 9 })).join(), /^60 s: hung.*GPU/);
      assert.deepEqual(
        watched(10 * limit, (second) => ({ ...work, deviceCall: 1 + second })),
        [],
      );
    });
  }

  it('a GPU call of a loading trainer that does not compile may take five minutes', () => {
    assert.match(watched(2000, () => ({ phase: 'loading', deviceCall: 1 })).join(), /^300 s: hung/);
  });

  it('a compilation may take half an hour, and does not lengthen later timeouts', () => {
    const call = { phase: 'loading', deviceCall: 1 };
    assert.match(watched(2000, () => ({ ...call, isCompiling: true })).join(), /^1800 s: hung/);
    const probing = (second: number) => ({
      phase: 'loading',
      deviceCall: 1,
      isCompiling: true,
      ticks: Math.ceil(second / 600),
    });
    const work = (second: number) => (second < 1700 ? probing(second) : { phase: 'apply', deviceCall: 3 });
    assert.match(watched(2000, work).join(), /^1760 s: hung/);
    assert.deepEqual(
      watched(10_000, () => ({ phase: 'loading' })),
      [],
    );
  });

  it('a GPU whose calls are slow gets a longer timeout', () => {
    const work = (second: number) => ({ phase: 'apply', deviceCall: second < 30 ? 1 : 3 });
    assert.match(watched(400, work).join(), /^330 s: hung/);
  });

  it('a trainer that waits for a decoder or a volume is not blamed for the stall', () => {
    const kinds = [true, false].flatMap((awaitsInput) => {
      const liveness = createLiveness();
      for (const now of [0, 1000 * limit])
        liveness.observe('a', now, { phase: 'compute', ticks: 1, waitingFor: '', awaitsInput });
      return liveness.check(1000 * limit, 0).map((loss) => lossEvent(loss).kind);
    });
    assert.deepEqual(kinds, ['lost', 'failure']);
  });

  it('the timeout is paused while the trainer waits for a peer, and restarts afterwards', () => {
    assert.deepEqual(
      watched(10 * limit, () => ({ waitingFor: 'trainer-1' })),
      [],
    );
    const losses = watched(10 * limit, (second) => ({ waitingFor: second < 100 ? 'trainer-1' : '' }));
    assert.deepEqual(losses, [`${100 + limit} s: hung in compute: no progress for ${limit} s`]);
  });

  it('a brief wait for a peer restarts the hang timeout without lengthening it', () => {
    const losses = watched(3 * limit, (second) => ({ waitingFor: second === 50 ? 'trainer-1' : '' }));
    assert.deepEqual(losses, [`${51 + limit} s: hung in compute: no progress for ${limit} s`]);
  });

  it('a coordinator stall is not mistaken for a slow trainer that needs a longer hang timeout', () => {
    const liveness = createLiveness();
    const says = (second: number, phase: string, ticks: number) =>
      liveness.observe('a', 1000 * second, { phase, ticks, waitingFor: '' });
    for (const ticks of [0, 1]) says(ticks, 'loading', ticks);
    liveness.check(101_000, 100_000);
    says(102, 'loading', 2);
    for (const second of [103, 103 + limit]) says(second, 'features', 2);
    assert.equal(liveness.check(1000 * (103 + limit), 0).length, 1);
  });

  it('idling or waiting for a peer is not mistaken for slow progress that needs a longer hang timeout', () => {
    const phaseAt = (second: number): string => (second < 2 ? 'loading' : second <= 100 ? 'idle' : 'compute');
    const ticksAt = (second: number): number => (second < 100 ? Math.min(second, 1) : 2);
    const idle = watched(300, (second) => ({ phase: phaseAt(second), ticks: ticksAt(second) }));
    const waiting = watched(300, (second) => ({
      ticks: ticksAt(second),
      waitingFor: second > 1 && second < 99 ? 'b' : '',
    }));
    const hung = `hung in compute: no progress for ${limit} s`;
    assert.deepEqual([idle, waiting], [[`${101 + limit} s: ${hung}`], [`${100 + limit} s: ${hung}`]]);
  });

  it('a bucket outage is not mistaken for slow progress that needs a longer hang timeout', () => {
    const losses = watched(500, (second) => ({
      ticks: second < 300 ? Math.min(second, 1) : 2,
      waitingFor: second > 6 && second < 300 ? 'the bucket' : '',
    }));
    assert.deepEqual(losses, [`${300 + limit} s: hung in compute: no progress for ${limit} s`]);
  });

  it('the timeout restarts when the phase changes', () => {
    const losses = watched(3 * limit, (second) => ({ phase: second < 30 ? 'features' : 'compute' }));
    assert.deepEqual(losses, [`${30 + limit} s: hung in compute: no progress for ${limit} s`]);
  });

  it('a trainer that makes slow but steady progress gets a longer hang timeout', () => {
    const slow = (second: number) => ({ ticks: Math.min(3, Math.floor(second / 20)) });
    assert.deepEqual(watched(300, slow), ['260 s: hung in compute: no progress for 200 s']);
    assert.deepEqual(
      watched(300, (second) => ({ ticks: Math.floor(second / 20) })),
      [],
    );
  });

  it('a trainer that was slow during startup gets a longer hang timeout afterwards', () => {
    const probing = (second: number) => ({ phase: 'loading', ticks: Math.min(2, Math.floor(second / 20)) });
    const work = (second: number) => (second < 50 ? probing(second) : { phase: 'features', ticks: 2 });
    assert.deepEqual(watched(300, work), ['250 s: hung in features: no progress for 200 s']);
  });

  it("the coordinator's own delay does not count toward the timeout", () => {
    const liveness = createLiveness();
    for (const now of beats) liveness.observe('a', now, { phase: 'compute', ticks: 1, waitingFor: '' });
    assert.deepEqual(liveness.check(100_000, 96_000), []);
    liveness.observe('a', 100_000, { phase: 'compute', ticks: 1, waitingFor: '' });
    assert.deepEqual(liveness.check(100_000, 0), []);
  });
});
