import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import path from 'node:path';
import { after, it, type TestContext } from 'node:test';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { compareCommand } from '../commands/model-compare.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import type { Comparison } from './comparison-text.ts';

const cwd = await temporaryFolder({ after });
const stages = [{ name: 'head', trainable: ['head/**'], epochs: 1 }];
const spec = { trainers: { engine: 'cpu' }, train: { schedule: { stages } } };
await writeTinyJob(cwd, { images: { perClass: 10 }, changes: { spec } });
await cp(path.join(cwd, 'model'), path.join(cwd, 'blind'), { recursive: true });

/** The job's own model sees the class of each sample, and another one nothing. The first `torn` cannot be read. */
function networks(context: TestContext, torn = 0): void {
  scriptedModels(context, {
    computeFeatures({ subject: { job, manifest, refs } }, tell) {
      const { sets } = readManifest(manifest);
      const rows = refs.map(({ set, index }, i) => {
        const label = job.model.source === 'file:model' ? (sets[set as 'train'].labels[index] as number) : 0;
        if (i >= torn) return new Float32Array(3).fill(1, label, label + 1);
        tell({ kind: 'badSample', id: `${i}.png`, reason: 'torn' });
        return null;
      });
      return { features: { rows, computed: 5, sampleSeconds: 0.25 } };
    },
  });
}

async function compare(...args: string[]) {
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
  await compareCommand(world).parseAsync(['job.yaml', ...args, '--folds', '3'], { from: 'user' });
  return world;
}

it('model comparison recommends the model with the highest cross-validated accuracy', async (context) => {
  networks(context, 1);
  const world = await compare('blind', 'model', '--set', 'model.input.preset=tf', '--json');
  const {
    networks: [best, other],
    ...found
  } = JSON.parse(world.stdoutText()) as Comparison;
  // One image of each class belongs to the test set.
  assert.deepEqual(found, {
    name: 'tiny',
    task: 'imageClassification',
    metric: 'accuracy',
    folds: 3,
    samples: 27,
    available: 27,
    groups: null,
    recommended: 'file:model',
    command: 'thaw run job.yaml --set model.input.preset=tf',
  });
  assert.deepEqual([best?.figures, best?.computed, best?.sampleSeconds, best?.badSamples], [[1, 1, 1], 5, 0.25, 1]);
  assert.equal(best?.parameters, 216 + 32 + 1152 + 64 + 2320, 'three convolutions and two normalisations, and no head');
  assert.ok(other && other.mean < 0.4, 'it guesses one of three');
  const told = world.stderrText();
  assert.match(told, /^1 of 2: file:blind, accuracy .*\n(.*\n)*2 of 2: file:model, accuracy 100\.0 %\n$/m);
  assert.equal(told.match(/^warning: 1 image cannot be read \(0\.png: torn\); .*skipped/gm)?.length, 1);
});

it('model comparison fails if too few samples are readable to fill every cross-validation fold', async (context) => {
  networks(context, 25);
  await assert.rejects(compare('model'), {
    code: 'DataInvalid',
    message: /^file:model: .* 25 images cannot be read/,
  });
});

it("model comparison prints the job's configuration warnings", async (context) => {
  networks(context);
  const warnings = (await compare('model', '--set', 'data.shards=16')).stderrText();
  assert.match(warnings, /^warning: .*data\.shards x microBatch.* 32\b/m);
  assert.doesNotMatch(warnings, /cannot be read/);
});

it("model comparison extracts each sample's features once, without augmentation", async (context) => {
  const seen: unknown[] = [];
  scriptedModels(context, {
    computeFeatures({ subject: { job, refs, cacheDirectory } }) {
      const views = new Set(refs.map(({ view }) => view));
      seen.push(job.data.augment, job.data.views, [...views], job.trainers.cache?.alsoFor, refs.length, cacheDirectory);
      throw new Error('seen');
    },
  });
  const fields = ['data.augment=[{flip: {}}]', 'trainers.cache.alsoFor=[[head/**, last(1)]]'];
  await assert.rejects(compare('model', '--samples', '12', ...fields.flatMap((field) => ['--set', field])), /seen/);
  assert.deepEqual(seen, [[], 1, [0], [], 12, path.join(cwd, 'cache')]);
});
