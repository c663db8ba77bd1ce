// Cached information about large weights saves work in a second run, and never changes training or predictions.

import assert from 'node:assert/strict';
import { cp, open, readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { hubFolder } from '../support/hub-logits.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { runThaw } from '../support/thaw-process.ts';

/** Changes a value in the middle of the file, which is inside a large kernel of ResNet-18. */
async function changeWeight(file: string): Promise<void> {
  const handle = await open(file, 'r+');
  const { size } = await handle.stat();
  await handle.write(new Uint8Array(Float32Array.of(3).buffer), 0, 4, size - 4 * Math.floor(size / 8));
  await handle.close();
}

it('a second run of a job reuses the cached features without recomputing or re-verifying them', {
  skip: await skipWithoutEngine(),
}, async (context) => {
  const cwd = await temporaryFolder(context);
  await cp(await hubFolder('timm/resnet18.a1_in1k', cwd), path.join(cwd, 'resnet'), {
    recursive: true,
    dereference: true,
  });
  const model = { source: 'file:resnet', input: { preset: undefined, size: 64 }, head: undefined };
  const stages = [{ name: 'head', trainable: ['head/**'], epochs: 1 }];
  await writeTinyJob(cwd, {
    changes: { spec: { model, train: { schedule: { stages } }, output: { formats: ['safetensors'] } } },
  });
  const cache = await ownCache(path.join(cwd, 'cache'));
  const thaw = (...args: string[]) => runThaw(args, { cwd, env: { THAW_CACHE: cache } });
  const files = resultFiles(path.join(cwd, 'out'));
  const trained = async (): Promise<Report> => {
    const { status, said } = await thaw('run', 'job.yaml', '--out', 'out', '--overwrite', '--fresh');
    assert.equal(status, 0, said);
    return JSON.parse(await readFile(files.report, 'utf8'));
  };

  const first = await trained();
  // The coordinator now only offers the weights. Removing the cached blobs makes a trainer request them anyway.
  await rm(path.join(cache, 'blobs'), { recursive: true });
  const second = await trained();
  assert.equal(second.weightsDigest, first.weightsDigest);
  assert.deepEqual([second.featureCache?.computed, second.featureCache?.proved ?? 0], [0, 0]);

  const [name = ''] = (await readdir(path.join(cwd, 'images'), { recursive: true })).filter((one) =>
    /\.\w+$/.test(one),
  );
  const predict = () => thaw('predict', 'out', path.join('images', name), '--json');
  const [prediction, again] = [await predict(), await predict()];
  assert.deepEqual([prediction.status, again.stdout], [0, prediction.stdout]);
  await changeWeight(files.safetensors);
  assert.match((await predict()).said, /The file was changed, or belongs to another run/);

  await changeWeight(path.join(cwd, 'resnet', 'model.safetensors'));
  const changed = await trained();
  assert.notEqual(changed.modelDigest, first.modelDigest);
  assert.equal(changed.featureCache?.computed, first.featureCache?.computed);
});
