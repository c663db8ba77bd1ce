// Whole video jobs whose LoRA stage accumulates its gradients.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import type { Report } from '@thaw/results/report.ts';
import { seededRandom } from '../sim/random.ts';
import { reportIn, trainedBy } from '../support/determinism.ts';
import { writeDeepClipModel } from '../support/fixtures/clip-models.ts';
import { flashInput, writeFlashClips } from '../support/fixtures/flash-clips.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { scaleTo } from './chaos/faults/scale.ts';
import { interrupt, killCoordinator, killOne } from './chaos/faults/signals.ts';
import { play } from './chaos/play.ts';

const job = {
  task: 'videoClassification',
  model: { source: 'file:model', input: flashInput, cut: 'block_1_add2', pooling: 'ordered' },
  data: { source: 'file:flashes.csv', split: { official: true }, shards: 16 },
  train: { microBatch: 2, schedule: { preset: 'lp-lora', epochs: 4 } },
  snapshot: { everySeconds: 0.5 },
  output: { formats: ['safetensors'] },
};

/** The stage may be rolled back, so its states are compared too. */
const digestsOf = ({ stages, weightsDigest }: Report) => [
  weightsDigest,
  stages[1]?.history.map((one) => one.stateDigest),
];

for (const where of ['host', 'device']) {
  it(`accumulated steps on the ${where} give the same weights for 1, 2 and 3 trainers, despite faults`, async (context) => {
    process.env.THAW_TEST_DEVICE_PATH = where === 'device' ? '1' : '';
    const folder = await temporaryFolder(context);
    await Promise.all([writeFlashClips(folder, 128), writeDeepClipModel(path.join(folder, 'model'), 2)]);
    await writeFile(path.join(folder, 'job.yaml'), JSON.stringify(job));
    const alone = await trainedBy([1], folder, { args: ['--fresh'] });
    const first = Number(alone.stages[0]?.steps) + 1;
    const at = (step: number) => ({ step: first + step, delayMilliseconds: 100 });
    const cases = [
      { trainers: 1, fault: scaleTo(2), when: at(2), until: { event: 'generationStarted', nth: 2 }, resumed: 0 },
      // The launcher replaces a killed trainer. It joins the third group, or the second if it starts quickly.
      { trainers: 3, fault: killOne, when: at(4), until: { event: 'generationStarted', nth: 3 }, resumed: 0 },
      { trainers: 2, fault: killCoordinator, when: at(5), until: { event: 'coordinatorReplaced', nth: 1 }, resumed: 0 },
      { trainers: 2, fault: interrupt, when: at(8), until: { event: 'jobResumed', nth: 1 }, resumed: 1 },
    ] as const;
    for (const [index, { trainers, fault, when, until, resumed }] of cases.entries()) {
      const planned = [{ fault, when, random: seededRandom(1, 'pace') }];
      const slow = { from: when.step + 1, milliseconds: 1500, until: { ...until, delayMilliseconds: 0 } };
      const options = { folder, ownNetwork: false, ownDisks: false, hasNodes: true, name: `run-${index}`, slow };
      const run = await play({ seed: 1, trainers, planned }, options);
      assert.equal(run.ended?.status, 0, run.ended?.said);
      assert.match(await readFile(path.join(run.out, 'report.html'), 'utf8'), /accumulated over the shards/);
      assert.deepEqual([run.happened.length, run.resumed], [1, resumed]);
      const last = run.events.findLast(({ kind }) => kind === until.event);
      assert.ok(last, until.event);
      if (until.event === 'generationStarted') {
        assert.ok(Number(last.firstStep) >= when.step - 2, `the last group starts at step ${last.firstStep}`);
        assert.equal((last.trainers as readonly string[]).length, Math.max(trainers, 2));
      }
      assert.deepEqual(digestsOf(await reportIn(run.out)), digestsOf(alone));
    }
  });
}
