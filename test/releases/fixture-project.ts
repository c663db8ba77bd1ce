// Unpacks a fixture with its inputs into a temporary folder, and runs the current CLI there.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { isFields } from '@thaw/common/text/parsed-fields.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { ownCache } from '../support/own-cache.ts';
import { type Ended, runThaw } from '../support/thaw-process.ts';
import { inputsArchive, unpackArchive } from './archive.ts';

export interface FixtureProject<Recorded> {
  readonly folder: string;
  readonly recorded: Recorded;
  attempt(args: readonly string[], env?: NodeJS.ProcessEnv): Promise<Ended>;
  /** Runs a command that must succeed, and returns its stdout. */
  thaw(...args: readonly string[]): Promise<string>;
}

export async function openFixture<Recorded>(context: TestContext, name: string): Promise<FixtureProject<Recorded>> {
  const folder = await temporaryFolder(context);
  for (const archive of [inputsArchive, name]) unpackArchive(archive, folder);
  const cache = await ownCache(path.join(folder, 'cache'));
  const attempt: FixtureProject<Recorded>['attempt'] = (args, env) =>
    runThaw(args, { cwd: folder, env: { ...env, THAW_CACHE: cache } });
  return {
    folder,
    recorded: JSON.parse(await readFile(path.join(folder, 'recorded.json'), 'utf8')),
    attempt,
    async thaw(...args) {
      const { status, stdout, said } = await attempt(args);
      assert.equal(status, 0, `thaw ${args.join(' ')}: ${said}`);
      return stdout;
    },
  };
}

/** Asserts that `found` has every value of `expected`, and each number within `tolerance`. It may have more fields. */
export function assertClose(found: unknown, expected: unknown, tolerance: number, where = 'output'): void {
  if (typeof expected === 'number') {
    const isClose = typeof found === 'number' && Math.abs(found - expected) <= tolerance;
    assert.ok(isClose, `${where}: found ${found}; expected ${expected} ± ${tolerance}`);
  } else if (Array.isArray(expected)) {
    assert.ok(Array.isArray(found) && found.length === expected.length, `${where}: found ${JSON.stringify(found)}`);
    for (const [i, one] of expected.entries()) assertClose(found[i], one, tolerance, `${where}[${i}]`);
  } else if (isFields(expected)) {
    assert.ok(isFields(found), `${where}: found ${JSON.stringify(found)}`);
    for (const [name, one] of Object.entries(expected)) assertClose(found[name], one, tolerance, `${where}.${name}`);
  } else assert.equal(found, expected, `${where}: found ${found}; expected ${expected}`);
}
