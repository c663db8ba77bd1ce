// One trainer of the `texts` benchmark: the engine, collective and update rule of a real one, fed with random tokens.
// All members begin each step together, as training does after an exchange.

import { randomInt } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import type { WeightRole } from '@thaw/graph/layers/layer.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
import { enterStage, type TrainState } from '@thaw/trainer/train/state/train-state.ts';
import { applyUpdate, type UpdateRule } from '@thaw/trainer/train/state/update-rule.ts';
import { startCollectiveThread } from '../../test/support/collective-thread.ts';

export interface StepMemberOptions {
  readonly natsUrl: string;
  readonly rank: number;
  readonly members: number;
  /** Holds job.yaml. */
  readonly folder: string;
  readonly warmSteps: number;
  readonly steps: number;
}

/** CPU milliseconds of each step. The frozen prefix's time is prorated to one micro-batch. */
export interface StepTimes {
  readonly prefix: number[];
  readonly rest: number[];
}

/** Token IDs that are in every language model's vocabulary. */
const tokensMax = 50_000;

const { natsUrl, rank, members, folder, warmSteps, steps } = JSON.parse(process.argv[2] as string) as StepMemberOptions;
const jobText = await readFile(path.join(folder, 'job.yaml'), 'utf8');
const cache = cacheDirectory(process.env);
const prepared = await prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: cache });
const { job, graph, weights, manifest } = prepared;
const [prepared0] = prepared.stages;
if (!prepared0) throw new Error('the job has no stage');
const { stage, trainable } = prepared0;

const engine = await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 });
const modality = modalityOf(job.task);
const settings = job.model.preprocessing;
const model = engine.loadModel(graph, weights, modality.toInput(settings));
const classes = Math.max(1, manifest.classes.length);
const program = model.stageProgram({
  trainable: trainable.map(({ name }) => name),
  seed: job.train.seed,
  blockSize,
  microBatch: stage.microBatch,
  task: job.task,
  loss: job.train.loss,
});
const { layout } = program;
const state: TrainState = new Map();
enterStage(state, trainable, { optimizer: stage.optimizer, reset: false, source: weights });
const roles = new Map(trainable.map(({ name, role }) => [name, role]));
const rule: UpdateRule = {
  optimizer: stage.optimizer,
  rateFactors: layout.entries.map(() => 1),
  roles: layout.entries.map(({ name }) => roles.get(name) as WeightRole),
  l2: 0,
  l2sp: 0,
  pretrained: new Map(),
  clipNorm: null,
  emaDecay: null,
  stage: { index: 0, name: stage.name },
};

const incarnationOf = (member: number): string => (member + 1).toString(16).padStart(16, '0');
const thread = startCollectiveThread({
  natsUrl,
  uid: 'bench',
  runToken: '00000000000000b1',
  incarnation: incarnationOf(rank),
  name: `member-${rank}`,
});
const { collective } = thread;
await collective.open({
  generation: {
    number: 1,
    firstStep: 1,
    members: Array.from({ length: members }, (_, i) => ({ incarnation: incarnationOf(i), name: `member-${i}` })),
    shardOwners: Array.from({ length: members }, (_, shard) => shard),
  },
  stage: 0,
  rank,
  layout,
  tensorSet: '1'.padStart(64, '0'),
  shards: members,
});

const inputs = blockSize * modality.inputShape(settings).reduce((product, size) => product * size, 1);
const rows = new Uint8Array(Int32Array.from({ length: inputs }, () => randomInt(tokensMax)).buffer);
const labels = Float32Array.from({ length: stage.microBatch }, (_, i) => i % classes);
const present = new Float32Array(stage.microBatch).fill(1);
const sampleIds = Array.from(labels, (_, i) => `sample-${rank}-${i}`);
const now = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};
const times: StepTimes = { prefix: [], rest: [] };
for (let step = 1; step <= warmSteps + steps; step++) {
  const start = now();
  const features = program.features(rows).subarray(0, stage.microBatch * program.partition.boundaryFloats);
  const middle = now();
  const batch = { features, labels, weights: present, sampleIds, epoch: 0 };
  const sums = program.gradients(batch, collective.gradientAt(0));
  const contribution = { shard: rank, count: stage.microBatch, weight: stage.microBatch, ...sums };
  const reduced = await collective.exchange({ step, acknowledgedSyncPoint: 0, shards: [contribution] });
  applyUpdate(state, layout, { rule, reduced, learningRate: stage.learningRate });
  model.writeWeights(new Map([...state].map(([name, { shape, value }]) => [name, { shape, data: value }])));
  if (step <= warmSteps) continue;
  times.prefix.push(((middle - start) * stage.microBatch) / blockSize);
  times.rest.push(now() - middle);
}
process.send?.(times);
await collective.close();
await thread.close();
