import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { type BlobHolders, childrenMax, createBlobHolders, type Holder, holdMilliseconds } from './blob-holders.ts';

const digest = 'sha256:1';

function trainer(index: number, isLoopback = false): Holder {
  return { incarnation: `i${index}`, name: `trainer-${index}`, address: `10.0.0.${index}:7071`, isLoopback };
}

interface Ask {
  readonly failed?: readonly string[];
  readonly now?: number;
  readonly isLocal?: boolean;
}

function locate(holders: BlobHolders, caller: Holder, { failed = [], now = 0, isLocal = true }: Ask = {}): string {
  return holders.locate(digest, caller, { failed, now, isLocal })?.name ?? 'coordinator';
}

function holds(holders: BlobHolders, holder: Holder, now = 0): void {
  holders.hold(holder, { stored: [digest], fetching: [], now });
}

it('concurrent downloads of a blob form a chain, in which each trainer downloads from the previous one', () => {
  const holders = createBlobHolders();
  const first = [1, 2, 3].map((index) => locate(holders, trainer(index)));
  assert.deepEqual(first, ['coordinator', 'trainer-1', 'trainer-2']);
  for (const index of [1, 2, 3]) holds(holders, trainer(index));
  const later = [4, 5, 6].map((index) => locate(holders, trainer(index)));
  assert.deepEqual(later, ['trainer-1', 'trainer-2', 'trainer-3']);
});

it('a failed, silent or unreachable peer is never offered as a download source', () => {
  const cases: readonly [why: string, ask: Ask, isLoopback: boolean, expected: string][] = [
    ['nothing against it', {}, false, 'trainer-1'],
    ['tried in vain', { failed: ['i1'] }, false, 'coordinator'],
    ['said just in time', { now: holdMilliseconds }, false, 'trainer-1'],
    ['silent', { now: holdMilliseconds + 1 }, false, 'coordinator'],
    ['on this machine, asked from it', { isLocal: true }, true, 'trainer-1'],
    ['on this machine, asked from another', { isLocal: false }, true, 'coordinator'],
    ['on another machine, asked from a third', { isLocal: false }, false, 'trainer-1'],
  ];
  for (const [why, ask, isLoopback, expected] of cases) {
    const holders = createBlobHolders();
    holds(holders, trainer(1, isLoopback));
    assert.equal(locate(holders, trainer(2), ask), expected, why);
  }
});

it("a peer that claims to be downloading a blob without the coordinator's knowledge is not used as a source", () => {
  const holders = createBlobHolders();
  holders.hold(trainer(1), { stored: [], fetching: [digest], now: 0 });
  assert.equal(locate(holders, trainer(2)), 'coordinator');
});

it('a peer that is still downloading a blob stays available as a source while it sends keep-alives', () => {
  const holders = createBlobHolders();
  locate(holders, trainer(1));
  holders.hold(trainer(1), { stored: [], fetching: [digest], now: holdMilliseconds });
  assert.equal(locate(holders, trainer(2), { now: holdMilliseconds + 1 }), 'trainer-1');
});

/** One event of many in any order: a trainer asks, holds or fetches a blob, or the coordinator starts again. */
const happening = fc.record({
  who: fc.integer({ min: 1, max: 8 }),
  what: fc.constantFrom('locate', 'locate', 'hold', 'fetching', 'restart'),
  failed: fc.uniqueArray(fc.integer({ min: 1, max: 8 }), { maxLength: 4 }),
  later: fc.constantFrom(0, 1000, holdMilliseconds + 1),
});

it('peer-to-peer blob sources never form a cycle', () => {
  fc.assert(
    fc.property(fc.array(happening, { maxLength: 60 }), (happenings) => {
      let holders = createBlobHolders();
      /** The trainer that each one really fetches from, whatever the coordinator has forgotten. */
      const sources = new Map<string, string>();
      let now = 0;
      for (const { who, what, failed, later } of happenings) {
        now += later;
        const self = trainer(who);
        if (what === 'restart') holders = createBlobHolders();
        else if (what === 'hold') {
          holds(holders, self, now);
          sources.delete(self.name);
        } else if (what === 'fetching') {
          holders.hold(self, { stored: [], fetching: [digest], now });
        } else {
          sources.set(self.name, locate(holders, self, { failed: failed.map((index) => `i${index}`), now }));
        }
        for (const [name] of sources) {
          let [at, steps] = [name as string | undefined, 0];
          while (at !== undefined && steps <= sources.size) [at, steps] = [sources.get(at), steps + 1];
          assert.ok(steps <= sources.size + 1 && at === undefined, `${name} waits for itself`);
        }
      }
    }),
    { numRuns: 500 },
  );
});

it('a trainer serves a blob to at most two peers at once', () => {
  const holders = createBlobHolders();
  holds(holders, trainer(1));
  // Trainers that have failed with all other peers can only be sent to the one that is left.
  const all = [2, 3, 4].map((index) => locate(holders, trainer(index), { failed: ['i2', 'i3', 'i4'] }));
  assert.deepEqual(all, ['trainer-1', 'trainer-1', 'coordinator']);
  assert.equal(childrenMax, 2);
});

it('a peer with the complete blob is preferred as a download source over a peer that is still downloading', () => {
  const holders = createBlobHolders();
  holders.hold(trainer(9), { stored: ['sha256:2'], fetching: [], now: 0 });
  assert.equal(locate(holders, trainer(1)), 'coordinator');
  holds(holders, trainer(2));
  assert.equal(locate(holders, trainer(3)), 'trainer-2');
});

it('a trainer that asks twice where to download a blob gets the same peer', () => {
  const holders = createBlobHolders();
  holds(holders, trainer(1));
  const all = [2, 3, 3].map((index) => locate(holders, trainer(index), { failed: ['i2', 'i3'] }));
  assert.deepEqual(all, ['trainer-1', 'trainer-1', 'trainer-1']);
});

it('a peer whose own download has timed out is no longer offered as a download source', () => {
  const [stopped, anew] = [createBlobHolders(), createBlobHolders()];
  locate(stopped, trainer(1));
  stopped.hold(trainer(1), { stored: [], fetching: [digest], now: 0 });
  holds(anew, trainer(1));
  anew.hold(trainer(1), { stored: [], fetching: [digest], now: holdMilliseconds });
  for (const holders of [stopped, anew])
    assert.equal(locate(holders, trainer(2), { now: holdMilliseconds + 1 }), 'coordinator');
});
