import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { trialConcurrency } from './trial-concurrency.ts';
import { trialTimes } from './trial-times.ts';

/** Returns a function that reckons the tiny job with other fields. */
async function reckoning(context: TestContext) {
  const baseDir = await temporaryFolder(context);
  await writeTinyJob(baseDir, { images: { perClass: 10, classes: ['a', 'b'], size: 8 } });
  return async (spec: Fields) =>
    trialTimes(
      await prepareJob({ jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir, cacheDirectory: baseDir }),
    );
}

test("doubling the trainer count halves a trial's estimated time for feature extraction and testing", async (context) => {
  const timesOf = await reckoning(context);
  const [one, two] = [await timesOf({}), await timesOf({ trainers: { replicas: 2 } })];
  const [head, block] = one?.stages ?? [];
  assert.ok(one && head && block && head.passSeconds > block.passSeconds && head.trainSeconds > 0);
  assert.deepEqual([two?.testSeconds, two?.stages[0]?.passSeconds], [one.testSeconds / 2, head.passSeconds / 2]);
  assert.notEqual(head.features, block.features);
  assert.equal(two?.stages[0]?.features, head.features);
  const otherSplit = await timesOf({ data: { split: { train: 0.6, validation: 0.2, test: 0.2 } } });
  assert.notEqual(otherSplit?.stages[0]?.features, head.features);
  assert.equal(await timesOf({ trainers: { engine: 'wasm' } }), null);
});

test('the time estimate for cross-validation assumes that folds reuse the features of a frozen backbone', async (context) => {
  const timesOf = await reckoning(context);
  const stagesOf = async (fold: string, learningRate: number) => {
    const stages = [
      { name: 'head', trainable: ['head/**'], epochs: 1 },
      { name: 'all', trainable: ['**'], epochs: 1, learningRate },
      { name: 'head-again', trainable: ['head/**'], epochs: 1 },
    ];
    const split = { train: undefined, validation: undefined, test: undefined, fold };
    return (
      (await timesOf({ data: { split, shards: 2 }, trainers: { max: 2 }, train: { schedule: { stages } } }))?.stages ??
      []
    );
  };
  const [one, other] = [await stagesOf('1/3', 0.1), await stagesOf('2/3', 0.2)];
  assert.deepEqual(
    one.map(({ features, passSeconds }, i) => [features === other[i]?.features, passSeconds > 0]),
    [
      [true, true],
      [true, false],
      [false, true],
    ],
  );
});

test("a sweep runs as many trials at once as fit on the machine's CPU cores", () => {
  // The machine has room for seven and a half trainers.
  const needs = { trainers: 2, processors: usableCpuCores() / 7.5, memoryBytes: 1 };
  assert.deepEqual([trialConcurrency({ needs, order: [] }), trialConcurrency({ needs, order: [] }, 1)], [3, 7]);
});

test('trials run concurrently only if their CPU and memory needs are known and fit the machine', () => {
  const needs = { trainers: 1, processors: 1, memoryBytes: 1 };
  const all = usableCpuCores();
  assert.equal(trialConcurrency({ needs, order: [] }), all);
  const alone = [
    trialConcurrency({ needs: { ...needs, processors: all }, order: [] }),
    trialConcurrency({ needs: { ...needs, memoryBytes: 2 ** 50 }, order: [] }),
    trialConcurrency({ needs, order: [] }, all + 1),
    trialConcurrency({ needs, order: ['data.split.fold'] }),
    trialConcurrency({ order: [] }),
  ];
  assert.deepEqual(alone, [1, 1, 1, 1, 1]);
});
