// A resume accepts a correction of any job, and changes nothing else, whichever rules of the defaults read its field.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { prepareStored } from '@thaw/coordinator/resume/prepare-stored.ts';
import { changesBetween, lowerRateSettings } from '@thaw/job/corrections.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { weightsDigest } from '@thaw/results/output-folder/final-weights.ts';
import type { SavedJob } from '@thaw/results/output-folder/saved-job.ts';
import type { Workload } from '../gpu/workloads.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { corpusWorkloads, openCorpus } from '../support/job-corpus.ts';

interface Run extends PreparedJob {
  readonly saved: SavedJob;
}

for (const [workload, samples, ...set] of [
  ['semanticSegmentation', 40],
  ['objectDetection', 40, 'train.schedule.preset=last-blocks'],
  ['imageClassification', 150, 'train.schedule.preset=last-blocks'],
  ['imageClassification', 21_000, 'train.schedule.preset=lp-ft'],
  ['imageClassification', 21_000, 'train.schedule.stages=[{name: all, trainable: ["**"], epochs: 4}]'],
  ['tokenClassification', 150, 'train.schedule.preset=full'],
  ['chat', 150],
  ['vjepa2', 150, 'train.schedule.preset=lp-lora', 'model.adapters.rank=2', 'trainers.gpus=1'],
  ['vjepa2', 150, 'train.schedule.preset=lp-ft'],
] as const) {
  it(`corrections change only their own values: ${[workload, samples, ...set].join(' ')}`, async (context) => {
    const prepare = await openCorpus(await temporaryFolder(context), corpusWorkloads[workload] as Workload);

    async function start(overrides: readonly string[], stopped?: Run): Promise<Run> {
      const given = { samples, set: [...(stopped?.saved.set ?? []), ...overrides] };
      let text = { jobText: '', fileName: '', baseDir: '' };
      const run = await prepare(given, (options) => {
        text = options;
        if (!stopped) return prepareJob(options);
        return prepareStored(
          { ...options, out: options.baseDir },
          { previousGraph: null, ...stopped },
          { endedStages: 0 },
        );
      });
      const { job: resolved, jobDigest, modelDigest, manifest } = run;
      return {
        ...run,
        saved: { ...text, version: 2, release: '', resolved, jobDigest, modelDigest, dataDigest: manifest.digest },
      };
    }

    async function correct(stopped: Run, setting: string, field: string): Promise<Run> {
      const run = await start([setting], stopped);
      const changed = changesBetween(stopped.job, run.job).map((change) => change.field);
      assert.deepEqual([...new Set(changed)], [field], setting);
      assert.deepEqual(run.job.trainers, stopped.job.trainers, setting);
      return run;
    }

    const original = await start(set);
    const resumed = await start([], original);
    assert.deepEqual([resumed.plan, weightsDigest(resumed.weights)], [original.plan, weightsDigest(original.weights)]);
    await correct(original, 'epochs=100000', 'epochs');
    const shorter = await correct(original, 'epochs=1', 'epochs');
    // The head stage before a video job's LoRA stage keeps its epochs and its learning rate.
    const fixed = shorter.job.stages[0]?.skipsAdapters ? 1 : 0;
    assert.deepEqual(shorter.job.stages.slice(0, fixed), original.job.stages.slice(0, fixed));
    for (const { length } of shorter.job.stages.slice(fixed)) assert.deepEqual(length, { kind: 'epochs', epochs: 1 });
    const { jobText, fileName, set: overrides } = shorter.saved;
    const advice = lowerRateSettings(parseJobFile(jobText, fileName, overrides).job.spec, shorter.job);
    for (const [stage, setting] of advice.entries()) {
      assert.equal(setting === null, stage < fixed);
      if (setting === null) continue;
      const lower = await correct(shorter, setting, 'learningRate');
      const [before, now] = [shorter, lower].map(({ job }) => job.stages[stage]?.learningRate);
      assert.ok(Number(now) < Number(before) / 9, `${setting}: ${before} became ${now}`);
      assert.equal((await start([], lower)).jobDigest, lower.jobDigest, 'the next resume keeps both corrections');
    }
  });
}
