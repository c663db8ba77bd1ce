// A staged video job whose videos, features, model and predictions are in each store. clouds.slow.test.ts runs this file.

import assert from 'node:assert/strict';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { readRemote } from '@thaw/fetching/read-remote.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { writeObject } from '@thaw/fetching/write-object.ts';
import type { Report } from '@thaw/results/report.ts';
import pMap from 'p-map';
import { writeMovingDigits } from '../../bench/data/moving-digits.ts';
import { reportIn } from '../support/determinism.ts';
import { writeDeepClipModel } from '../support/fixtures/clip-models.ts';
import { runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';
import { folder as cwd, schemes, startFront } from './front.ts';

const front = await startFront();
const options = { cwd, isolated: true };
const spec = {
  task: 'videoClassification',
  model: { source: 'file:model', input: { size: 16, frames: 4 }, cut: 'block_1_add2', pooling: 'mean' },
  data: { source: 'file:clips', shards: 2 },
  train: { microBatch: 4, schedule: { preset: 'lp-lora', epochs: 2 } },
};
const outageMilliseconds = 4000;

/** The LoRA stage may be rolled back, so its states are compared too. */
const digestsOf = ({ stages, weightsDigest }: Report) => [
  weightsDigest,
  stages[1]?.history.map((one) => one.stateDigest),
];
/** The columns after the file's name. */
const predictionsIn = (table: string) =>
  table
    .replace(/^[^,]*,/gm, '')
    .split('\n')
    .map((row) => row.split(',', 2).join());

await Promise.all([
  writeMovingDigits(path.join(cwd, 'clips'), 'train', 400),
  writeDeepClipModel(path.join(cwd, 'model'), 2),
]);
const clips = (await readdir(path.join(cwd, 'clips'), { recursive: true })).filter((name) => /^0-.*\.mp4$/.test(name));
await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify({ metadata: { name: 'videos' }, spec }));
// Four classes suffice.
for (const name of await readdir(path.join(cwd, 'clips')))
  if (!name.startsWith('0-')) await rm(path.join(cwd, 'clips', name), { recursive: true });
await thawOutput(['run', 'job.yaml', '--trainers', '1', '--out', 'disk'], options);
const expected = digestsOf(await reportIn(cwd, 'disk'));
await thawOutput(['predict', 'disk', 'clips/0-up', '--csv', 'disk.csv'], options);

for (const scheme of schemes) {
  it(`${scheme}://`, async () => {
    const address = `${scheme}://videos`;
    const root = bucketRoot(address, 'test', s3Environment(process.env));
    const upload = async (name: string) =>
      writeObject(root, `clips/${name}`, await readFile(path.join(cwd, 'clips', name)), 'test');
    await pMap(clips, upload, { concurrency: 8 });
    const fields = [
      `data.source=${address}/clips`,
      `trainers.cache.shared=${address}/features`,
      `output.modelUri=${address}/model`,
    ];
    const command = ['run', 'job.yaml', ...fields.flatMap((field) => ['--set', field]), '--trainers', '2'];

    let [downloads, outageEnd, refused] = [0, 0, 0];
    front.fault = ({ url = '' }) => {
      if (url.includes('.mp4') && ++downloads === 10) outageEnd = Date.now() + outageMilliseconds;
      return Date.now() < outageEnd && ++refused ? 503 : undefined;
    };
    const run = await startThaw([...command, '--out', scheme, '--json'], options);
    await until(run, () => run.stdout().includes('generationStarted'));
    const trainers = (await run.family()).filter(({ role }) => role === 'trainer');
    assert.ok(trainers.length > 0);
    for (const { pid } of trainers)
      assert.doesNotMatch(await readFile(`/proc/${pid}/environ`, 'utf8'), /AZURE_|AWS_(ACCESS|SECRET)/);
    const { status, said } = await run.ended;
    assert.equal(status, 0, said);
    assert.ok(refused > 0);
    assert.deepEqual(digestsOf(await reportIn(cwd, scheme)), expected);

    await thawOutput(
      ['predict', `${address}/model`, `${address}/clips/0-up`, '--csv', `${address}/labels.csv`],
      options,
    );
    const { bytes } = await readRemote(root.fileAt('labels.csv'), 'test', { bytesMax: 2 ** 20 });
    assert.deepEqual(predictionsIn(String(bytes)), predictionsIn(await readFile(path.join(cwd, 'disk.csv'), 'utf8')));
    if (scheme === 's3') return;
    await thawOutput(
      ['embed', `${address}/model`, `${address}/clips/0-up`, '--out', `${address}/vectors.npy`],
      options,
    );
    await writeFile(path.join(cwd, 'other.yaml'), JSON.stringify({ metadata: { name: 'other' }, spec }));
    assert.match((await runThaw(command.with(1, 'other.yaml'), options)).said, /has the model of the job "videos"/);
  });
}
