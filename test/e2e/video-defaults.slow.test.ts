// The head search and the LoRA stage through the CLI: determinism, caching, rollback and the exported model.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, it } from 'node:test';
import { readGraph } from '@thaw/results/read-graph.ts';
import type { Report } from '@thaw/results/report.ts';
import { reportIn } from '../support/determinism.ts';
import { exportedPredictions, predictionDistance } from '../support/exported-predictions.ts';
import { flashInput, writeFlashClips, writeShallowModel } from '../support/fixtures/flash-clips.ts';
import { ffmpeg } from '../support/fixtures/small-video.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { onnxPython } from '../support/onnx-python.ts';
import { ownCache, packsBelow } from '../support/own-cache.ts';
import { holdAfterStep } from '../support/pacing.ts';
import { eventsOf, killAll, startThaw, thawOutput, until } from '../support/thaw-process.ts';
import { trainedTwice } from '../support/trained-twice.ts';

const cwd = await temporaryFolder({ after });
const reportOf = (out: string) => reportIn(path.join(cwd, out));
let [alone, killed]: readonly Report[] = [];

before(async () => {
  await writeFlashClips(cwd);
  await writeShallowModel(path.join(cwd, 'model'));
  const job = {
    task: 'videoClassification',
    model: { source: 'file:model', input: flashInput },
    data: { source: 'file:flashes.csv', split: { official: true }, shards: 4 },
    train: { schedule: { preset: 'lp-lora', epochs: 3 } },
    // The head alone is always right, so only the loss can show a gain.
    output: { metric: 'loss', formats: ['safetensors', 'onnx'] },
  };
  await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));
  [alone, killed] = await trainedTwice(cwd, 'job.yaml', 'out');
});

it('one and three trainers choose the same head, and the export drops the later blocks', async () => {
  assert.deepEqual([alone?.head?.cut, alone?.head?.pooling, alone?.test.accuracy], ['block_0_add2', 'ordered', 1]);
  assert.deepEqual(killed?.head, alone?.head);
  assert.deepEqual(
    alone?.stages.map(({ name, rolledBack }) => [name, rolledBack]),
    [
      ['head', undefined],
      ['lora', undefined],
    ],
  );
  const { layers } = await readGraph(path.join(cwd, 'out/model/graph.json'));
  assert.deepEqual(
    layers.filter(({ path }) => /block_1_|adapter/.test(path)),
    [],
  );
});

it('a run that is killed in the head stage resumes to the same weights with an empty cache', async () => {
  const { env, release } = await holdAfterStep(cwd, 7);
  const thaw = await startThaw(['run', 'job.yaml', '--trainers', '1', '--out', 'resumed', '--json'], { cwd, env });
  await until(thaw, () => eventsOf(thaw.stdout()).some(({ kind }) => kind === 'snapshotStored'));
  await killAll(thaw);
  await release();
  await thawOutput(['run', '--resume', 'resumed'], { cwd });
  const { head, weightsDigest } = await reportOf('resumed');
  assert.deepEqual([head, weightsDigest], [alone?.head, alone?.weightsDigest]);
});

it('a LoRA stage without a gain caches only copies, and leaves the model of the head stage', async () => {
  const cache = await ownCache(path.join(cwd, 'cache'));
  const run = async (out: string, ...fields: string[]) => {
    await thawOutput(['run', 'job.yaml', '--trainers', '1', '--out', out, ...fields.flatMap((one) => ['--set', one])], {
      cwd,
      env: { THAW_CACHE: cache },
    });
    return reportOf(out);
  };
  const cachedRows = async () =>
    (await packsBelow(path.join(cache, 'features'))).flatMap(({ index }) => index.samples).length;
  const staged = await run('staged', 'output.metric=accuracy');
  assert.deepEqual(
    [staged.stages[1]?.epochs, staged.stages[1]?.rolledBack, staged.featureCache?.computed],
    [3, { toEpoch: staged.stages[0]?.best.epoch }, 48],
  );
  // The search has stored its 40 clips at both depths, and the same clips have copies. All but the test clips have fingerprints.
  // All clips have pooled features, and both depths have scores.
  assert.equal(await cachedRows(), 48 + 40 + 40 + 40 + 48 + 2);
  const shorter = await run('shorter', 'output.metric=accuracy', 'epochs=2');
  assert.deepEqual(
    [shorter.stepsReused, shorter.stages[1]?.epochs, shorter.head, shorter.weightsDigest],
    [staged.stages[0]?.steps, 2, staged.head, staged.weightsDigest],
  );
  const packs = await packsBelow(path.join(cache, 'features'));
  assert.equal(packs.filter(({ level }) => level.name === 'head scores').length, 2);
  // A head-only job reads the originals, so it shares only the features of the test set.
  const probe = await run('probe', 'train.schedule={preset: linear-probe}');
  assert.equal(probe.featureCache?.computed, 40);
});

it('predict, serve and onnxruntime give the same probabilities, and predict and serve the same timeline', async (context) => {
  const python = await onnxPython();
  if (typeof python === 'string') return context.skip(python);
  await ffmpeg(['-i', path.join(cwd, 'flashes.mp4'), '-t', '1', path.join(cwd, 'clip.mp4')]);
  const predicted = await thawOutput(['predict', 'out', 'clip.mp4', 'flashes.mp4', '--json'], { cwd });
  const [{ probabilities }, recording] = predicted
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const server = await startThaw(['serve', 'out', '--listen', '127.0.0.1:0', '--processes', '1', '--json'], { cwd });
  context.after(() => killAll(server));
  const url = await until(server, () => eventsOf(server.stdout())[0]?.url);
  const served = async (name: string) => {
    const response = await fetch(`${url}predict`, { method: 'POST', body: await readFile(path.join(cwd, name)) });
    return response.json() as Promise<typeof recording>;
  };
  const segmentsOf = ({ moments }: typeof recording) => moments.map((one: object) => ({ ...one, score: 0 }));
  assert.ok(recording.moments.length > 0);
  assert.deepEqual(segmentsOf(await served('flashes.mp4')), segmentsOf(recording));
  const query = { out: path.join(cwd, 'out'), names: ['clip.mp4'], folder: cwd };
  const [exported] = (await exportedPredictions('onnxruntime', python, [query])).flat();
  for (const other of [await served('clip.mp4'), exported] as { probabilities: object }[])
    assert.ok(predictionDistance(other.probabilities, probabilities) < 1e-3, JSON.stringify([other, probabilities]));
});
