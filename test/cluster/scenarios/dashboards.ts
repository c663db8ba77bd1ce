// Validates the dashboards on the test/cluster/node cluster, with a real Prometheus and the repository's config. Every
// query runs during video feature extraction, training, a sweep and after completion, and panels are compared with
// kubectl and report.json. Needs an installed operator and a `prometheus` with pod discovery on PATH (conda-forge's has
// it, Debian's does not). Takes 15 minutes. `OUT --again` needs no cluster: it checks changed dashboards against an
// earlier run's data in OUT.
// Usage: `node --import tsx test/cluster/scenarios/dashboards.ts [OUT]`

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import type { Report } from '@thaw/results/report.ts';
import { parse } from 'yaml';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { runPrometheus } from '../../support/prometheus.ts';
import { apply, clusterEnvironment, kubectl, readJob, until, untilCondition } from '../kubectl.ts';
import { failingJob, sweep, waitingJob, writeData } from './dashboards/jobs.ts';
import { faultsAt, type Moment } from './dashboards/panel-checks.ts';

const namespace = 'proof-dashboards';
const out = path.resolve(process.argv[2] ?? 'out/dashboards');
const isAgain = process.argv[3] === '--again';
const folder = path.join(out, 'jobs');
const momentsFile = path.join(out, 'moments.json');
const from = Date.now() / 1000;
/** Prometheus scrapes every pod within this time. */
const scrapedMilliseconds = 12_000;
const moments: Moment[] = isAgain ? JSON.parse(await readFile(momentsFile, 'utf8')) : [];

if (!isAgain) await rm(path.join(out, 'prometheus'), { recursive: true, force: true });
const prometheus = await runPrometheus(path.join(out, 'prometheus'), isAgain ? {} : await prometheusSettings());

/** The repository's prometheus.yml, minimally changed to work from outside the cluster. */
async function prometheusSettings(): Promise<object> {
  const file = path.join(repositoryRoot, 'deploy', 'k8s', 'components', 'monitoring', 'prometheus.yml');
  const settings = parse(await readFile(file, 'utf8'));
  const outside = { kubeconfig_file: clusterEnvironment.KUBECONFIG, namespaces: { names: [namespace, 'thaw-system'] } };
  Object.assign(settings.scrape_configs[0].kubernetes_sd_configs[0], outside);
  return { ...settings, rule_files: [path.join(repositoryRoot, 'grafana', 'alerts.yaml')] };
}

async function thaw(...args: readonly string[]): Promise<string> {
  const options = { cwd: folder, env: clusterEnvironment };
  return (await promisify(execFile)(path.join(repositoryRoot, 'thaw'), [...args, '-n', namespace], options)).stdout;
}

async function note(name: Moment['name'], job: string, shows: Moment['shows'], to = Date.now() / 1000): Promise<void> {
  const variables = { namespace, namespaces: namespace, job, sweep_namespace: namespace, sweep: 'rates' };
  moments.push({ name, from, to, variables, shows });
  await writeFile(momentsFile, JSON.stringify(moments, null, 2));
  console.log(`${(to - from).toFixed(0).padStart(4)} s  ${name}`);
}

const untilFound = (query: string) => until(query, 400, async () => (await prometheus.ask(query))[0]);

/** Polls a value every second around one scrape. Prometheus' value at `to` is within the range `seen`. */
async function aroundScrape<T>(read: () => Promise<T>): Promise<{ readonly seen: T[]; readonly to: number }> {
  const seen: T[] = [];
  const to = Date.now() + scrapedMilliseconds;
  // The operator writes a status a few seconds after the coordinator reports it.
  while (Date.now() < to + 5000) {
    seen.push(await read());
    await delay(1000);
  }
  return { seen, to: to / 1000 };
}

/** `slack` is the rounding tolerance. */
function spanOf<T>(seen: readonly T[], figure: (one: T) => number, slack = 0) {
  return { least: Math.min(...seen.map(figure)) - slack, most: Math.max(...seen.map(figure)) + slack };
}

const near = (value: number) => spanOf([value], Number, value * 1e-3);
const readClips = () => readJob(namespace, 'clips');
const readSweep = async () =>
  JSON.parse(await kubectl('get', 'fts', 'rates', '-n', namespace, '-o', 'json')) as FineTuneSweep;

/** Expected values in every phase. */
const others = {
  'fleet/Waiting': 1,
  'fleet/Failed': 1,
  'fleet/Failed jobs': { finetunejob: ['wrong'] },
  'fleet/Waiting jobs': { reason: ['NotUploaded'] },
};

async function firstPass(): Promise<void> {
  await untilFound('count(rate(thaw_trainer_samples_prepared_total[40s]) > 0) == 2');
  const { seen, to } = await aroundScrape(readClips);
  const share = ({ status }: FineTuneJob) => Number(/^features (\d+)%$/.exec(status?.progress?.now ?? '')?.[1]) / 100;
  const said = await thaw('status', 'clips', '--kube');
  assert.ok(!seen.map(share).some(Number.isNaN), 'feature extraction must last for a whole scrape');
  console.log(said);
  const shows = {
    ...others,
    'job/State': 'Extracting',
    'job/Feature extraction': spanOf(seen, share, 0.01),
    'job/Trainers ready': 2,
    'fleet/Training': 1,
    'fleet/Active trainers': 2,
  };
  await note('first pass', 'clips', shows, to);
}

async function training(): Promise<void> {
  await untilFound('min_over_time(thaw_coordinator_epoch[30s]) > 0');
  const { seen, to } = await aroundScrape(readClips);
  const figures = seen.map(({ status }) => status?.progress);
  const shows = {
    ...others,
    'job/Feature extraction': 1,
    'job/Progress': spanOf(figures, (one) => Number(one?.percent) / 100, 0.01),
    'job/Loss/validation': spanOf(figures, (one) => Number(one?.metrics?.validationLoss), 1e-3),
    'job/Trainers ready': 2,
    'fleet/Active trainers': 2,
  };
  await note('training', 'clips', shows, to);
  await kubectl('scale', 'ftj/clips', '-n', namespace, '--replicas=1');
  await until('one trainer', 120, async () => (await readClips()).status?.trainers.replicas === 1 || undefined);
  await delay(scrapedMilliseconds);
  await note('fewer trainers', 'clips', { 'job/Trainers ready': 1, 'job/Trainer exits': { how: ['left'] } });
}

async function untilPodsAreGone(): Promise<void> {
  await until('pod deletion', 180, async () => {
    const names = await kubectl('get', 'pods', '-n', namespace, '-o', 'name');
    return /^pod\/(clips|rates)-(?!serve)/m.test(names) ? undefined : true;
  });
  await delay(2 * scrapedMilliseconds);
}

async function end(): Promise<void> {
  await untilCondition(await readClips(), 'Complete', 900);
  await untilPodsAreGone();
  await thaw('results', 'clips', '--out', 'result');
  const report = JSON.parse(await readFile(path.join(folder, 'result', 'report.json'), 'utf8')) as Report;
  const last = report.stages.at(-1)?.history.at(-1);
  await note('end', 'clips', {
    ...others,
    'job/State': 'Succeeded',
    'job/Progress': 1,
    'job/Estimated time left': 0,
    'job/Trainers ready': 0,
    'job/Unsaved training time': 0,
    'job/Test metric': near(Number(new Map(Object.entries(report.test)).get('accuracy'))),
    'job/Loss/train': near(Number(last?.loss)),
    'job/Loss/validation': near(Number(last?.validation?.loss)),
    'job/Loss/test': near(report.test.loss),
    'fleet/Training': 0,
    'fleet/Complete': 1,
    'fleet/Active trainers': 0,
  });
}

async function trials(): Promise<void> {
  await apply(sweep, namespace);
  await untilFound('thaw_coordinator_metric{set="validation", metric="loss", finetunejob=~"rates-.*"}');
  const { seen, to } = await aroundScrape(readSweep);
  const running = ({ status }: FineTuneSweep) => status?.trials.filter(({ state }) => state === 'running').length ?? 0;
  await note('sweep', '', { 'sweep/Running trials': spanOf(seen, running), 'sweep/Failed': 0 }, to);
  await until('the end of the sweep', 900, async () => (await readSweep()).status?.completionTime);
  await untilPodsAreGone();
  const records = (await readSweep()).status?.trials ?? [];
  const jobs = await Promise.all(records.map(({ number }) => readJob(namespace, `rates-${number}`)));
  const winner = jobs.find(({ status }) => status?.state === 'Complete');
  const lastLoss = Number(winner?.status?.progress?.metrics?.validationLoss);
  await note('end of the sweep', '', {
    ...others,
    'fleet/Complete': 2,
    'sweep/Running trials': 0,
    'sweep/Paused': 0,
    'sweep/Stopped early': 2,
    'sweep/Failed': 0,
    'sweep/Trials by latest validation metric': { finetunejob: jobs.map(({ metadata }) => metadata.name) },
    [`sweep/Validation loss/${winner?.metadata.name}`]: spanOf([lastLoss], Number, 1e-4),
  });
  const stopped = { 'job/State': 'Cancelled', 'job/Trainers ready': 0, 'job/Estimated time left': 0 };
  await note('stopped trial', 'rates-1', { ...stopped, 'job/Unsaved training time': 0 });
}

/** The first trial learns so slowly that each epoch is its best so far: it was compared by its last one. */
async function stoppedTrial(): Promise<void> {
  const { state, progress } = (await readJob(namespace, 'rates-1')).status ?? {};
  const compared = (await readSweep()).status?.trials[0]?.standings.at(-1)?.loss.toFixed(4);
  assert.deepEqual(
    [state, progress?.metrics?.validationLoss, progress?.estimatedRemaining],
    ['Cancelled', compared, undefined],
  );
  console.log('a stopped trial shows its last epoch and no remaining time');
}

async function served(): Promise<void> {
  const objects = await thaw('serve', 'clips', '--kube');
  await kubectl('create', 'secret', 'generic', 'clips-serve', '-n', namespace, '--from-literal=token=letmein');
  await apply(objects, namespace);
  // The node has few CPUs.
  await kubectl('set', 'resources', 'deploy/clips-serve', '-n', namespace, '--requests=cpu=50m,memory=256Mi');
  await kubectl('rollout', 'status', 'deploy/clips-serve', '-n', namespace, '--timeout=300s');
  const address = await kubectl('get', 'svc/clips-serve', '-n', namespace, '-o', 'jsonpath={.spec.clusterIP}');
  const body = await readFile(path.join(folder, 'videos', '0.mp4'));
  const predict = (headers = {}) => fetch(`http://${address}/predict`, { method: 'POST', headers, body });
  assert.equal((await until('a refusal', 60, predict)).status, 401);
  const answer = await predict({ authorization: 'Bearer letmein' });
  assert.equal(answer.status, 200, await answer.text());
  await untilFound('thaw_serve_samples_total == 1');
  console.log('Prometheus counted one prediction by the served model');
}

async function alerts(): Promise<void> {
  const jobsOf = async (labels: string) =>
    (await prometheus.ask(`max_over_time(ALERTS{${labels}}[1h])`))
      .filter(({ metric }) => (metric.finetunejob_namespace ?? namespace) === namespace)
      .map(({ metric }) => `${metric.alertname} ${metric.finetunejob}`);
  assert.deepEqual(await jobsOf('alertstate="firing"'), ['ThawJobFailed wrong']);
  assert.ok((await jobsOf('alertstate="pending"')).includes('ThawJobWaits early'));
  console.log('only the failed job has a firing alert, and the waiting job has a pending one');
}

async function watch(): Promise<void> {
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  await writeData(folder);
  await kubectl('delete', 'namespace', namespace, '--ignore-not-found');
  await kubectl('create', 'namespace', namespace);
  try {
    await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
    for (const file of ['job.yaml', 'clips.yaml']) await thaw('upload', file);
    for (const job of [failingJob, waitingJob]) await apply(job, namespace);
    await apply(await readFile(path.join(folder, 'clips.yaml'), 'utf8'), namespace);
    for (const scene of [firstPass, training, end, served, trials, stoppedTrial, alerts]) {
      // A failed scenario does not stop the later ones.
      await scene().catch((error: Error) => {
        console.log(`FAILED ${scene.name}: ${error.message}`);
        process.exitCode = 1;
      });
    }
  } finally {
    await kubectl('delete', 'namespace', namespace, '--wait=false');
  }
}

try {
  if (!isAgain) await watch();
  for (const moment of moments) {
    const { queries, faults } = await faultsAt(prometheus.server, moment);
    const figures = Object.keys(moment.shows).length;
    console.log(`${moment.name}: ${queries} queries, ${figures} values checked, ${faults.length} failures`);
    for (const fault of faults) console.log(`  FAILED ${fault}`);
    if (faults.length > 0) process.exitCode = 1;
  }
} finally {
  await prometheus.stop();
}
