// Injects cluster faults into a training job on the test/cluster/node cluster. Each case must end Complete with the
// weights of an undisturbed run, and every intermediate status is validated. Takes 30 minutes.
// Usage: `node --import tsx test/cluster/scenarios/faults.ts [CASE…]`

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { apply, kubectl, readJob, until, untilCondition, watchJobs } from '../kubectl.ts';
import { smallJob } from '../small-job.ts';
import { brokenRules } from '../status-rules.ts';
import { cases } from './faults/cases.ts';
import { limitsIn, requireNothingLeft } from './faults/disruptions.ts';

const trainingSeconds = 600;
const endSeconds = 1800;

/** Runs a case and returns its weights digest. */
async function run(name: string, disturb: (job: FineTuneJob) => Promise<void>): Promise<string> {
  // Each case is isolated, so that it cannot reuse stages trained by another.
  const namespace = `proof-${name}`;
  await kubectl('delete', 'namespace', namespace, '--ignore-not-found');
  await kubectl('create', 'namespace', namespace);
  await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  const changes = watchJobs(namespace);
  const started = performance.now();
  try {
    await apply(await smallJob('digits', {}, { limits: limitsIn(name) }), namespace);
    const job = await until('training', trainingSeconds, async () => {
      const found = await readJob(namespace, 'digits');
      return found.status?.state === 'Training' && found.status.trainers.ready === 2 ? found : undefined;
    });
    await disturb(job);
    const { status } = await untilCondition(job, 'Complete', endSeconds);
    await requireNothingLeft(job);
    const problems = brokenRules(changes.seen);
    if (problems.length > 0) throw new Error([...new Set(problems)].join('; '));
    const seconds = ((performance.now() - started) / 1000).toFixed(0);
    const digest = status?.result?.weightsDigest ?? '';
    process.stdout.write(`${name}: ${digest.slice(0, 15)}… after ${seconds} s, ${changes.seen.length} statuses\n`);
    return digest;
  } finally {
    changes.stop();
    await kubectl('delete', 'namespace', namespace, '--wait=false');
  }
}

const wanted = process.argv.slice(2);
const expected = process.env.EXPECTED_DIGEST ?? (await run('undisturbed', () => Promise.resolve()));
let failures = 0;
for (const [name, disturb] of Object.entries(cases)) {
  if (wanted.length > 0 && !wanted.includes(name)) continue;
  const digest = await run(name, disturb).catch((error: Error) => error.message);
  if (digest === expected) continue;
  failures += 1;
  process.stdout.write(`FAILED ${name}: found ${digest}; expected ${expected}\n`);
}
process.exitCode = failures === 0 ? 0 : 1;
