import assert from 'node:assert/strict';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { outputShapeOf } from '@thaw/graph/grid.ts';
import { writeVideo } from '../../test/support/fixtures/small-video.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../../test/support/fixtures/tiny-job.ts';
import { writeTinyModel } from '../../test/support/fixtures/tiny-model.ts';
import { macProfile } from './device-profile.ts';
import { prepareJob } from './prepare-job.ts';

const folder = await temporaryFolder({ after });
before(async () => {
  await writeTinyModel(path.join(folder, 'model'));
  const rows = ['path,start,end,label,split'];
  for (const [set, seconds] of Object.entries({ train: 8, validation: 4, test: 6 })) {
    await writeVideo(folder, { name: `${set}.mp4`, seconds, rate: '1', size: '16x16' });
    rows.push(`${set}.mp4,1,2,run,${set}`);
  }
  await writeFiles(folder, { 'moments.csv': rows.join('\n') });
});

/** A window lasts two seconds, and a sample has two of them. */
function prepare(stage: Fields = {}) {
  const spec = {
    task: 'actionDetection',
    model: { input: { frames: 2, framesPerSecond: 1, windows: 2 }, head: undefined },
    data: { source: 'file:moments.csv', split: undefined, shards: 1 },
    train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1, ...stage }] } },
    trainers: { max: 1 },
    output: { metric: undefined },
  };
  const places = { fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(folder, 'cache') };
  return prepareJob({ jobText: aTinyJob({ spec }), ...places, hasTensorflow: true });
}

test('an action detection plan estimates one backbone forward pass per time window of a video', async () => {
  const prepared = await prepare();
  const { job, graph, plan, stages } = prepared;
  assert.deepEqual([job.model.cut, outputShapeOf(graph)], ['time_line', [1, 2, 1 + 2]]);
  // Parts that are learned from overlap by half.
  assert.deepEqual(plan.samples, { train: 3, validation: 1, test: 2 });
  assert.deepEqual(plan.windows, { train: 4, validation: 2, test: 3, ofSample: 2, seconds: 2 });
  const { frozenSeconds: ofWindow, evaluationSeconds } = macProfile(prepared)(stages[0] ?? assert.fail());
  assert.equal(plan.usualTimes?.stages[0]?.passSeconds, (4 + 2) * ofWindow);
  // The confidence threshold is chosen on the validation sample.
  assert.equal(plan.usualTimes?.testSeconds, 3 * ofWindow + evaluationSeconds(2 + 1));
});

test('an action detection job that trains the backbone is rejected', async () => {
  await assert.rejects(prepare({ trainable: ['head/**', 'last(1)'] }), {
    code: 'JobInvalid',
    message: /stage "head" trains backbone\/block3_conv, .*window/,
  });
});

test('an action detection job that sets the batchNorm option to "adapt" is rejected', () =>
  assert.rejects(prepare({ batchNorm: 'adapt' }), /stage "head" trains batchNorm: adapt;/));
