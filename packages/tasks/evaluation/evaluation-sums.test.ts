import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { someEvaluated } from '@thaw/coordinator/testing/builders.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { partsProblem, sumEvaluated, sumsOfAll } from './evaluation-sums.ts';

const owners = fc.array(fc.nat(3), { minLength: 1, maxLength: 12 });

it('evaluation totals do not depend on how the samples are divided among trainers', () => {
  fc.assert(
    fc.property(owners, fc.nat(10), fc.nat(), (partOwners, correct, cut) => {
      const members = [0, 1, 2, 3].map((member) => someEvaluated(partOwners, member, correct));
      const at = cut % members.length;
      const alone = someEvaluated(partOwners.map(() => 0), 0, correct); // biome-ignore format: short
      const expected = sumEvaluated([alone]);
      assert.deepEqual(sumEvaluated([...members.slice(at), ...members.slice(0, at)]), expected);
      assert.deepEqual([expected.count, expected.badSamples], [10 * partOwners.length, 0]);
    }),
  );
});

it('merging partial evaluation results adds up their sample counts and losses', () => {
  const kept = { worst: { samples: [{ sample: 0, rank: 1, about: {} }] } };
  const one = { count: 10, badSamples: 1, sums: { loss: 5 }, counts: { hits: { cells: [1], counts: [2] } }, kept };
  const other = {
    count: 20,
    badSamples: 3,
    sums: { loss: 7 },
    counts: { hits: { cells: [0], counts: [4] } },
    kept: {},
  };
  const both = { count: 30, badSamples: 4, sums: { loss: 12 }, counts: { hits: { cells: [0, 1], counts: [4, 2] } } };
  const parts = [one, other].map((sums, part) => ({ part, ...sums }));
  assert.deepEqual(sumEvaluated([{ parts, counts: {} }]), { ...both, kept });
  assert.deepEqual(sumsOfAll([one, other]), { ...both, kept: {} });
});

describe("validation of a trainer's evaluation report", () => {
  const good = someEvaluated([0, 1], 0, 7);
  const [part] = good.parts as [Evaluated__Output['parts'][number]];
  const cases: readonly (readonly [string, Evaluated__Output['parts'], RegExp])[] = [
    ['accepts a report with exactly the assigned parts', good.parts, /^null$/],
    ['rejects a report without parts', [], / 0 parts \(0 .*expected 1$/],
    ['rejects an extra part', [part, { ...part, part: 1 }], / 2 parts \(2 .*expected 1$/],
    ['rejects a duplicate part', [part, part], / 2 parts \(1 .*expected 1$/],
    ['rejects a part assigned to another trainer', [{ ...part, part: 1 }], /part 1,.* member 1$/],
    ['rejects a nonexistent part', [{ ...part, part: 2 }], /part 2,.* member none$/],
  ];
  for (const [name, parts, said] of cases) {
    it(name, () => assert.match(String(partsProblem({ ...good, parts }, { member: 0, partOwners: [0, 1] })), said));
  }

  it('rejects a report that contains the same chunk of samples twice', () => {
    const said = partsProblem({ ...good, parts: [part, part] }, { member: 0, partOwners: [0, 0] });
    assert.match(said ?? '', / 2 parts \(1 .*expected 2$/);
  });
});
