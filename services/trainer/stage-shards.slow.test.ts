// A stage with fewer shards than the job, on whole trainers.

import assert from 'node:assert/strict';
import path from 'node:path';
import { it } from 'node:test';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import { preparedTinyJob } from '@thaw/training/testing/prepared-tiny-job.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { natsServerFile, startNatsServer } from '../../test/support/nats-server.ts';
import { skipWithoutTensorflow } from '../../test/support/tensorflow.ts';
import { directedTrainer, memberAt, servedJob } from './testing/directed-trainer.ts';

const skip = await skipWithoutTensorflow();
const steps = { firstStep: 1, epochFirstStep: 1, lastStep: 3, stageFirstStep: 1 };
const state = { restoring: [], resetOptimizer: false, priorSums: null, transfer: null };
const train = { stage: 0, epoch: 0, checkpointMember: 0, ...steps, ...state, restoreDigest: sourceState };

it('a stage with one shard trains alike on one member, and on two of which one has none', { skip }, async (context) => {
  const folder = await temporaryFolder(context);
  const prepared = await preparedTinyJob(folder);
  const stages = prepared.job.stages.slice(0, 1).map((stage) => ({ ...stage, shards: 1, microBatch: 8 }));
  const served = await servedJob({ ...prepared, job: { ...prepared.job, stages } }, path.join(folder, 'blobs'));
  const broker = await startNatsServer(natsServerFile() as string);
  const job = { ...served, welcome: { ...served.welcome, natsUrl: broker.url } };
  const options = { cacheDirectory: path.join(folder, 'cache'), diskBytes: 0 };
  const trainers = await Promise.all([0, 1].map((member) => directedTrainer(context, job, { ...options, member })));
  context.after(() => broker.stop());
  const trainOn = async (number: number, shardOwners: number[]) => {
    const members = [...new Set(shardOwners)].map(memberAt);
    const generation = { number, members, shardOwners, firstStep: 1 };
    const reports = await Promise.all(trainers.slice(0, members.length).map(({ ask }) => ask({ train, generation })));
    return reports.map(({ trained }) => [trained?.sums?.count, trained?.stateDigest]);
  };
  const [alone] = await trainOn(5, [0, 0]);
  assert.equal(alone?.[0], 24);
  assert.deepEqual(await trainOn(6, [0, 1]), [alone, alone]);
});
