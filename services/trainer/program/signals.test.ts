import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import { fakeTrainerProcess } from '../testing/fake-trainer-process.ts';
import { exitOnEarlySigterm, leaveOnSignal } from './signals.ts';

const alone = { launched: false, graceSeconds: 30 };
const leaving = (reason: string) => [['send', { goodbye: { appliedStep: 7, reason } }], ['closed'], ['exit', 143]];

test('a trainer pod that is still starting exits immediately on SIGTERM', async () => {
  for (const [isReplaced, hasStarted, expected] of [
    [true, false, [['exit', 143]]],
    [true, true, []],
    [false, false, []],
  ] as const) {
    const { own, happened } = fakeProcess();
    const started = exitOnEarlySigterm(own, { isReplaced });
    if (hasStarted) started();
    own.emit('SIGTERM');
    assert.deepEqual(await happened(), expected);
  }
});

test('a trainer asks to leave gracefully on the first signal and exits on the second', async (context) => {
  for (const [first, second] of [
    ['SIGTERM', 'SIGINT'],
    ['SIGINT', 'SIGINT'],
    ['SIGINT', 'SIGTERM'],
  ] as const) {
    const { own, link, happened } = fakeTrainerProcess(context);
    const isLeaving = leaveOnSignal(own, link, alone);
    assert.equal(isLeaving(), false);
    own.emit(first);
    assert.deepEqual([await happened(), isLeaving()], [[['ask', first]], true]);
    own.emit(second);
    assert.deepEqual(await happened(), [['exit', 143]]);
  }
});

test('after SIGTERM, a trainer exits within the grace period even if the coordinator does not respond', async (context) => {
  for (const [graceSeconds, seconds] of [
    [30, 25],
    [11, 6],
    [9, 4.5],
    [1, 0.5],
  ] as const) {
    const { own, link, happened, within } = fakeTrainerProcess(context);
    leaveOnSignal(own, link, { ...alone, graceSeconds });
    own.emit('SIGTERM');
    await happened();
    assert.deepEqual(await within(seconds * 1000 - 1), []);
    assert.deepEqual(await within(1), leaving(`SIGTERM, not released within ${seconds} s`));
  }
});

test('on SIGINT, a trainer shuts down without waiting if the coordinator is unreachable', async (context) => {
  for (const isHeard of [async () => false, () => Promise.reject(new Error('the comms thread ended'))]) {
    const { own, link, happened } = fakeTrainerProcess(context, isHeard);
    leaveOnSignal(own, link, alone);
    own.emit('SIGINT');
    assert.deepEqual(await happened(), [['ask', 'SIGINT'], ...leaving('SIGINT')]);
  }
});

test('a trainer started by the local launcher shuts down when its stdin closes', async (context) => {
  for (const [launched, expected] of [
    [true, leaving('the launcher is gone')],
    [false, []],
  ] as const) {
    const { own, stdin, link, happened } = fakeTrainerProcess(context);
    leaveOnSignal(own, link, { ...alone, launched });
    assert.deepEqual([await happened(), stdin.readableFlowing], [[], launched || null]);
    await once(stdin.destroy(), 'close');
    assert.deepEqual(await happened(), expected);
  }
});

test('a starting trainer shuts down if the process that launched it has already exited', async (context) => {
  const { own, stdin, link, happened } = fakeTrainerProcess(context, async () => false);
  await once(stdin.destroy(), 'close');
  const close = () => new Promise<void>(() => undefined);
  leaveOnSignal(own, { ...link, close }, { ...alone, launched: true });
  own.emit('SIGTERM');
  assert.deepEqual(await happened(), [leaving('the launcher is gone')[0], ['ask', 'SIGTERM']]);
});
