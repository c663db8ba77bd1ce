// `thaw model compare` with tiny models: on images, clips and texts, repeated, interrupted by Ctrl-C, and followed by a
// run.

import assert from 'node:assert/strict';
import { cp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import type { Comparison } from '@thaw/cli/model-trial/comparison-text.ts';
import { reportIn } from '../support/determinism.ts';
import { writeClipModel } from '../support/fixtures/clip-models.ts';
import { smallVideo } from '../support/fixtures/small-video.ts';
import { temporaryFolder, writeFiles } from '../support/fixtures/temporary-folder.ts';
import { writeImages } from '../support/fixtures/tiny-images.ts';
import { tinyModel, writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { writeTinyTexts } from '../support/fixtures/tiny-texts.ts';
import { ownCache } from '../support/own-cache.ts';
import { holdAfterOutput } from '../support/pacing.ts';
import { startThaw, type ThawOptions, thawOutput, until } from '../support/thaw-process.ts';

async function aWorkspace(context: TestContext): Promise<ThawOptions> {
  const cwd = await temporaryFolder(context);
  return { cwd, env: { THAW_CACHE: await ownCache(path.join(cwd, 'cache')), THAW_COMMAND: 'thaw' } };
}

async function compare(args: readonly string[], options: ThawOptions): Promise<Comparison> {
  const stdout = await thawOutput(['model', 'compare', ...args, '--json'], options);
  return JSON.parse(stdout) as Comparison;
}

it('thaw model compare recommends the better image model, even when resumed after Ctrl-C', async (context) => {
  const options = await aWorkspace(context);
  const { cwd } = options;
  await writeImages(path.join(cwd, 'photos'), { perClass: 100 });
  await writeTinyModel(path.join(cwd, 'seeing'));
  await writeTinyModel(path.join(cwd, 'blind'));
  await writeFile(path.join(cwd, 'blind', 'weights.bin'), new Uint8Array(tinyModel().weightData.length));
  const args = ['photos', 'blind', 'seeing', '--set', 'model.input.preset=unit'];

  const hold = await holdAfterOutput(cwd, '1 of 2:');
  const stopped = await startThaw(['model', 'compare', ...args], { cwd, env: { ...options.env, ...hold.env } });
  await until(stopped, () => (stopped.stderr().includes('1 of 2:') ? true : undefined));
  stopped.kill('SIGINT');
  await hold.release();
  const { status, stdout, stderr } = await stopped.ended;
  assert.deepEqual([status, stdout, await stopped.family()], [130, '', []], stderr);
  assert.match(stderr, /stopped; .*same command to resume/);

  const first = await compare([...args, '--processes', '2'], options);
  const [seeing, blind] = first.networks;
  assert.deepEqual([first.samples, first.recommended], [270, 'file:seeing']);
  assert.ok((seeing?.mean ?? 0) > 0.9 && (blind?.mean ?? 1) < 0.4, JSON.stringify(first));
  assert.deepEqual([blind?.isLikeBest, blind?.computed, seeing?.computed], [false, 0, 270]);

  const second = await compare([...args, '--processes', '1'], options);
  assert.deepEqual(
    second.networks.map(({ figures, computed }) => [figures, computed]),
    first.networks.map(({ figures }) => [figures, 0]),
  );

  assert.equal(first.command, "thaw run photos.yaml --set 'model={source: file:seeing}' --set model.input.preset=unit");
  const fields = ['--set', 'model={source: file:seeing}', '--set', 'model.input.preset=unit'];
  await thawOutput(['run', 'photos.yaml', ...fields, '--epochs', '1', '--trainers', '1'], options);
  const { featureCache } = await reportIn(cwd, 'out/photos');
  assert.equal(featureCache?.computed, 30, 'only the test set is computed');
});

it('thaw model compare evaluates an image model and a video model on the same video dataset', async (context) => {
  const options = await aWorkspace(context);
  const { cwd } = options;
  await writeTinyModel(path.join(cwd, 'model'));
  await writeClipModel(path.join(cwd, 'vjepa'), 'V-JEPA 2');
  const rows = ['path,start,end,label,split'];
  for (let i = 0; i < 12; i++) {
    const video = await smallVideo(cwd, { name: `${i}.mp4`, filter: `drawbox=x=${3 * i}:w=9:color=red:t=fill` });
    if (i === 5) await writeFile(path.join(cwd, `${i}.mp4`), video.subarray(0, video.length / 2));
    const split = ['test', 'validation'][i] ?? 'train';
    rows.push(`${i}.mp4,0,0.8,early,${split}`, `${i}.mp4,1.2,2,late,${split}`);
  }
  const model = '{source: model, input: {preset: unit, frames: 4, framesPerSecond: 10}}';
  const data = '{source: clips.csv, augment: [{moment: {}}]}';
  await writeFiles(cwd, {
    'clips.csv': rows.join('\n'),
    'job.yaml': `task: videoClassification\nmodel: ${model}\ndata: ${data}`,
  });
  const { samples, groups, networks } = await compare(['job.yaml', 'model', 'vjepa', '--folds', '3'], options);
  assert.deepEqual([samples, groups, networks.map(({ badSamples }) => badSamples)], [22, 11, [2, 2]]);
  assert.ok((networks[0]?.mean ?? 0) > 0.75, JSON.stringify(networks));
});

it('thaw model compare reports a tie between a text model and a copy of it', async (context) => {
  const options = await aWorkspace(context);
  await writeTinyTexts(options.cwd);
  await cp(path.join(options.cwd, 'bert'), path.join(options.cwd, 'copy'), { recursive: true });
  const stdout = await thawOutput(['model', 'compare', 'texts', 'bert', 'copy'], options);
  assert.match(stdout, /s\/text.*\n\* +file:bert +([7-9]\d|100)\.\d %.*\n= +file:copy +\1/);
  assert.match(stdout, /\n {2}thaw run texts\.yaml --set model=file:(bert|copy)\n$/);
});
