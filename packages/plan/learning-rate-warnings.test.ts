import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../../test/support/fixtures/tiny-job.ts';
import { textClassChanges, writeTinyTexts } from '../../test/support/fixtures/tiny-texts.ts';
import { prepareJob } from './prepare-job.ts';

test("training a transformer's pretrained layers at the head's high learning rate causes a warning", async (context) => {
  const baseDir = await temporaryFolder(context);
  await writeTinyTexts(baseDir);
  const warned = async (stage: Fields, ...set: string[]): Promise<boolean> => {
    const train = { optimizer: undefined, schedule: { stages: [{ name: 'all', epochs: 1, ...stage }] } };
    const jobText = aTinyJob({ spec: { ...textClassChanges, train } });
    const { plan } = await prepareJob({ jobText, set, fileName: 'job.yaml', baseDir, cacheDirectory: baseDir });
    return /stage "all" trains pretrained/.test(String(plan.warnings));
  };
  assert.equal(await warned({ trainable: ['**'] }), true);
  assert.equal(await warned({ trainable: ['**'], learningRate: 5e-5 }), false);
  assert.equal(await warned({ trainable: ['head/**'] }), false);
  assert.equal(await warned({}, 'model.adapters.rank=2'), false);
});
