// Mutation test of the simulation: it must detect each bug from bugs.json when that bug is injected into the sources.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import { describe, it } from 'node:test';
import bugs from './bugs.json' with { type: 'json' };

const untilFound = 200;

describe('the simulator', { concurrency: 2 }, () => {
  for (const { name, what, near } of bugs) {
    it(`detects an injected bug in which ${what}`, async () => {
      const found = await runWith(name, near);
      assert.match(found, /^SEED=\d+ at \w+: .+$/m);
    });
  }
});

/**
 * Returns the simulation's output with a bug injected. It needs a new process, because sources load only once. `near`
 * is a seed shortly before the first failing one, which keeps the test fast.
 */
async function runWith(bug: string, near: number): Promise<string> {
  const seeds = ['--seed', String(near), '--runs', String(untilFound), '--bug', bug];
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const child = spawn(process.execPath, ['test/sim/start.mjs', ...seeds], { env, timeout: 300_000 });
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr)]);
  return output + errors;
}
