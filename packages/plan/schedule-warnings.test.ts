import assert from 'node:assert/strict';
import { after, it } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { prepareJob } from './prepare-job.ts';

const baseDir = await temporaryFolder({ after });
await writeTinyJob(baseDir, { images: { perClass: 10 } });
const adapters = { adapters: { rank: 2 } };

for (const [stages, expected, model = {}] of [
  [[{}, { trainable: ['last(1)'], onWorse: 'rollback', layerDecay: 0.5, warmup: 3 }], /^$/],
  [[{ advanceOn: { metric: 'loss' } }], /^$/],
  [[{ trainable: ['adapters', 'head/**'] }], /^$/, adapters],
  [[{ trainable: ['last(1)'] }], /^no stage trains the new head/],
  [[{ trainable: ['adapters'] }], /^no stage trains the new head/, adapters],
  [[{ trainable: ['head/output'] }], /^no stage trains head\/\S+ of the new head/],
  [[{ trainable: ['last(1)'] }, {}], /"s0" trains through the new head/],
  [[{}], /^no stage trains the new adapters/, adapters],
  [[{ warmup: 7 }], /6 steps .*never reaches its learning rate/],
  [[{ warmup: 6, curve: 'cosine' }], /cosine curve never starts/],
  [[{ advanceOn: { metric: 'loss', patience: 2 } }], /patience of 2 never/],
  [[{ advanceOn: { metric: 'loss', minEpochs: 3 } }], /minEpochs \(3\)/],
  [[{ layerDecay: 0.5 }], /layerDecay has no effect/],
] as const) {
  it(`the warnings about the stages ${JSON.stringify(stages)} match ${expected}`, async () => {
    const listed = stages.map((stage, i) => ({ name: `s${i}`, trainable: ['head/**'], epochs: 2, ...stage }));
    const train = { microBatch: 8, schedule: { stages: listed } };
    const jobText = aTinyJob({ spec: { model, data: { shards: 1 }, train } });
    const { plan } = await prepareJob({ jobText, fileName: 'job.yaml', baseDir, cacheDirectory: baseDir });
    assert.match(plan.warnings?.filter((warning) => /^(no )?stage /.test(warning)).join('\n') ?? '', expected);
  });
}

it('int16 gradients are reported as ignored only in stages with local steps', async () => {
  const warningsWith = async (localSteps: number) => {
    const jobText = aTinyJob({
      spec: { data: { shards: 2 }, train: { microBatch: 2, gradientPrecision: 'int16', localSteps } },
    });
    const { plan } = await prepareJob({ jobText, fileName: 'job.yaml', baseDir, cacheDirectory: baseDir });
    return plan.warnings?.filter((warning) => warning.startsWith('gradientPrecision')).length ?? 0;
  };
  assert.deepEqual([await warningsWith(1), await warningsWith(2)], [0, 1]);
});
