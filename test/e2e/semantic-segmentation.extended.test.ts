// Object detection and semantic segmentation through the CLI: training and prediction.

import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { syntheticFamilies, writeSyntheticModel } from '../support/fixtures/synthetic-family.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../support/fixtures/tiny-job.ts';
import { narrowShapeChanges, shapeChanges, shapeHeight, shapeWidth } from '../support/fixtures/tiny-shapes.ts';
import { copyTrained } from '../support/fixtures/trained-models.ts';
import { jsonLines } from '../support/json-lines.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { assertReportMatchesPredictions } from '../support/operating-point.ts';
import { runThaw, thawOutput } from '../support/thaw-process.ts';

interface FoundObject {
  readonly class: string;
  readonly score: number;
  readonly box: readonly [number, number, number, number];
}

const folder = await temporaryFolder({ after });

describe('object detection and semantic segmentation', { skip: await skipWithoutEngine() }, () => {
  const thaw = (...args: string[]): Promise<string> => thawOutput(args, { cwd: folder });
  const reportOf = async (out: string): Promise<Report & { test: Readonly<Record<string, number>> }> =>
    JSON.parse(await readFile(path.join(folder, out, 'report.json'), 'utf8'));

  before(async () => {
    await copyTrained('objectDetection', folder, { job: 'objectDetection.yaml', out: 'boxes-1' });
    const spec = narrowShapeChanges('semanticSegmentation');
    await writeFile(path.join(folder, 'semanticSegmentation.yaml'), aTinyJob({ spec }));
  });

  it('a detector learns a synthetic task, with bitwise identical weights for 1 and 3 trainers', async () => {
    await thaw('run', 'objectDetection.yaml', '--trainers', '3', '--out', 'boxes-3', '--fresh');
    const [one, three] = [await reportOf('boxes-1'), await reportOf('boxes-3')];
    assert.equal(one.weightsDigest, three.weightsDigest);
    assert.deepEqual(one.test, three.test);
    const [low = 1, high = 0] = one.test.uncertainty?.intervals.map ?? [];
    assert.ok(low < (one.test.map as number) && (one.test.map as number) < high);
    assert.ok((one.test.map50 as number) > 0.3, `mAP50 ${one.test.map50}`);
    assert.equal(one.test.tables?.[0]?.rows.length, 2);
  });

  it('the reported detection precision and recall match the output of `thaw predict`', async () => {
    await assertReportMatchesPredictions(folder, 'objectDetection.yaml', 'boxes-1');
    const card = await readFile(path.join(folder, 'boxes-1', 'README.md'), 'utf8');
    assert.ok(card.includes(`score_min=${(await reportOf('boxes-1')).test.operatingPoint?.threshold})`));
  });

  it('`thaw predict` returns bounding boxes in image pixels, and draws them with --draw', async () => {
    const stdout = await thaw('predict', 'boxes-1', 'shapes', '--json', '--score', '0.3', '--draw', 'drawn');
    const predictions = jsonLines<{ objects: FoundObject[] }>(stdout);
    const objects = predictions.flatMap((prediction) => prediction.objects);
    assert.equal(predictions.length, 60);
    assert.ok(objects.length > 30, `${objects.length} objects`);
    for (const {
      class: name,
      score,
      box: [left, top, width, height],
    } of objects) {
      assert.ok(['disc', 'square'].includes(name) && score >= 0.3);
      assert.ok(left >= 0 && top >= 0 && left + width <= shapeWidth && top + height <= shapeHeight);
    }
    assert.equal((await readdir(path.join(folder, 'drawn'))).filter((name) => name.endsWith('.png')).length, 60);
  });

  it('a segmentation model learns a synthetic task, and `thaw evaluate` reports a similar mean IoU', async () => {
    await thaw('run', 'semanticSegmentation.yaml', '--out', 'masks');
    const { test, samples } = await reportOf('masks');
    assert.ok((test.meanIou as number) > 0.35, `mean IoU ${test.meanIou}`);
    const evaluated = JSON.parse(await thaw('evaluate', 'masks', 'shapes', '--include-seen', '--json')) as Record<
      string,
      number
    >;
    assert.equal(
      evaluated.count,
      Object.values(samples).reduce((sum, count) => sum + count, 0),
    );
    assert.ok(Math.abs((evaluated.meanIou as number) - (test.meanIou as number)) < 0.2);
  });

  it('a segmentation model with the default head trains bitwise identical weights on 1 and 2 trainers', async () => {
    await writeSyntheticModel(path.join(folder, 'levels'), syntheticFamilies.RegNetY);
    const job = {
      task: 'semanticSegmentation',
      model: { source: 'file:levels', input: { width: shapeWidth, height: shapeHeight } },
      data: { source: 'shapes', shards: 2 },
      train: { schedule: { preset: 'linear-probe', epochs: 4 } },
    };
    await writeFile(path.join(folder, 'pyramid.yaml'), JSON.stringify(job));
    for (const trainers of ['1', '2'])
      await thaw('run', 'pyramid.yaml', '--trainers', trainers, '--out', `pyramid-${trainers}`, '--fresh');
    const [one, two] = [await reportOf('pyramid-1'), await reportOf('pyramid-2')];
    assert.equal(one.weightsDigest, two.weightsDigest);
    assert.deepEqual(one.test, two.test);
    assert.ok((one.test.meanIou as number) > 0.7, `mean IoU ${one.test.meanIou}`);
  });

  it('a segmentation job with a global pooling head or with CutMix is rejected', async () => {
    const job = aTinyJob({ spec: shapeChanges('semanticSegmentation') });
    await writeFile(
      path.join(folder, 'pooled.yaml'),
      job.replace('input:', 'head: [{globalAveragePooling: {}}]\n    input:'),
    );
    const pooled = await runThaw(['validate', 'pooled.yaml'], { cwd: folder });
    assert.match(
      pooled.stderr,
      /pooled\.yaml:9:\d+: spec\.model\.head\[0\]: found globalAveragePooling; expected layers that keep height and width/,
    );
    const changes = shapeChanges('semanticSegmentation');
    const train = { ...(changes.train as object), cutmix: {} };
    await writeFile(path.join(folder, 'mixed.yaml'), aTinyJob({ spec: { ...changes, train } }));
    const mixed = await runThaw(['validate', 'mixed.yaml'], { cwd: folder });
    assert.match(mixed.stderr, /spec\.train\.cutmix: found cutmix; expected none/);
  });
});
