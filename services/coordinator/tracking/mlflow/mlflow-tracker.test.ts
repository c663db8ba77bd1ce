import assert from 'node:assert/strict';
import path from 'node:path';
import { after, test } from 'node:test';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import type { RunUpdate, Tracker } from '../tracker.ts';
import { type Artifact, type MlflowBatch, MlflowRefusal, type MlflowStore, type NewRun } from './mlflow-store.ts';
import { type MlflowOptions, openMlflowTracker } from './mlflow-tracker.ts';

const folder = await temporaryFolder({ after });

/** A tracking server in memory, which fails as long as there is a reason for it. */
class Server implements MlflowStore {
  readonly runs = new Map<string, { batches: MlflowBatch[]; status: string }>();
  readonly begun: NewRun[] = [];
  readonly artifacts: Artifact[] = [];
  reason: Error | null = null;
  failures = 0;

  async experimentOf(): Promise<string> {
    return '1';
  }
  async createRun(run: NewRun): Promise<string> {
    this.#orFail();
    this.begun.push(run);
    const id = `run-${this.runs.size}`;
    this.runs.set(id, { batches: [], status: 'RUNNING' });
    return id;
  }
  async logBatch(id: string, batch: MlflowBatch): Promise<void> {
    this.#orFail();
    const { metrics = [], tags = [], params = [] } = batch;
    if (metrics.length + tags.length + params.length > 1000) throw new MlflowRefusal('HTTP status 400: too many');
    this.runs.get(id)?.batches.push(batch);
  }
  async updateRun(id: string, status: string): Promise<void> {
    this.#orFail();
    (this.runs.get(id) as { status: string }).status = status;
  }
  async logArtifacts(_id: string, artifacts: readonly Artifact[]): Promise<void> {
    this.artifacts.push(...artifacts);
  }
  #orFail(): void {
    if (!this.reason) return;
    this.failures += 1;
    throw this.reason;
  }
  metrics(id = 'run-0'): (readonly [string, number, number])[] {
    const all = this.runs.get(id)?.batches.flatMap(({ metrics = [] }) => metrics) ?? [];
    return all.map(({ key, step, value }) => [key, step, value] as const);
  }
}

const epochs = (...numbers: readonly number[]): RunUpdate => ({
  events: numbers.map((epoch) => ({
    event: { kind: 'epochTrained', sequence: epoch + 1 } as never,
    at: 1000 * epoch,
    points: [{ set: 'validation', epoch, metrics: { loss: epoch + 0.5 } }],
  })),
  losses: [],
});
const succeeded: RunUpdate = {
  events: [{ event: { kind: 'jobSucceeded', sequence: 9, weightsDigest: 'w' } as never, at: 9000, points: [] }],
  losses: [],
};

const card = { name: 'model-card.md', text: '# pets' };

function show(
  server: Server,
  name: string,
  changes: Partial<MlflowOptions> = {},
): Promise<Tracker> & { readonly warnings: string[] } {
  const warnings: string[] = [];
  const tracker = openMlflowTracker({
    open: async () => server,
    location: 'http://mlflow',
    runId: undefined,
    experiment: { name: 'pets' },
    job: { uid: name, name, digest: 'sha256:0' },
    user: 'ann',
    startedAt: 0,
    out: '/out',
    record: path.join(folder, `${name}.json`),
    parameters: { seed: 7 },
    artifacts: async () => [card],
    warn: (text) => void warnings.push(text),
    paceMilliseconds: 1,
    retryMilliseconds: 5,
    ...changes,
  });
  return Object.assign(tracker, { warnings });
}

async function until(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await new Promise((resolve) => setTimeout(resolve, 2));
}

test('an unreachable MLflow server causes one warning, and receives all metrics once it is back', async () => {
  const server = new Server();
  server.reason = new Error('fetch failed', { cause: new Error('connect ECONNREFUSED') });
  const opening = show(server, 'away');
  const tracker = await opening;
  for (const epoch of [0, 1, 2]) await tracker.add(epochs(epoch));
  await until(() => server.failures > 1);
  server.reason = null;
  await tracker.add(succeeded);
  await tracker.close();
  assert.deepEqual(server.metrics(), [
    ['val_loss', 0, 0.5],
    ['val_loss', 1, 1.5],
    ['val_loss', 2, 2.5],
  ]);
  assert.equal(server.runs.get('run-0')?.status, 'FINISHED');
  assert.equal(opening.warnings.length, 1);
  assert.match(opening.warnings[0] ?? '', /^MLflow at http:\/\/mlflow: fetch failed: connect ECONNREFUSED; .*retried$/);
});

test('a resumed run continues in the same MLflow run, and logs nothing twice', async () => {
  const server = new Server();
  const first = await show(server, 'resumed');
  await first.add(epochs(0, 1));
  await first.close();
  const second = await show(server, 'resumed');
  await second.add(epochs(0, 1, 2));
  await second.close();
  assert.deepEqual([...server.runs.keys()], ['run-0']);
  assert.deepEqual(
    server.metrics().map(([, step]) => step),
    [0, 1, 2],
  );
  const params = server.runs.get('run-0')?.batches.flatMap((batch) => batch.params ?? []);
  assert.deepEqual(params, [{ key: 'seed', value: '7' }]);
});

test('a batch that MLflow rejects is skipped, and later batches are still sent', async () => {
  const server = new Server();
  const opening = show(server, 'refused');
  const tracker = await opening;
  await tracker.add(epochs(0));
  await until(() => server.metrics().length > 0);
  server.reason = new MlflowRefusal('HTTP status 400: no');
  await tracker.add(epochs(1));
  await until(() => opening.warnings.length > 0);
  server.reason = null;
  await tracker.add(epochs(2));
  await tracker.close();
  assert.deepEqual(
    server.metrics().map(([, step]) => step),
    [0, 2],
  );
  assert.match(opening.warnings.join(), /^MLflow at http:\/\/mlflow: HTTP status 400: no; .*skipped$/);
});

test('an MLflow run is marked FINISHED even if the server rejects the last batch of metrics', async () => {
  const server = new Server();
  const opening = show(server, 'large');
  const tracker = await opening;
  const losses = Array.from({ length: 999 }, (_, step) => ({ at: step, step, loss: 1 }));
  await tracker.add({ ...succeeded, losses });
  await tracker.close();
  assert.deepEqual([server.metrics().length, server.runs.get('run-0')?.status], [999, 'FINISHED']);
  assert.deepEqual(opening.warnings, []);
  const other = new Server();
  other.logBatch = () => Promise.reject(new MlflowRefusal('HTTP status 400: no'));
  const refused = await show(other, 'refused-at-the-end');
  await refused.add(succeeded);
  await refused.close();
  assert.equal(other.runs.get('run-0')?.status, 'FINISHED');
});

test('a run ends with a warning if the MLflow server stays unreachable', async () => {
  const server = new Server();
  server.reason = new Error('away');
  const opening = show(server, 'late');
  const tracker = await opening;
  await tracker.add(succeeded);
  await tracker.close();
  assert.match(opening.warnings.at(-1) ?? '', /outcome/);
});

test('metrics that exceed one MLflow request are split, and all arrive in order', async () => {
  const server = new Server();
  const tracker = await show(server, 'many');
  const losses = Array.from({ length: 2400 }, (_, step) => ({ at: step, step, loss: 1 }));
  for (let from = 0; from < 2400; from += 600) void tracker.add({ events: [], losses: losses.slice(from, from + 600) });
  await tracker.close();
  assert.deepEqual(
    server.metrics().map(([, step]) => step),
    losses.map(({ step }) => step),
  );
});

async function showToEnd(...given: Parameters<typeof show>): Promise<void> {
  const tracker = await show(...given);
  await tracker.add(succeeded);
  await tracker.close();
}

test('a new MLflow run is created if the job or the tracking URI changes', async () => {
  const server = new Server();
  const job = { uid: 'other', name: 'films', digest: 'sha256:0' };
  await showToEnd(server, 'own', { startedAt: 7, experiment: { id: '5', name: 'pets' } });
  await showToEnd(server, 'own', { job, experiment: { id: '5' } });
  await showToEnd(server, 'own', { job, location: 'http://elsewhere', experiment: {} });
  assert.deepEqual(server.begun, [
    { experimentId: '1', name: 'own', user: 'ann', startTime: 7 },
    { experimentId: '5', name: 'films', user: 'ann', startTime: 0 },
    { experimentId: '0', name: 'films', user: 'ann', startTime: 0 },
  ]);
});

test('parameters are sent to MLflow in batches of 100, with sanitized names and truncated values', async () => {
  const server = new Server();
  const runId = await server.createRun({ experimentId: '0', name: 'mine', user: 'bob', startTime: 0 });
  const numbers = Object.fromEntries(Array.from({ length: 200 }, (_, i) => [`n${i}`, i]));
  const parameters = { ...numbers, 'a.b/c (d)': 'x'.repeat(500), long: 'x'.repeat(501) };
  await showToEnd(server, 'given', { runId, parameters });
  const [described, ...others] = server.runs.get(runId)?.batches ?? [];
  assert.deepEqual(
    described?.tags?.map(({ key, value }) => `${key}=${value}`),
    [
      ...['mlflow.source.name=thaw', 'mlflow.source.type=LOCAL', 'mlflow.user=ann'],
      ...['thaw.uid=given', 'thaw.job=sha256:0', 'thaw.out=/out'],
    ],
  );
  assert.deepEqual(
    others.map(({ params = [] }) => params.length),
    [100, 100, 2, 0],
  );
  assert.deepEqual(others[2]?.params, [
    { key: 'a.b/c _d_', value: 'x'.repeat(500) },
    { key: 'long', value: `${'x'.repeat(499)}…` },
  ]);
});

test('a resumed run logs new batch losses to MLflow without repeating earlier epoch metrics', async () => {
  const server = new Server();
  for (const step of [7, 8]) {
    const tracker = await show(server, 'stepped');
    await tracker.add(epochs(0));
    await tracker.add({ events: [], losses: [{ at: 0, step, loss: 1 }] });
    await tracker.close();
  }
  assert.deepEqual(
    server.metrics().map(([key, step]) => `${key} ${step}`),
    ['val_loss 0', 'batch_loss 7', 'batch_loss 8'],
  );
});

test('run tags that MLflow rejects cause a warning, and parameters and metrics are still sent', async () => {
  const server = new Server();
  const take = server.logBatch.bind(server);
  server.logBatch = (id, batch) =>
    batch.tags?.[0]?.key === 'mlflow.source.name' ? Promise.reject(new MlflowRefusal('no tags')) : take(id, batch);
  const opening = show(server, 'untagged');
  const tracker = await opening;
  await tracker.add(epochs(0));
  await tracker.close();
  assert.deepEqual(
    [server.runs.get('run-0')?.batches[0], server.metrics().length],
    [{ params: [{ key: 'seed', value: '7' }] }, 1],
  );
  assert.match(opening.warnings.join(), /: no tags; .*skipped$/);
});

test('a run gets its artifacts once, when it succeeds', async () => {
  const server = new Server();
  const tracker = await show(server, 'artifacts');
  await tracker.add(epochs(0));
  await until(() => server.metrics().length > 0);
  assert.deepEqual(server.artifacts, []);
  await tracker.add(succeeded);
  await tracker.close();
  assert.deepEqual(server.artifacts, [card]);
});

test('a failed upload of the artifacts causes one warning, and the run still finishes in MLflow', async () => {
  const server = new Server();
  server.logArtifacts = () => Promise.reject(new Error('HTTP status 500: no bucket'));
  const opening = show(server, 'no-bucket');
  const tracker = await opening;
  await tracker.add(succeeded);
  await tracker.close();
  assert.deepEqual([server.runs.get('run-0')?.status, opening.warnings.length], ['FINISHED', 1]);
  assert.match(opening.warnings[0] ?? '', /model card.*no bucket$/);
});
