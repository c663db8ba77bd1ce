// Checks the API server's responses to invalid jobs, and the operator's permissions.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { apply, kubectl } from '../../kubectl.ts';
import { changed, type RefusedJob, refusedChanges, refusedJobs } from '../../refused-jobs.ts';
import { smallJob } from '../../small-job.ts';

export async function refusals(namespace: string): Promise<string> {
  // The job starts suspended, so it has no pods.
  const there = await smallJob('there', { suspend: true });
  await apply(there, namespace);
  const problems = [
    ...(await unrefused(await smallJob('digits'), refusedJobs, namespace)),
    ...(await unrefused(there, refusedChanges, namespace)),
  ];
  assert.deepEqual(problems, []);
  return `${refusedJobs.length} jobs and ${refusedChanges.length} changes are rejected with the field's name`;
}

async function unrefused(job: object, table: readonly RefusedJob[], namespace: string): Promise<string[]> {
  const problems: string[] = [];
  for (const { what, change, says } of table) {
    const send = apply(changed(job, change), namespace, '--dry-run=server', '--validate=strict');
    const said = await send.then(
      () => 'nothing',
      (error: Error) => error.message,
    );
    if (!says.test(said)) problems.push(`${what}: found ${said}; expected ${says}`);
  }
  return problems;
}

const golden = new URL('../../operator-rights.golden.txt', import.meta.url);
const operator = 'system:serviceaccount:thaw-system:thaw-operator';

/** `UPDATE_GOLDEN=1` updates the golden file. */
export async function rights(): Promise<string> {
  const parts = ['default', 'thaw-system'].map(async (namespace) => {
    const list = await kubectl('auth', 'can-i', '--list', `--as=${operator}`, '-n', namespace);
    const [head = '', ...lines] = list.trimEnd().split('\n');
    return `in the namespace ${namespace}\n${[head, ...lines.sort()].map((line) => line.trimEnd()).join('\n')}\n`;
  });
  const found = (await Promise.all(parts)).join('\n');
  if (process.env.UPDATE_GOLDEN) await writeFile(golden, found);
  assert.equal(found, await readFile(golden, 'utf8'));
  return "the operator's permissions match operator-rights.golden.txt";
}
