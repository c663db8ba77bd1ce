// Runs every preset through job preparation, the core's directives and the real training loop. The golden file records
// each step's update of each layer. With SGD and a summed gradient of 1, the update equals the learning rate. The norms
// that `auto` ranks blocks by are fixed here; packages/training/step/rank-blocks.test.ts tests their measurement.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { shardTrainSet } from '@thaw/common/data/shards.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { directiveMessage } from '@thaw/coordinator/core/membership/directive.ts';
import type { TrainWork } from '@thaw/coordinator/core/state/state.ts';
import { aPlan, JobDriver } from '@thaw/coordinator/testing/builders.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { rankableBlocks } from '@thaw/graph/stages/ranked.ts';
import type { Preset } from '@thaw/job/schema/train.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { openImageReader } from '@thaw/tasks/modalities/images/open-reader.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { noFeatureCounts } from '@thaw/training/cache/feature-counts.ts';
import { FeatureStore } from '@thaw/training/cache/feature-store.ts';
import { memoryRows } from '@thaw/training/cache/tiers/memory-rows.ts';
import { noCheckpoints } from '@thaw/training/checkpoints/checkpoints.ts';
import { singleMemberGeneration } from '@thaw/training/collective/single-member.ts';
import { createRowSource } from '@thaw/training/data/row-source.ts';
import type { CommsLink } from '@thaw/training/link/comms-link.ts';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import type { JobContext } from '@thaw/training/stage/job-context.ts';
import { stageFeatures } from '@thaw/training/stage/stage-features.ts';
import { createStages, type StageRuntime } from '@thaw/training/stage/stage-runtime.ts';
import { trainEpoch } from '@thaw/training/step/epoch.ts';
import { epochData } from '@thaw/training/step/epoch-data.ts';
import type { EpochWork } from '@thaw/training/step/epoch-work.ts';
import { createStepGradients } from '@thaw/training/step/step-gradients.ts';
import { imageSettingsOf } from '../support/fixtures/image-settings.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { aTinyJob, writeTinyJob } from '../support/fixtures/tiny-job.ts';

const presets: readonly Preset[] = ['linear-probe', 'lp-ft', 'ulmfit', 'fastai', 'full', 'auto'];
const golden = path.join(import.meta.dirname, 'preset-schedules.golden.txt');
const folder = await temporaryFolder({ after });

before(async () => {
  await writeTinyJob(folder, { images: { perClass: 12, size: 8 } });
});

/**
 * Two epochs of four steps per stage, at a learning rate of 0.1. One shard of small images suffices, because their
 * values have no effect.
 */
function prepared(preset: Preset): Promise<PreparedJob> {
  const optimizer = { adam: undefined, sgd: { learningRate: 0.1 } };
  const spec = {
    model: { input: { size: 8 } },
    data: { shards: 1 },
    train: { microBatch: 8, optimizer, schedule: { preset, epochs: 2, stages: undefined } },
    trainers: { max: 1, engine: 'cpu' },
  };
  return prepareJob({ jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir: folder, cacheDirectory: folder });
}

/** How much each layer's tensors fell in one step. Layers that stayed are left out. */
type Moves = ReadonlyMap<string, number>;

interface TrainedStage {
  readonly name: string;
  readonly entry: TrainWork;
  readonly steps: Moves[];
}

/** All weights are reset to 0 before each step, so they equal exactly that step's update afterwards. */
async function trainedStages({ job, graph, weights, manifest, dataRoot, plan }: PreparedJob): Promise<TrainedStage[]> {
  const source: Weights = new Map(
    [...weights].map(([name, { shape, data }]) => [name, { shape, data: new Float32Array(data.length) }]),
  );
  const shards = shardTrainSet(manifest, job.data.shards);
  const context: JobContext = { job, graph, source, manifest, dataRoot, shards };
  const { stages, model, link } = await openedStages(context);
  const nothingTrained = await stages.snapshot().encode();
  const generation = singleMemberGeneration(shards.length, 'trainer-0');
  const trained: TrainedStage[] = [];
  const trainStep = async (train: TrainWork, step: number): Promise<Moves> => {
    stages.restore(nothingTrained, 'the state without training');
    const runtime = stages.enter(train.stage, { resetOptimizer: train.resetOptimizer, revision: step });
    const directive = { ...train, restoring: [], transfer: null, firstStep: step, lastStep: step };
    const work = {
      term: 1,
      revision: step,
      generation,
      rank: 0,
      context,
      link,
      checkpoints: noCheckpoints,
      directive,
      runtime,
      now: () => 0,
      turn: async () => undefined,
      log: { debug: () => undefined },
      applied: () => undefined,
    };
    await trainEpoch({ ...work, data: epochData(work), ...unitGradients(runtime) });
    return movesOf(graph.layers, model.readWeights([...source.keys()]));
  };
  // The first epoch of every stage is its best one. No stage is rolled back.
  const kept = plan.stages.map(({ onWorse: _, ...stage }) => stage);
  const play = new JobDriver(aPlan({ shards: shards.length, replicas: 1, stages: kept })).gather(1);
  for (; play.kind() !== 'finish'; play.reportAll([9, 8, 7, 6, 5, 4, 3, 2])) {
    if (play.kind() === 'rankBlocks') answerRanked(play, graph);
    if (play.kind() !== 'train') continue;
    stages.setBlockOrder(directiveMessage(play.state)?.rankedBlocks ?? []);
    const { train } = play.work('train');
    if (trained.length === train.stage)
      trained.push({ name: job.stages[train.stage]?.name ?? '', entry: train, steps: [] });
    for (let step = train.firstStep; step <= train.lastStep; step++) {
      trained.at(-1)?.steps.push(await trainStep(train, step));
    }
  }
  return trained;
}

/** The block furthest from the output has the largest gradient: the other way round than `last(n)` would have it. */
function answerRanked(play: JobDriver, graph: Graph): void {
  const blocks = rankableBlocks(graph).map(({ name }, fromOutput) => ({
    block: name,
    gradient: 1 + fromOutput,
    weights: 1,
  }));
  for (const [from, report] of play.reports()) {
    play.dispatch({ kind: 'report', from, report: { ...report, ranked: { count: 8, blocks } } });
  }
}

async function openedStages(context: JobContext) {
  const { job, graph, source, manifest, dataRoot } = context;
  const preprocessing = imageSettingsOf(job);
  const engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const model = engine.loadModel(graph, source, imageInput(preprocessing));
  const board = progressBoard(newBoardBuffer());
  const link: Pick<CommsLink, 'board' | 'check' | 'interruptible' | 'observe'> = {
    board,
    check: () => {},
    interruptible: (work) => work,
    observe: () => {},
  };
  const log = { warn: () => {}, info: () => {} } as unknown as Logger;
  const reader = openImageReader({ settings: preprocessing, augment: [] });
  const rows = createRowSource({
    manifest,
    root: dataRoot,
    reader,
    seed: job.train.seed,
    blockSize,
    onBad: (samples) => assert.deepEqual(samples, []),
  });
  const features = stageFeatures({
    context,
    model,
    engineClass: engine.engineClass,
    store: new FeatureStore({ memory: memoryRows(1e8) }),
    counts: noFeatureCounts(),
    reader,
    loadBlock: rows.loadBlock,
    board,
    log,
  });
  return { stages: createStages({ context, model, link, features, log }), model, link };
}

/** Stands in for the all-reduce: whatever the shards have computed, the sum over them is 1 for every element. */
function unitGradients({ layout }: StageRuntime): Pick<EpochWork, 'collective' | 'gradients'> {
  const collective: EpochWork['collective'] = {
    exchange: async ({ step, shards }) => ({
      step,
      sums: new Int32Array(layout.length).fill(1),
      exponents: new Int32Array(layout.entries.length),
      weight: 1,
      count: shards.reduce((sum, { count }) => sum + count, 0),
      loss: 1,
      statistics: new BigInt64Array(0),
      nonFinite: [],
      acknowledgedSyncPoint: 0,
      seconds: { announce: 0, reduce: 0 },
      bytes: { sent: 0, received: 0 },
    }),
  };
  return { collective, gradients: createStepGradients({ gradientAt: () => new Float32Array(layout.length) }) };
}

function movesOf(layers: readonly Layer[], values: Weights): Moves {
  const moves = new Map<string, number>();
  for (const { path: layer, weights } of layers) {
    const trainable = weights.filter(({ role }) => !role.startsWith('moving'));
    const fell = new Set(
      trainable.flatMap(({ name }) => [...(values.get(name)?.data ?? [])].map((value) => 0 - value)),
    );
    assert.ok(fell.size <= 1, `the elements of ${layer} moved by different amounts: ${[...fell].join()}`);
    const [rate = 0] = fell;
    if (rate !== 0) moves.set(layer, rate);
    const statistics = weights.filter(({ role }) => role.startsWith('moving'));
    for (const { name } of statistics)
      assert.ok(
        values.get(name)?.data.every((value) => value === 0),
        `${name} moved`,
      );
  }
  return moves;
}

/** A table a stage: a row for each layer, from the output down, a column for each step. */
function asTable(stage: TrainedStage, { graph }: PreparedJob): string {
  const { name, entry, steps } = stage;
  const restored = Number.parseInt(entry.restoreDigest.replace(/^sha256:e*/, '') || '0', 16) + 1;
  const from =
    entry.stageFirstStep === 1 ? 'the source' : entry.restoreDigest === '' ? 'the last epoch' : `epoch ${restored}`;
  const rows = graph.layers
    .filter(({ weights }) => weights.length > 0)
    .toReversed()
    .map((layer) => {
      const tensors = layer.weights.filter(({ role }) => !role.startsWith('moving'));
      const names = tensors.map((tensor) => tensor.name.slice(layer.path.length + 1)).join(' ');
      const rates = steps.map((moves) => moves.get(layer.path));
      return row(
        `${layer.path} (${names})`,
        rates.map((rate) => (rate === undefined ? '.' : text(rate))),
      );
    });
  const head = row(
    `stage "${name}", from ${from}; step`,
    steps.map((_, i) => String(entry.stageFirstStep + i)),
  );
  return [head, ...rows].join('\n');
}

function row(name: string, cells: readonly string[]): string {
  return `${name.padEnd(46)}${cells.map((cell) => cell.padStart(11)).join('')}`;
}

function text(rate: number): string {
  const rounded = Number(rate.toPrecision(5));
  return rounded < 1e-4 ? rounded.toExponential() : String(rounded);
}

test("each schedule preset's trainable layers and learning rates match the golden file at every step", async () => {
  const tables: string[] = [];
  for (const preset of presets) {
    const job = await prepared(preset);
    const stages = await trainedStages(job);
    tables.push([preset, ...stages.map((stage) => asTable(stage, job))].join('\n\n'));
  }
  const found = `${tables.join('\n\n\n')}\n`;
  if (process.env.UPDATE_GOLDEN === '1') await writeFile(golden, found);
  assert.equal(found, await readFile(golden, 'utf8'));
});
