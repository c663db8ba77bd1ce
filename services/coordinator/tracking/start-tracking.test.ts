import assert from 'node:assert/strict';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { systemClock } from '@thaw/common/system/clock.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { parse } from 'yaml';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { serveHttp } from '../../../test/support/loopback-server.ts';
import { showRun } from '../live/testing/shown-run.ts';
import { aPreparedJob } from '../testing/a-prepared-job.ts';
import { aStage } from '../testing/builders.ts';
import { openStore, startTracking } from './start-tracking.ts';

for (const trackingUri of ['databricks', 'databricks://team', 'sqlite:///runs.db'])
  test(`the unsupported MLflow tracking URI ${trackingUri} is rejected`, () =>
    assert.rejects(openStore({ trackingUri, credentialsFile: '' }, systemClock), {
      code: 'SettingInvalid',
      message: new RegExp(`^MLFLOW_TRACKING_URI: found ${trackingUri};`),
    }));

/** Tracks a whole run in a new folder, with the MLflow URI that `uriIn` returns for it. */
async function tracked(
  context: TestContext,
  uriIn: (folder: string) => string,
  named: object = { experimentName: 'pets' },
) {
  const out = await temporaryFolder(context);
  const { job, play, write } = showRun(resultFiles(out).events);
  play.gather(2).runToEnd().dispatch({ kind: 'exported', weightsDigest: 'sha256:w' });
  await write();
  await mkdir(path.dirname(resultFiles(out).mlflow));
  const warnings: string[] = [];
  await startTracking({
    job,
    prepared: aPreparedJob({ stages: [aStage()] }),
    out,
    uid: '01TEST',
    clock: systemClock,
    mlflow: { trackingUri: uriIn(out), credentialsFile: '', ...named },
    log: createLogger({ name: 'test', level: 'silent' }),
    warn: (message) => warnings.push(message),
  }).close();
  assert.equal((await readdir(resultFiles(out).tensorboard)).length > 0, true, 'TensorBoard is told in any case');
  return { out, warnings };
}

test('a run is logged to a local MLflow folder with the configured experiment and run name', async (context) => {
  for (const uriOf of [(runs: string) => runs, (runs: string) => pathToFileURL(runs).href]) {
    const { out, warnings } = await tracked(context, (folder) => uriOf(path.join(folder, 'my runs')));
    const runs = path.join(out, 'my runs');
    const names = (await readdir(runs, { recursive: true })).filter((name) => name.endsWith('meta.yaml'));
    const metas = await Promise.all(names.map(async (name) => parse(await readFile(path.join(runs, name), 'utf8'))));
    const { experiment_id: id } = metas.find(({ name }) => name === 'pets');
    const { experiment_id: ofRun, user_id: user } = metas.find(({ run_name: name }) => name === 'digits');
    assert.deepEqual([ofRun, user, warnings], [id, userInfo().username, []]);
  }
});

test('an invalid tracking URI causes a warning that hides its password', async (context) => {
  const { warnings } = await tracked(context, () => 'postgresql://ann:secret@localhost/runs');
  assert.match(warnings.join(), /MLflow.*MLFLOW_TRACKING_URI/);
  assert.doesNotMatch(warnings.join(), /secret/);
});

test('opening an HTTP tracking URI does not contact the MLflow server', async (context) => {
  const requests: unknown[] = [];
  const address = await serveHttp(context, ({ url }, response) => {
    requests.push(url);
    response.end();
  });
  const open = (scheme: string) =>
    openStore({ trackingUri: `${scheme}://${address}`, credentialsFile: '' }, systemClock);
  await open('https');
  const store = await open('http');
  await store.updateRun('run', 'RUNNING', null);
  assert.deepEqual(requests, ['/api/2.0/mlflow/runs/update']);
});

test("a warning says that the run's outcome was not recorded if the MLflow folder is unwritable", async (context) => {
  const { out, warnings } = await tracked(context, (folder) => resultFiles(folder).events);
  const missed = new RegExp(`outcome .* ${resultFiles(out).events};`);
  assertMatches([warnings.length, warnings.at(-1)], [2, missed]);
});

test('a run is logged to the MLflow experiment with the configured ID', async (context) => {
  const { out } = await tracked(context, (folder) => path.join(folder, 'runs'), { experimentId: '7' });
  const [run = ''] = await readdir(path.join(out, 'runs', '7'));
  const read = (name: string) => readFile(path.join(out, 'runs', '7', run, name), 'utf8');
  assert.deepEqual(await Promise.all(['tags/thaw.uid', 'tags/thaw.out', 'params/train.seed'].map(read)), [
    '01TEST',
    out,
    '7',
  ]);
  const { warnings } = await tracked(context, (folder) => folder, { runId: 'theirs' });
  assert.match(warnings.join(), /no run theirs/);
});
