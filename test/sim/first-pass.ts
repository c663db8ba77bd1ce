// The simulated feature-caching pass, as a fixed number of timed parts. A trainer's features reach the shared cache
// when it finishes or gets other work. A killed trainer leaves nothing.

import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { Task } from './program.ts';
import { interruptible, memberIndexIn } from './trainer-loop.ts';
import type { TrainerProcess } from './trainer-process.ts';

export const passParts = 12;

export function* passOver(self: TrainerProcess, directive: Directive__Output): Task {
  const { world } = self;
  const place = memberIndexIn(self, directive);
  const members = directive.generation?.members.length ?? 1;
  const computed: number[] = [];
  try {
    for (let part = place; part < passParts; part += members) {
      if (world.disk.features.has(part)) continue;
      yield* interruptible(self, world.draw('pace', world.scenario.preparing));
      self.ticks += 1;
      computed.push(part);
    }
  } finally {
    for (const part of computed) world.disk.features.add(part);
  }
}
