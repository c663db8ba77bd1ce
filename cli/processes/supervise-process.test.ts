import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Child, Exit } from './child.ts';
import { type Started, type SupervisorOptions, superviseProcess } from './supervise-process.ts';

const killed: Exit = { code: null, signal: 'SIGKILL' };

/** A minimal fake process that exits on demand. */
function aProcess(pid: number): Started & { readonly end: (exit: Exit) => void } {
  let end = (_exit: Exit): void => undefined;
  const exited = new Promise<Exit>((resolve) => {
    end = resolve;
  });
  return { child: { name: 'nats-server', pid, exited } as Child, ready: Promise.resolve(), end };
}

/** `starts` lists the result of each restart, with an error for a failed start. */
function keeping(starts: readonly (Started | Error)[], given: Partial<SupervisorOptions> = {}) {
  const [warnings, waits]: [string[], number[]] = [[], []];
  const left = [...starts];
  const first = aProcess(1);
  const kept = superviseProcess({
    first,
    async restart() {
      const next = left.shift();
      if (!next || next instanceof Error) throw next ?? new Error('nothing is left to start');
      return next;
    },
    gaveReason: () => false,
    isOver: () => false,
    warn: (message) => void warnings.push(message),
    monotonic: () => 0,
    wait: async (milliseconds) => void waits.push(milliseconds),
    ...given,
  });
  return { first, kept, warnings, waits };
}

const away = (what: string): ThawError => new ThawError('BrokerLost', what);

it('the supervisor restarts a killed process, but not a process that exits after the job has ended', async () => {
  const second = aProcess(2);
  let over = false;
  const { first, kept, warnings, waits } = keeping([second], { isOver: () => over });
  first.end(killed);
  while (kept.child !== second.child) await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(
    [warnings, waits, kept.isGone],
    [['nats-server (pid 1) was killed by SIGKILL; restarting it'], [], false],
  );
  over = true;
  second.end({ code: 0, signal: null });
  const { child, how } = await kept.gone;
  assert.deepEqual([child, how, kept.isGone], [second.child, 'nats-server (pid 2) exited with code 0', true]);
});

it('the supervisor retries failed starts with backoff', async () => {
  const second = aProcess(2);
  const { first, kept, warnings, waits } = keeping([away('the port is taken'), away('no answer'), second]);
  first.end(killed);
  while (kept.child !== second.child) await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(warnings, [
    'nats-server (pid 1) was killed by SIGKILL; restarting it',
    'nats-server could not be restarted: the port is taken; restarting it in 1.0 s',
    'nats-server could not be restarted: no answer; restarting it in 2.0 s',
  ]);
  assert.deepEqual(waits, [1000, 2000]);
});

it('the supervisor reports the last start error and the restart count when it gives up', async () => {
  const { first, kept } = keeping(Array.from({ length: 5 }, () => away('the disk is full')));
  first.end(killed);
  const { how } = await kept.gone;
  const tried = 'after 5 consecutive restarts';
  assert.equal(how, `nats-server could not be restarted: the disk is full, ${tried}`);
});

it('the supervisor does not restart a process that reported a fatal error before exiting', async () => {
  const { first, kept, warnings } = keeping([aProcess(2)], { gaveReason: () => true });
  first.end({ code: 1, signal: null });
  assert.deepEqual([(await kept.gone).how, warnings], ['nats-server (pid 1) exited with code 1', []]);
});

it('the supervisor cancels a restart if the job ends during the backoff', async () => {
  let isOver = false;
  const wait = async (): Promise<void> => {
    isOver = true;
  };
  const { first, kept } = keeping([away('no answer'), away('started too late')], { wait, isOver: () => isOver });
  first.end(killed);
  assert.equal((await kept.gone).how, 'nats-server could not be restarted: no answer');
});

for (const [what, ready, readyMilliseconds, expected] of [
  ['was ready for half a minute', Promise.resolve(), 30_000, []],
  ['was ready for under 30 seconds', Promise.resolve(), 29_000, [1000]],
  ['never got ready', new Promise(() => undefined), 30_000, [1000]],
] as const) {
  it(`the supervisor ${expected.length > 0 ? 'waits' : 'does not wait'} before restarting a process that ${what} and then crashed again`, async () => {
    const [second, third] = [aProcess(2), aProcess(3)];
    let readings = 0;
    const { first, kept, waits } = keeping([{ ...second, ready }, third], {
      monotonic: () => readyMilliseconds * readings++,
      gaveReason: ({ pid }) => pid === 3,
    });
    for (const { end } of [first, second, third]) end(killed);
    await kept.gone;
    assert.deepEqual(waits, expected);
  });
}
