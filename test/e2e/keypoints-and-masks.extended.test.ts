// Keypoint detection and instance segmentation through the CLI: training and prediction.

import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { decodeCocoRle } from '@thaw/common/labels/coco-rle.ts';
import sharp from 'sharp';
import { reportIn } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../support/fixtures/tiny-model.ts';
import { narrowShapeChanges, shapeHeight, shapeWidth, writeShapes } from '../support/fixtures/tiny-shapes.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { eventsOf, killAll, runThaw, startThaw, thawOutput, until } from '../support/thaw-process.ts';
import { trainedTwice } from '../support/trained-twice.ts';

const folder = await temporaryFolder({ after });

describe('keypoints and instance masks', { skip: await skipWithoutEngine() }, () => {
  const thaw = (...args: string[]): Promise<string> => thawOutput(args, { cwd: folder });
  const objectsOf = async (out: string, ...more: string[]) =>
    JSON.parse(await thaw('predict', out, 'shapes/000.png', '--json', '--score', '0.2', ...more)).objects;
  const writeJob = (task: 'keypointDetection' | 'instanceSegmentation'): Promise<void> => {
    const changes = narrowShapeChanges(task);
    const data = { ...(changes.data as Fields), augment: [{ flip: {} }] };
    return writeFile(path.join(folder, `${task}.yaml`), aTinyJob({ spec: { ...changes, data } }));
  };

  before(async () => {
    await writeTinyModel(path.join(folder, 'model'));
    await writeShapes(folder);
  });

  it('keypoint detection trains deterministically with flip augmentation, even if a trainer is killed', async () => {
    await writeJob('keypointDetection');
    await trainedTwice(folder, 'keypointDetection.yaml', 'points');
    const { keypointMap50 } = JSON.parse(await thaw('evaluate', 'points', 'shapes', '--include-seen', '--json'));
    assert.ok(keypointMap50 > 0.3, `keypoint mAP50 ${keypointMap50}`);
    const [{ points }] = await objectsOf('points', '--draw', 'drawn');
    const [left, right, top] = points;
    assert.deepEqual([left.name, right.name, top.name], ['left', 'right', 'top']);
    assert.ok(left.x < top.x && top.x < right.x && top.y < left.y, JSON.stringify(points));
    assert.equal((await readdir(path.join(folder, 'drawn'))).filter((name) => name.endsWith('.png')).length, 1);
  });

  it("thaw evaluate rejects a dataset whose keypoint names differ from the model's", async () => {
    const json = await readFile(path.join(folder, 'shapes', '_annotations.coco.json'), 'utf8');
    await writeShapes(path.join(folder, 'other'));
    await writeFile(path.join(folder, 'other', 'shapes', '_annotations.coco.json'), json.replaceAll('"top"', '"tip"'));
    const { stderr } = await runThaw(['evaluate', 'points', 'other/shapes'], { cwd: folder });
    assert.match(stderr, /\[DataInvalid\].*found "tip" as keypoint 3; expected "top" as in the model/);
  });

  it('instance segmentation trains deterministically and predicts masks as RLE and as images', async () => {
    await writeJob('instanceSegmentation');
    await trainedTwice(folder, 'instanceSegmentation.yaml', 'instances');
    const { maskMap50 } = JSON.parse(await thaw('evaluate', 'instances', 'shapes', '--include-seen', '--json'));
    assert.ok(maskMap50 > 0.3, `mask mAP50 ${maskMap50}`);
    const [{ area, segmentation }] = await objectsOf('instances', '--masks', 'masks');
    assert.deepEqual(segmentation.size, [shapeHeight, shapeWidth]);
    assert.equal(
      decodeCocoRle(segmentation.counts).reduce((sum, count, i) => sum + (i % 2) * count, 0),
      area,
    );
    const [file = ''] = (await readdir(path.join(folder, 'masks'))).filter((name) => name.endsWith('.png'));
    const pixels = await sharp(path.join(folder, 'masks', file))
      .extractChannel(0)
      .raw()
      .toBuffer();
    assert.ok(area > 50);
    assert.equal(pixels.filter((number) => number === 1).length, area);
  });

  it("the WebAssembly engine matches the default engine's first-epoch validation loss within 1%", async () => {
    for (const [task, out] of Object.entries({ keypointDetection: 'points', instanceSegmentation: 'instances' })) {
      const args = ['run', `${task}.yaml`, '--set', 'trainers.engine=wasm', '--out', `${out}-wasm`, '--json'];
      const run = await startThaw(args, { cwd: folder });
      const epoch = await until(run, () => eventsOf(run.stdout()).find(({ kind }) => kind === 'epochEvaluated'));
      await killAll(run);
      const { loss } = epoch.validation as { readonly loss: number };
      const expected = (await reportIn(path.join(folder, out))).stages[0]?.history[0]?.validation?.loss as number;
      assert.ok(Math.abs(loss / expected - 1) < 1e-2, `${task}: ${loss} and ${expected}`);
    }
  });
});
