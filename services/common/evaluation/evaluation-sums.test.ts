import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { someEvaluated } from '@thaw/coordinator/testing/builders.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import fc from 'fast-check';
import { partsProblem, sumEvaluated, sumsOfAll } from './evaluation-sums.ts';

const owners = fc.array(fc.nat(3), { minLength: 1, maxLength: 12 });

it('gives the same sums whoever evaluates which part, and whoever says so first', () => {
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

it('adds up samples and bad samples of parts, and those of sets without their kept samples', () => {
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

describe('what a member may not report', () => {
  const good = someEvaluated([0, 1], 0, 7);
  const [part] = good.parts as [Evaluated__Output['parts'][number]];
  const cases: readonly (readonly [string, Evaluated__Output['parts'], string | null])[] = [
    ['nothing wrong', good.parts, null],
    ['no part', [], 'reported 0 parts (0 different ones); expected 1'],
    ['a part too many', [part, { ...part, part: 1 }], 'reported 2 parts (2 different ones); expected 1'],
    ['a part twice', [part, part], 'reported 2 parts (1 different ones); expected 1'],
    ["another one's part", [{ ...part, part: 1 }], 'reported part 1, which belongs to member 1'],
    ['a part that there is not', [{ ...part, part: 2 }], 'reported part 2, which belongs to member none'],
  ];
  for (const [name, parts, said] of cases) {
    it(name, () => assert.equal(partsProblem({ ...good, parts }, { member: 0, partOwners: [0, 1] }), said));
  }

  it('a part twice in the place of another', () => {
    const said = partsProblem({ ...good, parts: [part, part] }, { member: 0, partOwners: [0, 0] });
    assert.equal(said, 'reported 2 parts (1 different ones); expected 2');
  });
});
