// What a machine keeps of large weights spares a second run work, and never changes what it trains or answers.

import assert from 'node:assert/strict';
import { cp, open, readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import type { Report } from '@thaw/common/results/report.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { hubFolder } from '../support/hub-logits.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { ownCache } from '../support/own-cache.ts';
import { runThaw } from '../support/thaw-process.ts';

/** Changes a number in the middle of a file, where a ResNet-18 has a large kernel. */
async function changeWeight(file: string): Promise<void> {
  const handle = await open(file, 'r+');
  const { size } = await handle.stat();
  await handle.write(new Uint8Array(Float32Array.of(3).buffer), 0, 4, size - 4 * Math.floor(size / 8));
  await handle.close();
}

it('a second run proves nothing again, and finds out where weights have changed', {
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
  // The coordinator only offers the weights now, and a trainer asks for them after all.
  await rm(path.join(cache, 'blobs'), { recursive: true });
  const second = await trained();
  assert.equal(second.weightsDigest, first.weightsDigest);
  assert.deepEqual([second.featureCache?.computed, second.featureCache?.proved ?? 0], [0, 0]);

  const [name = ''] = (await readdir(path.join(cwd, 'images'), { recursive: true })).filter((one) =>
    /\.\w+$/.test(one),
  );
  const asked = () => thaw('predict', 'out', path.join('images', name), '--json');
  const [answer, again] = [await asked(), await asked()];
  assert.deepEqual([answer.status, again.stdout], [0, answer.stdout]);
  await changeWeight(files.safetensors);
  assert.match((await asked()).said, /The file was changed, or belongs to another run/);

  await changeWeight(path.join(cwd, 'resnet', 'model.safetensors'));
  const changed = await trained();
  assert.notEqual(changed.modelDigest, first.modelDigest);
  assert.equal(changed.featureCache?.computed, first.featureCache?.computed);
});
