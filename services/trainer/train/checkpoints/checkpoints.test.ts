import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Plan__Output } from '@thaw/proto/gen/thaw/v1/Plan.ts';
import type { SnapshotTaken } from '@thaw/proto/gen/thaw/v1/SnapshotTaken.ts';
import type { Observation } from '../../comms/messages.ts';
import { createCheckpoints, type StepDone } from './checkpoints.ts';

const sums = { count: 3, stepsSkipped: 0, learningRate: 0.1, totals: { loss: 1, penalty: 2, correct: 4 } };

/** A trainer whose uploads complete when the test releases them. */
function aTrainer() {
  const sent: SnapshotTaken[] = [];
  const failures: ThawError[] = [];
  const observed: Observation[] = [];
  const storing: { readonly isKept: boolean; finish(): void; fail(error: Error): void }[] = [];
  let plan: Plan__Output | null = null;
  let copies = 0;
  let changes = 0;
  let isThere = true;
  const blob = (isKept: boolean) => (bytes: Uint8Array) =>
    new Promise<{ digest: string; bytes: number }>((resolve, reject) => {
      const finish = (): void => resolve({ digest: `digest ${bytes[0]}`, bytes: bytes.length });
      storing.push({ isKept, finish, fail: reject });
    });
  const checkpoints = createCheckpoints(
    {
      plan: () => plan,
      store: blob(true),
      digest: blob(false),
      keep: async () => isThere,
      observe: (observation) => void observed.push(observation),
      fail: (error) => void failures.push(error),
      send: ({ snapshotTaken }) => {
        if (snapshotTaken) sent.push(snapshotTaken);
      },
    },
    { encode: () => Uint8Array.of(++copies, 0), changes: () => changes },
    () => performance.now(),
  );
  const after = (step: number, more: Partial<StepDone> = {}): Promise<void> => {
    const acknowledgedPlan = plan?.number ?? 0;
    changes += 1;
    return checkpoints.afterStep({
      term: 1,
      revision: 5,
      step,
      self: 1,
      acknowledgedPlan,
      endStoredBy: null,
      sums,
      ...more,
    });
  };
  const open = (number: number, member: number): void => {
    plan = { term: 1, number, change: 'snapshot', snapshot: { member } };
  };
  const halt = (number: number, revision: number): void => {
    plan = { term: 1, number, change: 'halt', halt: { revision, nextShards: [] } };
  };
  const lose = (): void => {
    isThere = false;
  };
  return { checkpoints, after, open, halt, sent, failures, observed, storing, lose, copies: () => copies };
}

test('a plan runs once, after all members acknowledge it, and the chosen member stores the checkpoint', async () => {
  const { checkpoints, after, open, sent, storing } = aTrainer();
  await after(1);
  open(7, 1);
  assert.equal(checkpoints.known(), 7);
  await after(2, { acknowledgedPlan: 0 });
  assert.equal(storing.length, 0);
  await after(3);
  await after(4);
  assert.deepEqual(
    storing.map(({ isKept }) => isKept),
    [true],
  );
  storing[0]?.finish();
  await new Promise(setImmediate);
  const [{ pauseSeconds = -1, ...taken } = {}] = sent;
  assert.deepEqual(taken, { term: 1, revision: 5, plan: 7, step: 3, digest: 'digest 1', bytes: 2, sums });
  assert.ok(Number(pauseSeconds) >= 0);
});

test('a member that does not store reports only its digest', async () => {
  const { after, open, sent, storing } = aTrainer();
  open(1, 0);
  await after(1);
  assert.equal(storing[0]?.isKept, false);
  storing[0]?.finish();
  await new Promise(setImmediate);
  assert.deepEqual([sent[0]?.digest, sent[0]?.bytes], ['digest 1', 0]);
});

test('the end of an epoch takes one checkpoint, even if a plan also requests one', async () => {
  const { after, open, storing, sent } = aTrainer();
  open(2, 0);
  await after(9, { endStoredBy: 1 });
  assert.deepEqual(
    storing.map(({ isKept }) => isKept),
    [true],
  );
  storing[0]?.finish();
  await new Promise(setImmediate);
  assert.equal(sent[0]?.plan, 2);
});

test('training waits only when two copies are not stored yet', async () => {
  const { after, storing, copies } = aTrainer();
  await after(1, { endStoredBy: 1 });
  await after(2, { endStoredBy: 1 });
  const third = after(3, { endStoredBy: 1 });
  await new Promise(setImmediate);
  assert.equal(copies(), 2);
  storing[0]?.finish();
  await third;
  assert.equal(copies(), 3);
});

test('a failed upload is reported immediately, even if no other follows', async () => {
  const { after, storing, failures, sent } = aTrainer();
  await after(1, { endStoredBy: 1 });
  storing[0]?.fail(new ThawError('StorageFailed', 'disk full'));
  await new Promise(setImmediate);
  assert.deepEqual(
    failures.map(({ code, message }) => [code, message]),
    [['StorageFailed', 'disk full']],
  );
  assert.equal(sent.length, 0);
});

test('store() uploads the current state, not an earlier checkpoint', async () => {
  const { checkpoints, after, storing } = aTrainer();
  const storedNow = async (): Promise<string> => {
    const stored = checkpoints.store();
    await new Promise(setImmediate);
    for (const { finish } of storing) finish();
    return (await stored).digest;
  };
  await after(1, { endStoredBy: 1 });
  assert.equal(await storedNow(), 'digest 1');
  await after(2);
  assert.equal(await storedNow(), 'digest 2');
  await after(3, { endStoredBy: 0 });
  assert.equal(await storedNow(), 'digest 4', 'the checkpoint was the third copy, which another has stored');
});

test('a checkpoint upload is reused while the state is unchanged and the store still has it', async () => {
  const { checkpoints, after, storing, lose } = aTrainer();
  await after(1, { endStoredBy: 1 });
  const same = checkpoints.store();
  assert.equal(storing.length, 1);
  storing[0]?.finish();
  assert.deepEqual(await same, { digest: 'digest 1', bytes: 2 });
  lose();
  void checkpoints.store();
  await new Promise(setImmediate);
  assert.equal(storing.length, 2);
  await after(2);
  void checkpoints.store();
  await after(3, { endStoredBy: 0 });
  void checkpoints.store();
  assert.deepEqual(
    storing.map(({ isKept }) => isKept),
    [true, true, true, false, true],
  );
});

test('the pause and the size of a copy go to the metrics', async (context) => {
  const { after, observed } = aTrainer();
  const times = [1000, 1250];
  const now = context.mock.method(performance, 'now', () => times.shift());
  const taken = after(1, { endStoredBy: 0 });
  now.mock.restore();
  await taken;
  assert.deepEqual(observed, [{ kind: 'snapshot', pauseSeconds: 0.25, bytes: 2 }]);
});

test('a halt needs all members to acknowledge it, applies only to its directive, and takes no checkpoint', async () => {
  const { checkpoints, after, halt, copies } = aTrainer();
  halt(3, 5);
  const isAgreed = (revision: number, acknowledgedPlan: number) =>
    checkpoints.isHaltAgreed({ revision, acknowledgedPlan });
  assert.deepEqual([isAgreed(5, 2), isAgreed(5, 3), isAgreed(6, 3)], [false, true, false]);
  await after(1);
  assert.equal(copies(), 0);
});

test('a member with a newer plan reports its digest for the acknowledged one, and stores nothing', async () => {
  const { after, open, halt, storing } = aTrainer();
  open(2, 1);
  await after(1, { acknowledgedPlan: 1 });
  halt(3, 5);
  await after(2, { acknowledgedPlan: 2 });
  assert.deepEqual(
    storing.map(({ isKept }) => isKept),
    [false, false],
  );
});
