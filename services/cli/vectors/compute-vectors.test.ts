import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Embed } from '@thaw/trainer/inference/inference-process.ts';
import fc from 'fast-check';
import { inOrder } from './compute-vectors.ts';

it('hands parts on in their order whichever ends first, and holds one for each loop at most', async () => {
  const sizes = fc.record({
    count: fc.nat(30),
    partSize: fc.integer({ min: 1, max: 4 }),
    loops: fc.integer({ min: 1, max: 5 }),
  });
  const property = fc.asyncProperty(fc.scheduler(), sizes, async (scheduler, { count, partSize, loops }) => {
    const samples = Array.from({ length: count }, (_, i) => ({ name: String(i), file: `/${i}` }));
    const taken: string[] = [];
    let held = 0;
    const embed: Embed = (part) => {
      assert.ok(++held <= loops && part.length > 0);
      return scheduler.schedule(Promise.resolve(part.map((file) => ({ kind: 'unreadable', reason: String(file) }))));
    };
    const work = inOrder(samples, partSize, async (part, embedded) => {
      held -= 1;
      taken.push(...embedded.map((one, i) => `${part[i]?.name} ${one.kind === 'unreadable' && one.reason}`));
    });
    await scheduler.waitFor(Promise.all(Array.from({ length: loops }, () => work(embed))));
    assert.deepEqual(
      taken,
      samples.map(({ name, file }) => `${name} ${file}`),
    );
  });
  await fc.assert(property, { seed: 1 });
});
