import assert from 'node:assert/strict';
import { test } from 'node:test';
import { philox } from '@thaw/common/random/stream.ts';
import type { OpenOptions } from '../collective/collective.ts';
import { Superseded } from '../link/inbox.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { allocateState } from '../state/state-parts.ts';
import { encodedLength, type TrainState } from '../state/train-state.ts';
import { transferState } from './state-transfer.ts';

const { uniform } = philox(1, 1);
const drawn = (): Float32Array => Float32Array.from({ length: 1000 }, uniform);
const sent: TrainState = new Map([
  ['a', { shape: [1000], value: drawn(), slots: new Map([['m', drawn()]]), updates: 3 }],
]);
const members = [0, 1, 2, 3].map((i) => ({ incarnation: `${i}`, name: `trainer-${i}` }));
const transfer = { member: 2, receiving: [0, 3], bytes: encodedLength(sent), partBytes: 3000 };

/** Runs one member's side. The sender appends to `parts`, and a receiver is superseded when they run out. */
function takePart(rank: number, parts: Int32Array[]) {
  const member = { state: rank === transfer.member ? sent : new Map(), hasArrived: false, opened: [] as OpenOptions[] };
  const done = transferState({
    transfer,
    rank,
    generation: { number: 2, members, shardOwners: [], firstStep: 11 },
    link: { board: progressBoard(newBoardBuffer()), interruptible: (work) => work },
    state: {
      current: () => member.state,
      takeOver: (outline) => Object.assign(member, { state: allocateState(outline, member.state) }).state,
      arrived: () => void Object.assign(member, { hasArrived: true }),
    },
    collective: {
      open: async (options) => void member.opened.push(options),
      async broadcast(number, words) {
        if (rank === transfer.member) parts.push(words.slice());
        else if (number > parts.length) throw new Superseded();
        else words.set(parts[number - 1] as Int32Array);
      },
    },
  });
  return { member, done };
}

test('a training state transfer involves only the sending and the receiving trainers', async () => {
  const parts: Int32Array[] = [];
  const sender = takePart(2, parts);
  await sender.done;
  const { member, done } = takePart(3, parts);
  await done;
  assert.deepEqual([member.state, member.hasArrived, sender.member.hasArrived, parts.length], [sent, true, false, 3]);
  const [{ generation, rank, sender: from }] = member.opened as [OpenOptions];
  assert.deepEqual([generation.members.map(({ incarnation }) => incarnation), rank, from], [['0', '2', '3'], 2, 1]);
});

test('a state transfer that is missing its last part does not count as complete', async () => {
  const parts: Int32Array[] = [];
  await takePart(2, parts).done;
  const { member, done } = takePart(0, parts.slice(0, -1));
  await assert.rejects(done, Superseded);
  assert.equal(member.hasArrived, false);
});
