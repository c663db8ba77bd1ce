// Job lifecycle checks on the test/cluster/node cluster: rejected jobs, blocked jobs and their reasons, ways to end a
// job, and access control. Prints one line per case; the exit status shows whether all passed.
// Usage: `node --import tsx test/cluster/scenarios/lifecycle.ts [CASE…]`

import { kubectl } from '../kubectl.ts';
import { blockedCases } from './lifecycle/blocked.ts';
import { endCases } from './lifecycle/ends.ts';
import { refusals, rights } from './lifecycle/refusals.ts';
import { strangers } from './lifecycle/strangers.ts';

/** Resolves with a description of the observed behavior, or throws on failure. */
type Case = (namespace: string) => Promise<string>;

const cases: Readonly<Record<string, Case>> = { refusals, rights, ...blockedCases, ...endCases, strangers };

async function run(name: string, check: Case): Promise<boolean> {
  const namespace = `lifecycle-${name}`;
  await kubectl('delete', 'namespace', namespace, '--ignore-not-found');
  await kubectl('create', 'namespace', namespace);
  await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  try {
    process.stdout.write(`${name}: ${await check(namespace)}\n`);
    return true;
  } catch (thrown) {
    process.stdout.write(`FAILED ${name}: ${thrown instanceof Error ? thrown.message : String(thrown)}\n`);
    return false;
  } finally {
    await kubectl('delete', 'namespace', namespace, '--wait=false');
  }
}

const wanted = process.argv.slice(2);
const unknown = wanted.filter((name) => !Object.hasOwn(cases, name));
if (unknown.length > 0) throw new Error(`found ${unknown.join(', ')}; expected ${Object.keys(cases).join(', ')}`);
let failures = 0;
for (const [name, check] of Object.entries(cases)) {
  if (wanted.length > 0 && !wanted.includes(name)) continue;
  if (!(await run(name, check))) failures += 1;
}
process.exitCode = failures === 0 ? 0 : 1;
