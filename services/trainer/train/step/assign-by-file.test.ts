import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assignByFile } from './assign-by-file.ts';

const files = 300;
const samplesOfFile = 5;
const samples = files * samplesOfFile;
/** A file's samples are far apart, as they are in shards. */
const fileOf = (sample: number): string => `${sample % files}.mp4`;
const members = ['1f', '9c', '52', 'e0', '77'];

function ownersIn(some: readonly string[]): string[] {
  return Array.from(assignByFile(new Uint8Array(samples).fill(1), fileOf, some), (owner) => some[owner] as string);
}

test('each member gets as many samples, and nearly each file goes to one of them', () => {
  for (let count = 1; count <= members.length; count++) {
    const owners = ownersIn(members.slice(0, count));
    const sizes = members.slice(0, count).map((member) => owners.filter((owner) => owner === member).length);
    assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 1, sizes.join());
    const held = new Set(owners.map((owner, sample) => `${owner} ${fileOf(sample)}`));
    assert.ok(held.size < files + count, `${held.size} files for ${count} members`);
  }
});

test('a member that joins or leaves moves few files besides its own', () => {
  const before = ownersIn(members.slice(0, 4));
  const after = ownersIn(members);
  const moved = before.filter((owner, sample) => owner !== after[sample] && after[sample] !== members[4]);
  assert.ok(moved.length < 0.05 * samples, `${moved.length} of ${samples} moved between those that stayed`);
});

test('samples are weighted by their cost', () => {
  const work = Uint8Array.from({ length: samples }, (_, sample) => (sample % 3 === 0 ? 6 : 1));
  const done = [0, 0, 0];
  for (const [sample, owner] of assignByFile(work, fileOf, members.slice(0, 3)).entries()) {
    (done[owner] as number) += work[sample] as number;
  }
  assert.ok(Math.max(...done) - Math.min(...done) <= 3 * 6, done.join());
});

test("a file larger than one member's share is split", () => {
  const owners = assignByFile(new Uint8Array(90).fill(1), () => 'match.mp4', members.slice(0, 3));
  assert.deepEqual(
    [0, 1, 2].map((member) => owners.filter((owner) => owner === member).length),
    [30, 30, 30],
  );
});
