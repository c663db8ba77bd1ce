// The stages that the defaults give a seeded corpus of jobs. After a change to a default, review the golden file's diff.

import { it } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { type ResolvedStage, stageShards } from '@thaw/schedule/resolved-stage.ts';
import type { Workload } from '../gpu/workloads.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { goldenFile } from '../support/golden.ts';
import { corpusJobs, corpusWorkloads, openCorpus } from '../support/job-corpus.ts';

const golden = goldenFile(import.meta.url);

for (const name of ['imageClassification', 'semanticSegmentation', 'tokenClassification', 'chat', 'vjepa2']) {
  it(`the default stages of ${name} jobs`, { timeout: 600_000 }, async (context) => {
    const prepare = await openCorpus(await temporaryFolder(context), corpusWorkloads[name] as Workload);
    const lines: string[] = [];
    for (const job of corpusJobs(name)) {
      const stages = await prepare(job).then(stageLines, refusal);
      lines.push([`${job.samples} samples`, ...job.set].join(', '), ...stages.map((line) => `  ${line}`));
    }
    golden(name, lines);
  });
}

function stageLines({ job }: PreparedJob): string[] {
  return job.stages.map((stage) => `${stage.name}: ${stageText(stage, stageShards(job.data, stage))}`);
}

function stageText(stage: ResolvedStage, shards: number): string {
  const { select, length, microBatch, learningRate, curve, warmupSteps, advanceOn, localSteps } = stage;
  return [
    select.join(' '),
    length.kind === 'epochs' ? `${length.epochs} epochs` : `${length.steps} steps`,
    `batch ${shards} x ${microBatch}`,
    `${curve} ${Number(learningRate.toPrecision(3))} after ${warmupSteps} steps`,
    advanceOn && `patience ${advanceOn.patience} on ${advanceOn.metric}`,
    localSteps && `${localSteps} local steps`,
    stage.accumulatesGradients && 'accumulated',
    stage.onWorse,
  ]
    .filter(Boolean)
    .join(', ');
}

function refusal(thrown: unknown): string[] {
  if (thrown instanceof ThawError && thrown.code !== 'Internal') return [thrown.code];
  throw thrown;
}
