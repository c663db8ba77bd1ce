import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { parse } from 'yaml';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { mlflowFolder } from './mlflow-folder.ts';

const folder = await temporaryFolder({ after });

test("the MLflow folder store writes metrics, params and meta.yaml in MLflow's file format", async () => {
  const store = mlflowFolder(path.join(folder, 'mlruns'), () => 5);
  const experimentId = await store.experimentOf('pets');
  assert.equal(await store.experimentOf('pets'), experimentId);
  const id = await store.createRun({ experimentId, name: 'a', user: 'ann', startTime: 1 });
  const metric = { key: 'loss', timestamp: 7 };
  await store.logBatch(id, { metrics: [{ ...metric, value: 0.5, step: 0 }], params: [{ key: 'seed', value: '7' }] });
  await store.logBatch(id, { metrics: [{ ...metric, value: 0.25, step: 1 }] });
  await store.updateRun(id, 'FINISHED', 9);
  await store.logArtifacts(id, [{ name: 'model-card.md', text: '# a' }]);
  const read = (name: string): Promise<string> => readFile(path.join(folder, 'mlruns', experimentId, id, name), 'utf8');
  assert.equal(await read('metrics/loss'), '7 0.5 0\n7 0.25 1\n');
  assert.equal(await read('params/seed'), '7');
  assert.equal(await read('artifacts/model-card.md'), '# a');
  const meta = await read('meta.yaml');
  for (const line of ['status: 3', 'end_time: 9', 'start_time: 1', `experiment_id: "${experimentId}"`])
    assert.ok(meta.split('\n').includes(line), `${line} is not in\n${meta}`);
});

test("the MLflow folder store follows MLflow's conventions for the default experiment and status codes", async () => {
  const root = path.join(folder, 'default');
  const store = mlflowFolder(root, () => 5);
  assert.deepEqual([await store.experimentOf('Default'), await readdir(root)], ['0', ['0']]);
  const id = await store.createRun({ experimentId: '0', name: 'digits', user: 'ann', startTime: 1 });
  assert.equal(await readFile(path.join(root, '0', id, 'tags', 'mlflow.runName'), 'utf8'), 'digits');
  for (const [status, number] of [
    ['RUNNING', 1],
    ['FAILED', 4],
    ['KILLED', 5],
  ] as const) {
    await store.updateRun(id, status, null);
    assert.match(await readFile(path.join(root, '0', id, 'meta.yaml'), 'utf8'), new RegExp(`^status: ${number}$`, 'm'));
  }
  await assert.rejects(store.logBatch('other', {}), { message: new RegExp(`^${root} .*no run other$`) });
});

test("the MLflow folder store writes all required experiment and run fields, and the run's tags", async () => {
  const root = path.join(folder, 'fields');
  const store = mlflowFolder(root, () => 5);
  const experimentId = await store.experimentOf('pets');
  assert.match(experimentId, /^\d{18}$/);
  assert.deepEqual((await readdir(root)).sort(), ['0', experimentId]);
  const id = await store.createRun({ experimentId, name: 'digits', user: 'ann', startTime: 2 });
  await store.logBatch(id, { tags: [{ key: 'thaw.ended', value: 'succeeded' }] });
  const [experiment, run] = [path.join(root, experimentId), path.join(root, experimentId, id)];
  const metaOf = async (location: string) => parse(await readFile(path.join(location, 'meta.yaml'), 'utf8'));
  const common = { experiment_id: experimentId, lifecycle_stage: 'active' };
  assert.deepEqual(await metaOf(experiment), {
    ...common,
    name: 'pets',
    artifact_location: experiment,
    creation_time: 5,
    last_update_time: 5,
  });
  assert.deepEqual(await metaOf(run), {
    ...common,
    run_id: id,
    run_uuid: id,
    run_name: 'digits',
    user_id: 'ann',
    artifact_uri: path.join(run, 'artifacts'),
    status: 1,
    start_time: 2,
    end_time: null,
    tags: [],
    entry_point_name: '',
    source_type: 4,
    source_name: '',
    source_version: '',
  });
  assert.deepEqual((await readdir(run)).sort(), ['artifacts', 'meta.yaml', 'metrics', 'params', 'tags']);
  assert.equal(await readFile(path.join(run, 'tags', 'thaw.ended'), 'utf8'), 'succeeded');
});
