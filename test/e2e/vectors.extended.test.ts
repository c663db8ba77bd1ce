// `thaw embed` on images, texts and clips with tiny models: in one and several processes, interrupted by Ctrl-C,
// followed by a run that reuses the features, and with the nearest-neighbor page in a browser.

import assert from 'node:assert/strict';
import { cp, readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { chromiumFile, withPage } from '../support/chromium.ts';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { writeVideo } from '../support/fixtures/small-video.ts';
import { temporaryFolder, writeFiles } from '../support/fixtures/temporary-folder.ts';
import { writeImages } from '../support/fixtures/tiny-images.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { writeTinyTexts } from '../support/fixtures/tiny-texts.ts';
import { ownCache } from '../support/own-cache.ts';
import { runThaw, startThaw, until } from '../support/thaw-process.ts';

async function aWorkspace(context: TestContext) {
  const cwd = await temporaryFolder(context);
  const options = { cwd, env: { THAW_CACHE: await ownCache(path.join(cwd, 'cache')) } };
  return {
    cwd,
    options,
    bytesOf: (name: string) => readFile(path.join(cwd, name)),
    clearFeatures: () => rm(path.join(cwd, 'cache', 'features'), { recursive: true }),
    async thaw(line: string) {
      const ended = await runThaw(line.split(' '), options);
      assert.equal(ended.status, 0, ended.said);
      return ended;
    },
  };
}

it('thaw embed gives bitwise identical image embeddings with any number of processes', async (context) => {
  const { cwd, thaw, bytesOf, clearFeatures } = await aWorkspace(context);
  await writeImages(path.join(cwd, 'photos'), { perClass: 130 });
  await writeTinyModel(path.join(cwd, 'model'));
  const embed = 'embed model photos --set model.input.preset=unit';
  await thaw(`${embed} --out one.npy --processes 1`);
  await clearFeatures();
  await thaw(`${embed} --out three.npy --processes 3`);
  assert.match((await thaw(`${embed} --out cached.npy --processes 1`)).stderr, /358 of them were in the feature cache/);
  for (const other of ['three.npy', 'cached.npy']) assert.deepEqual(await bytesOf(other), await bytesOf('one.npy'));

  const train = '{schedule: {stages: [{name: head, trainable: [head/**], epochs: 1}]}}';
  await writeFiles(cwd, {
    'job.yaml': `task: imageClassification\nmodel: {source: model, input: {preset: unit}}\ndata: photos\ntrain: ${train}`,
  });
  await thaw('run job.yaml --trainers 1 --out out');
  assert.equal((JSON.parse(String(await bytesOf('out/report.json'))) as Report).featureCache?.computed, 0);

  await cp(path.join(cwd, 'photos/square/007.png'), path.join(cwd, 'new.png'));
  const { stdout } = await thaw('nearest one.npy new.png photos/circle/000.png --page near.html');
  assert.match(stdout, /^new\.png\n {3}1\.000 {2}photos\/square\/007\.png\n/);
  const browser = chromiumFile();
  if (!browser) return;
  await withPage(browser, path.join(cwd, 'near.html'), async (page) => {
    await page.show({ width: 360, height: 700 });
    const seen = '[...document.images].filter((one) => one.naturalWidth > 0).length, document.body.scrollWidth';
    assert.deepEqual([await page.evaluate(`[${seen}]`), page.complaints, page.requests()], [[12, 360], [], []]);
  });
});

it('thaw embed gives a bitwise identical text embedding in any batch', async (context) => {
  const { cwd, options, thaw, bytesOf, clearFeatures } = await aWorkspace(context);
  await writeTinyTexts(cwd);
  const rows = Array.from({ length: 1600 }, (_, i) => `${i} ${'so '.repeat(i % 19)}`);
  await writeFiles(cwd, {
    'all.csv': ['text', ...rows].join('\n'),
    'last.csv': ['text', ...rows.slice(-5)].join('\n'),
  });
  const stopped = await startThaw(['embed', 'bert', 'all.csv', '--out', 'sets/all.parquet'], options);
  await until(stopped, async () => ((await stopped.family()).length > 0 ? true : undefined));
  stopped.kill('SIGINT');
  const { status, stderr } = await stopped.ended;
  const left = [await readdir(path.join(cwd, 'sets')), await stopped.family(), await stopped.temporaryFiles()];
  assert.deepEqual([status, ...left], [130, [], [], []], stderr);

  await thaw('embed bert all.csv --out all.npy --processes 3');
  await clearFeatures();
  await thaw('embed bert last.csv --out last.npy');
  const last = (await bytesOf('last.npy')).subarray(128);
  assert.deepEqual((await bytesOf('all.npy')).subarray(-last.length), last);
});

it('thaw nearest ranks a video first when the query is a copy of that video', async (context) => {
  const { cwd, thaw, bytesOf } = await aWorkspace(context);
  await writeTinyModel(path.join(cwd, 'model'));
  await writeClipModel(path.join(cwd, 'vjepa'), 'V-JEPA 2');
  for (const color of ['red', 'green', 'blue']) {
    await writeVideo(cwd, { name: `${color}.mp4`, filter: `drawbox=w=30:color=${color}:t=fill` });
  }
  await cp(path.join(cwd, 'green.mp4'), path.join(cwd, 'copy.mp4'));
  for (const model of ['vjepa', 'model --set model.input.preset=unit']) {
    await thaw(`embed ${model} red.mp4 green.mp4 blue.mp4 --out clips.parquet`);
    const { stdout } = await thaw('nearest clips.parquet copy.mp4 --page near.html');
    assert.match(stdout, /^copy\.mp4\n {3}1\.000 {2}green\.mp4\n/);
    assert.equal(String(await bytesOf('near.html')).match(/<img /g)?.length, 4);
  }
});
