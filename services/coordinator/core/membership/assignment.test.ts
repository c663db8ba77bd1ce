import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../../../test/support/fast-check.ts';
import { assignShards } from './assignment.ts';

const memberSets = fc.uniqueArray(fc.integer({ min: 0, max: 20 }), { minLength: 1, maxLength: 8 });
const names = (indices: readonly number[]): string[] => indices.map((i) => `m${String(i).padStart(2, '0')}`).sort();

it('assignShards gives each trainer a contiguous range, with sizes that differ by at most one', () => {
  fc.assert(
    fc.property(memberSets, fc.integer({ min: 8, max: 64 }), (indices, shards) => {
      const members = names(indices);
      const owners = assignShards(null, members, shards);
      const loads = members.map((member) => owners.filter((owner) => owner === member).length);
      assert.ok(Math.max(...loads) - Math.min(...loads) <= 1);
      assert.deepEqual([...owners], [...owners].sort());
    }),
  );
});

it('assignShards moves the minimum number of shards when the trainers change', () => {
  fc.assert(
    fc.property(memberSets, memberSets, fc.integer({ min: 8, max: 64 }), (before, after, shards) => {
      const previous = assignShards(null, names(before), shards);
      const members = names(after);
      const owners = assignShards(previous, members, shards);
      const moved = owners.filter((owner, shard) => owner !== previous[shard]).length;
      const had = (member: string) => previous.filter((owner) => owner === member).length;
      const has = (member: string) => owners.filter((owner) => owner === member).length;
      const gained = members.reduce((sum, member) => sum + Math.max(0, has(member) - had(member)), 0);
      assert.equal(moved, gained);
      assert.equal(Math.max(...members.map(has)) - Math.min(...members.map(has)) <= 1, true);
    }),
  );
});

it('assignShards keeps the assignment if the trainers are unchanged', () => {
  const members = names([1, 2, 3]);
  const owners = assignShards(null, members, 8);
  assert.deepEqual(assignShards(owners, members, 8), owners);
});

it('if shards do not divide evenly, the extra shard stays with the trainer that already had the most', () => {
  assert.deepEqual(assignShards(['c', 'a', 'b', 'b', 'b'], ['a', 'b'], 5), ['a', 'a', 'b', 'b', 'b']);
});

it('assignShards rejects zero trainers, and more trainers than shards', () => {
  assert.throws(() => assignShards(null, [], 2), /0 members for 2 shards/);
  assert.throws(() => assignShards(null, ['a', 'b', 'c'], 2), /3 members for 2 shards/);
});

it('if shards do not divide evenly, the first trainers get the extra shards by default', () => {
  assert.deepEqual(assignShards(null, ['a', 'b', 'c'], 5), ['a', 'a', 'b', 'b', 'c']);
  assert.deepEqual(assignShards(['c', 'c', 'c', 'c'], ['a', 'b', 'c'], 4), ['c', 'c', 'a', 'b']);
});
