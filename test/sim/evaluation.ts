// Simulated evaluation: the number of correct predictions is a function of the state and the part.

import { addTotals } from '@thaw/common/evaluation/totals.ts';
import { someEvaluated } from '@thaw/coordinator/testing/builders.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { Evaluate__Output } from '@thaw/proto/gen/thaw/v1/Evaluate.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { Task } from './program.ts';
import { check, memberIndexIn } from './trainer-loop.ts';
import type { TrainerProcess } from './trainer-process.ts';

export function* evaluateParts(
  self: TrainerProcess,
  directive: Directive__Output,
  work: Evaluate__Output,
): Task<Evaluated__Output> {
  const place = memberIndexIn(self, directive);
  self.state.enter(work.stage, false);
  self.phase = 'evaluate';
  const found: Evaluated__Output[] = [];
  for (const [part, owner] of work.partOwners.entries()) {
    if (owner !== place) continue;
    check(self);
    yield self.world.draw('pace', self.world.scenario.compute);
    self.ticks += 1;
    found.push(evaluatedPart(self, work, part));
  }
  return {
    parts: found.flatMap(({ parts }) => parts),
    counts: addTotals(found.map(({ counts }) => ({ sums: {}, counts, kept: {} }))).counts,
  };
}

function evaluatedPart(self: TrainerProcess, work: Evaluate__Output, part: number): Evaluated__Output {
  const { split, partOwners, temperatures } = work;
  const correct = self.state.figure(11, split, part);
  const asked = partOwners.map((_, one) => (one === part ? 0 : 1));
  const once = someEvaluated(asked, 0, correct);
  const losses = temperatures.map((_, i) => [`crossEntropy${i}`, self.state.figure(1_000_000, split, part, i)]);
  const parts = once.parts.map((one) => ({ ...one, sums: { ...one.sums, ...Object.fromEntries(losses) } }));
  return { ...once, parts };
}
