// Operator load test with a hundred jobs, three running and the rest suspended. Measures reaction time, idle API server
// requests and memory, and fails beyond the limits below.
// Usage: `node --import tsx test/cluster/scenarios/many-jobs.ts`

import { setTimeout as delay } from 'node:timers/promises';
import { apply, kubectl, readJob, until } from '../kubectl.ts';
import { smallJob } from '../small-job.ts';

const namespace = 'proof-hundred';
const jobs = 100;
const runningJobs = 3;
const changes = 21;
const restSeconds = 120;
const limits = { medianSeconds: 2, requestsPerMinute: 60, megabytes: 200 };

await kubectl('delete', 'namespace', namespace, '--ignore-not-found');
await kubectl('create', 'namespace', namespace);
const names = Array.from({ length: jobs }, (_, i) => `job-${i}`);
const trainers = { replicas: 1, min: 1, max: 8 };
const items = await Promise.all(
  names.map((name, i) => smallJob(name, { trainers, ...(i >= runningJobs && { suspend: true }) })),
);
await apply({ apiVersion: 'v1', kind: 'List', items }, namespace);
await until('all jobs have a status', 300, async () => {
  const states = await kubectl('get', 'ftj', '-n', namespace, '-o', 'jsonpath={.items[*].status.state}');
  const words = states.split(' ');
  const isTraining = words.filter((state) => state === 'Training').length === runningJobs;
  return words.length === jobs && isTraining ? true : undefined;
});

const waits: number[] = [];
for (const name of names.slice(-changes)) {
  const started = performance.now();
  const patch = JSON.stringify({ spec: { ttlSecondsAfterFinished: 1000 } });
  await kubectl('patch', 'ftj', name, '-n', namespace, '--type=merge', '-p', patch);
  const sent = performance.now();
  await until('the change is observed', 60, async () => {
    const { metadata, status } = await readJob(namespace, name);
    return status?.observedGeneration === metadata.generation ? true : undefined;
  });
  waits.push((performance.now() - sent) / 1000);
  process.stderr.write(`${name}: ${((performance.now() - started) / 1000).toFixed(2)} s including kubectl\n`);
}
waits.sort((a, b) => a - b);

const before = await figures();
await delay(restSeconds * 1000);
const after = await figures();
const median = waits[Math.floor(changes / 2)] ?? Number.NaN;
const minute = ((after.requests - before.requests) / restSeconds) * 60;
const megabytes = after.bytes / 1e6;
process.stdout.write(
  `reconcile latency: median ${median.toFixed(2)} s, max ${waits.at(-1)?.toFixed(2)} s\n` +
    `${minute.toFixed(0)} requests per minute when idle, ${megabytes.toFixed(0)} MB\n`,
);
const isWithin = median <= limits.medianSeconds && minute <= limits.requestsPerMinute && megabytes < limits.megabytes;
process.exitCode = isWithin ? 0 : 1;
await kubectl('delete', 'namespace', namespace, '--wait=false');

async function figures(): Promise<{ readonly requests: number; readonly bytes: number }> {
  const pod = await kubectl('get', 'pods', '-n', 'thaw-system', '-o', 'jsonpath={.items[0].status.podIP}');
  const text = await (await fetch(`http://${pod}:9464/metrics`)).text();
  const value = (name: string): number => Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1]);
  return { requests: value('thaw_operator_requests_total'), bytes: value('process_resident_memory_bytes') };
}
