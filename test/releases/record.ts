// Records what a release stores, with that release's own build. See README.md.
// Usage: `node --import tsx test/releases/record.ts COMMIT [KIND...]`

import assert from 'node:assert/strict';
import { existsSync, statSync } from 'node:fs';
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { homedir, hostname } from 'node:os';
import path from 'node:path';
import { stringify } from 'yaml';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { reportIn } from '../support/determinism.ts';
import { slowSteps } from '../support/pacing.ts';
import { checkOutRelease } from '../support/release-checkout.ts';
import { eventsOf } from '../support/thaw-process.ts';
import { archiveFile, tarOf, writeArchive } from './archive.ts';
import { provideInputs } from './inputs.ts';
import {
  embeddingFile,
  embeddingKinds,
  journalCommand,
  nearestCommand,
  type RecordedRun,
  type RunKind,
  recurringKinds,
  runKinds,
  startImageBucket,
  sweepSpec,
} from './kinds.ts';
import { openProject, project, type ReleaseCli } from './release-cli.ts';

interface Recording {
  /** What the release's files must give. */
  readonly recorded: unknown;
  /** The files and folders to archive, relative to the project. */
  readonly paths: readonly string[];
}

type Recorder = (thaw: ReleaseCli) => Promise<Recording>;

const at = (...parts: string[]): string => path.join(project, ...parts);

/** No command reads these files. The token is a secret, and a resumed run makes a new one. */
const unread = ['logs', 'tensorboard', '*.html', 'README.md', 'token'];

const recorders: Readonly<Record<string, Recorder>> = {
  ...recordersOf(runKinds, recordRun),
  ...recordersOf(recurringKinds, recordRecurring),
  ...recordersOf(embeddingKinds, recordEmbeddings),
  sweep: recordSweep,
  journal: recordJournal,
};

const [commit, ...named] = process.argv.slice(2);
const kinds = named.length > 0 ? named : ['image', 'text', 'video-shards'];
assert.ok(
  commit !== undefined && kinds.every((kind) => kind in recorders),
  `expected COMMIT [KIND...], with kinds among ${Object.keys(recorders).join(', ')}`,
);
const checkout = await checkOutRelease(commit);
for (const kind of kinds) {
  const thaw = await openProject(checkout);
  await provideInputs(project);
  const { recorded, paths } = await (recorders[kind] as Recorder)(thaw);
  await writeFile(at('recorded.json'), JSON.stringify(recorded, null, 2));
  const tar = tarOf(project, ['recorded.json', ...paths], unread);
  for (const local of [checkout, repositoryRoot, `${homedir()}/`, `"${hostname()}"`])
    assert.ok(!tar.includes(local), `the ${kind} fixture contains ${local}`);
  const name = `${commit}-${kind}`;
  writeArchive(name, tar);
  // A run prefers the folder that it started in to the one that it is unpacked in.
  await rm(project, { recursive: true });
  process.stdout.write(`${name}: ${statSync(archiveFile(name)).size} bytes\n`);
}

function recordersOf<T>(table: Readonly<Record<string, T>>, record: (thaw: ReleaseCli, one: T) => Promise<Recording>) {
  return Object.fromEntries(
    Object.entries(table).map(([kind, one]) => [kind, (thaw: ReleaseCli) => record(thaw, one)]),
  );
}

function writeJob(spec: object, kind = 'FineTuneJob'): Promise<void> {
  return writeFile(
    at('job.yaml'),
    stringify({ apiVersion: 'thaw.dev/v1alpha1', kind, metadata: { name: 'job' }, spec }),
  );
}

async function eventsIn(out: string) {
  return eventsOf(await readFile(at(out, 'events.jsonl'), 'utf8').catch(() => ''));
}

/** Whether a run has validated an epoch of its last stage, and has trained a step of the next epoch. */
async function isInLastStage(out: string): Promise<boolean> {
  const events = await eventsIn(out);
  const stages = events.find(({ kind }) => kind === 'jobStarted')?.stages as readonly string[] | undefined;
  const epoch = events.find(({ kind, stage }) => kind === 'epochTrained' && stage === (stages?.length ?? 0) - 1);
  if (!epoch) return false;
  const logged = eventsOf(await readFile(at(out, 'logs', 'trainer-0.jsonl'), 'utf8'));
  return logged.some(({ msg, step }) => /step$/.test(String(msg)) && Number(step) > Number(epoch.step));
}

/** Runs the job with slow steps, and interrupts it in the last stage of the run in `watched`. */
async function stopInLastStage(thaw: ReleaseCli, out: string, watched = out): Promise<void> {
  const { env } = await slowSteps(project, { milliseconds: 500 });
  await thaw.interrupt(['run', 'job.yaml', '--out', out, '--trainers', '1'], () => isInLastStage(watched), env);
}

async function recordRun(thaw: ReleaseCli, { spec, inference }: RunKind): Promise<Recording> {
  await writeJob(spec);
  await stopInLastStage(thaw, 'out/stopped');
  const step = Number((await eventsIn('out/stopped')).findLast(({ kind }) => kind === 'snapshotStored')?.step);
  await cp(at('out/stopped'), at('out/trained'), { recursive: true });
  await thaw.run(['run', '--resume', 'out/trained']);
  const { dataDigest, samples, steps, stages, engineClass, test } = await reportIn(at('out/trained'));
  const last = stages.at(-1);
  assert.ok(last && steps - last.steps < step && step < steps, `step ${step} is not within the last stage`);
  assert.equal(last.rolledBack, undefined, 'the predictions must depend on the last stage');
  await removeRunState('out/trained');
  const [command, ...inputs] = inference;
  const predictions = eventsOf(await thaw.run([command, 'out/trained', ...inputs, '--json']));
  const recorded: RecordedRun = {
    step,
    steps,
    dataDigest,
    samples,
    engineClass,
    testLoss: test.loss,
    inference,
    predictions,
  };
  // A run that has no copy of its token sequences reads them from the cache.
  const needsCache = existsSync(at('cache/cut')) && !existsSync(at('out/stopped/.thaw/dataset'));
  return { recorded, paths: ['job.yaml', 'out', ...(needsCache ? ['cache/cut'] : [])] };
}

/** Nothing reads the broker's files or the checkpoints of a finished run. */
async function removeRunState(out: string): Promise<void> {
  for (const name of ['broker', 'blobs']) await rm(at(out, '.thaw', name), { recursive: true, force: true });
}

async function recordRecurring(thaw: ReleaseCli, spec: object): Promise<Recording> {
  await writeJob(spec);
  await thaw.run(['run', 'job.yaml']);
  await removeRunState('out/job');
  const { test } = await reportIn(at('out/job'));
  return { recorded: { loss: test.loss, count: test.count }, paths: ['job.yaml', 'out'] };
}

/** Stops in the second of three trials. */
async function recordSweep(thaw: ReleaseCli): Promise<Recording> {
  await writeJob(sweepSpec, 'FineTuneSweep');
  await stopInLastStage(thaw, 'out/stopped', 'out/stopped/trials/002');
  await cp(at('out/stopped'), at('finished'), { recursive: true });
  await thaw.run(['run', '--resume', 'finished']);
  const { winner } = JSON.parse(await readFile(at('finished/sweep.json'), 'utf8'));
  const { test } = await reportIn(at('finished/best'));
  return { recorded: { winner, testLoss: test.loss }, paths: ['job.yaml', 'out'] };
}

async function recordEmbeddings(thaw: ReleaseCli, set: readonly string[]): Promise<Recording> {
  await thaw.run(['embed', 'file:vjepa', 'videos/darker', '--out', embeddingFile, ...set]);
  const paths = (await readdir(project)).filter((name) => name.startsWith(`${path.parse(embeddingFile).name}.`));
  return { recorded: eventsOf(await thaw.run(nearestCommand)), paths };
}

async function recordJournal(thaw: ReleaseCli): Promise<Recording> {
  await writeJob((runKinds.image as RunKind).spec);
  await thaw.run(['run', 'job.yaml', '--out', 'out/trained']);
  await removeRunState('out/trained');
  const bucket = await startImageBucket(project);
  try {
    await thaw.run(journalCommand, bucket.env);
    const table = await readFile(at('predictions.csv'), 'utf8');
    await rm(at('predictions.csv'));
    const journal = 'predictions.csv.partial';
    const segments = async () => (await readdir(at(journal)).catch(() => [])).filter((one) => one.endsWith('.jsonl'));
    bucket.latencyMilliseconds = 1000;
    await thaw.interrupt(journalCommand, async () => (await segments()).length > 0, bucket.env);
    const texts = await Promise.all((await segments()).map((name) => readFile(at(journal, name), 'utf8')));
    const finished = eventsOf(texts.join('')).length;
    assert.ok(finished < bucket.objects.size, 'the command must have samples left');
    return { recorded: { finished, table }, paths: ['out', journal] };
  } finally {
    bucket.close();
  }
}
