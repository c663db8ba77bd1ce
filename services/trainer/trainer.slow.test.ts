// Runs a whole trainer on the tiny job, directive by directive. Every path to the end of an epoch must be bitwise
// identical to uninterrupted training.

import assert from 'node:assert/strict';
import { cp, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, type TestContext, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { Evaluate__Output } from '@thaw/proto/gen/thaw/v1/Evaluate.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import { preparedTinyJob } from '@thaw/training/testing/prepared-tiny-job.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeImages } from '../../test/support/fixtures/tiny-images.ts';
import { natsServerFile, startNatsServer } from '../../test/support/nats-server.ts';
import { skipWithoutTensorflow } from '../../test/support/tensorflow.ts';
import { directedTrainer, memberAt, type ServedJob, servedJob } from './testing/directed-trainer.ts';

const skip = await skipWithoutTensorflow();
const broker = natsServerFile();
const folder = await temporaryFolder({ after });
let prepared: PreparedJob;
let served: ServedJob;

before(async () => {
  await writeImages(path.join(folder, 'old'), { classes: ['0', '4'], perClass: 2, seed: 2 });
  prepared = await preparedTinyJob(folder, { retention: { source: 'file:old' } });
  served = await servedJob(prepared, path.join(folder, 'blobs'));
});

/** A trainer with the cache shared by these tests, so that the determinism check runs once. */
function aTrainer(context: TestContext, options: Parameters<typeof directedTrainer>[2] = {}, job = served) {
  return directedTrainer(context, job, { cacheDirectory: path.join(folder, 'cache'), diskBytes: 0, ...options });
}

/** An epoch of the head, which has three steps. */
function epoch(number: number, changes: Partial<Train__Output> = {}): { train: Train__Output } {
  const firstStep = 3 * number + 1;
  const steps = { firstStep, epochFirstStep: firstStep, lastStep: firstStep + 2, stageFirstStep: 1 };
  const state = { restoreDigest: '', restoring: [], resetOptimizer: false, priorSums: null, transfer: null };
  return { train: { stage: 0, epoch: number, checkpointMember: 0, ...steps, ...state, ...changes } };
}

function evaluation(split: string, changes: Partial<Evaluate__Output> = {}): { evaluate: Evaluate__Output } {
  const usual = { stage: 0, epoch: 0, partOwners: [0], restoreDigest: '', temperatures: [], prompts: [] };
  return { evaluate: { ...usual, split, isForThresholds: false, isOfBest: false, ...changes } };
}

const resultOf = ({ trained }: Report__Output) => [trained?.appliedStep, trained?.stateDigest, trained?.sums];
const halt = { halt: { reason: '' } };
const store = { store: { member: 0 } };
const pair = { number: 9, members: [0, 1].map(memberAt), shardOwners: [0, 1], firstStep: 2 };

test('a trainer runs a whole job: it reports ready, trains an epoch, stores a checkpoint and finishes', {
  skip,
}, async (context) => {
  const { ask, sent, ended, board } = await aTrainer(context);
  const { term, revision, trained } = await ask(epoch(0));
  const { engineClass, stageProbeDigests, metricsPort } = sent[0]?.ready ?? {};
  assert.deepEqual([engineClass?.engine, stageProbeDigests?.length, metricsPort], ['tensorflow', 2, 9400]);
  assert.deepEqual([term, revision, trained?.appliedStep, trained?.frozenIntact], [1, 1, 3, true]);
  assert.deepEqual([trained?.sums?.count, trained?.sums?.stepsSkipped, board.phase()], [24, 0, 'idle']);
  const { stored } = await ask(store);
  const snapshot = sent.find(({ checkpointTaken }) => checkpointTaken)?.checkpointTaken;
  assert.deepEqual([snapshot?.step, snapshot?.digest, snapshot?.bytes], [3, stored?.digest, stored?.bytes]);
  assert.deepEqual((await ask(halt)).halted, { appliedStep: 3, sums: trained?.sums, stateBytes: stored?.bytes });
  assert.deepEqual((await ask({ store: { member: 1 }, generation: pair })).stored, { digest: '', bytes: 0 });
  assert.deepEqual((await ask({ finish: { outcome: 'Succeeded', reason: '' } })).finished, {});
  assert.equal(await ended, 'Succeeded');
});

test('features cached only on disk count as disk hits, not memory hits', { skip }, async (context) => {
  const cacheDirectory = await temporaryFolder(context);
  const { ask } = await aTrainer(context, { cacheDirectory, featureBytes: 0, diskBytes: 2 ** 24 });
  await ask(epoch(0));
  const { features } = await ask(epoch(1));
  assert.deepEqual([features?.memoryHits, features?.diskHits, features?.misses], [0, 24, 0]);
});

test('a trainer reports feature cache statistics separately for each epoch', { skip }, async (context) => {
  const { ask, observed } = await directedTrainer(context, served);
  const [{ features: first }, { features: second }] = [await ask(epoch(0)), await ask(epoch(1))];
  assert.ok(first && second);
  assert.deepEqual([first.computed, first.memoryHits, first.diskHits, first.misses], [27, 24, 0, 0]);
  assert.deepEqual([second.computed, second.memoryHits, second.read, second.writtenBytes], [0, 24, 2 * 24 - 27, 0]);
  assert.ok(first.writtenBytes > 0 && first.memoryBytes > 0);
  const last = observed.findLast((one) => one.kind === 'features');
  assert.deepEqual(last?.hits, { memory: 24, disk: 0, shared: 0, pixels: 0 });
  assert.deepEqual(last?.bytes, { memory: second.memoryBytes, written: first.writtenBytes });
});

test('an epoch that is paused, canceled or restored from a checkpoint ends like an uninterrupted epoch', {
  skip,
}, async (context) => {
  const { ask, direct, requestHalt, sent } = await aTrainer(context);
  const first = resultOf(await ask(epoch(0)));
  const { stored } = await ask(store);
  const second = resultOf(await ask(epoch(1)));
  assert.notEqual(second[1], first[1]);
  assert.deepEqual(resultOf(await ask(epoch(1, { restoreDigest: stored?.digest ?? '' }))), second);
  const reset = await ask(epoch(1, { restoreDigest: stored?.digest ?? '', resetOptimizer: true }));
  assert.notEqual(reset.trained?.stateDigest, second[1]);

  requestHalt([2]);
  const { halted, trained } = await ask(epoch(0, { restoreDigest: sourceState }));
  assert.deepEqual([halted?.appliedStep, halted?.sums?.count, trained], [1, 8, undefined]);
  const forOthers = { restoreDigest: sourceState, restoring: [1] };
  assert.deepEqual(
    resultOf(await ask(epoch(0, { firstStep: 2, priorSums: halted?.sums ?? null, ...forOthers }))),
    first,
  );

  const reports = sent.filter(({ report }) => report).length;
  direct(epoch(1));
  assert.deepEqual(resultOf(await ask(epoch(0, { restoreDigest: sourceState }))), first);
  assert.equal(sent.filter(({ report }) => report).length, reports + 1, 'what was overtaken is never reported');
});

test('a trainer evaluates its assigned samples with its latest weights, or with a checkpoint on request', {
  skip,
}, async (context) => {
  const job = { ...prepared.job, data: { ...prepared.job.data, testViews: { clips: 1, crops: 2 } } };
  const { ask } = await aTrainer(context, {}, await servedJob({ ...prepared, job }, path.join(folder, 'blobs')));
  const partsOf = async (work: Parameters<typeof ask>[0]) => (await ask(work)).evaluated?.parts;
  const [untrained, old] = [await partsOf(evaluation('validation')), await partsOf(evaluation('retention'))];
  assert.deepEqual([untrained?.map(({ count }) => count), old?.map(({ count }) => count)], [[3], [4]]);
  assert.deepEqual(await partsOf({ ...evaluation('test', { partOwners: [1] }), generation: pair }), []);
  await ask(epoch(0));
  assert.notDeepEqual(await partsOf(evaluation('validation')), untrained);
  assert.deepEqual(await partsOf(evaluation('retention')), old, 'training the head does not affect the previous task');
  await ask(epoch(1, { stage: 1, stageFirstStep: 4 }));
  assert.notDeepEqual(await partsOf(evaluation('retention', { stage: 1 })), old);
  assert.deepEqual(await partsOf(evaluation('validation', { restoreDigest: sourceState })), untrained);
  const { halted } = await ask(halt);
  assert.deepEqual([halted?.appliedStep, halted?.sums], [0, null], 'a restored state stands at no step');
  const rows: unknown[] = [];
  for (const changes of [{}, { isForThresholds: true }, { temperatures: [2] }]) {
    rows.push((await ask(evaluation('validation', changes))).features?.memoryHits);
  }
  assert.deepEqual(rows, [3, 6, 6], 'what is fitted to the result sees both test views');
  await assert.rejects(ask(evaluation('test', { partOwners: [0, 0] })), /1 evaluation blocks, 2 owners/);
});

test('ranking layers for unfreezing does not change the training result', { skip }, async (context) => {
  const { ask } = await aTrainer(context);
  const straight = resultOf(await ask(epoch(0)));
  const { ranked } = await ask({ rankBlocks: { restoreDigest: sourceState } });
  assert.deepEqual([ranked?.count, ranked?.blocks.map(({ block }) => block)], [24, ['block3', 'block2', 'block1']]);
  assert.deepEqual(resultOf(await ask(epoch(0))), straight);
});

test('features extracted by one trainer are reused by another through the shared cache', {
  skip,
}, async (context) => {
  const sharing = { ...served, welcome: { ...served.welcome, sharedFolder: await temporaryFolder(context) } };
  const [first, second] = [await aTrainer(context, {}, sharing), await aTrainer(context, {}, sharing)];
  const extract = { ...epoch(0), chunks: 1 };
  first.direct({ extract });
  assert.deepEqual((await first.extract()).finished, []);
  const { finished, features } = await first.extract(0);
  assert.deepEqual([finished, features?.computed], [[0], 24 + 3 + 3]);
  second.direct({ extract });
  assert.deepEqual((await second.extract()).finished, [0]);
  assert.equal((await second.ask(epoch(0))).features?.computed, 0);
});

test('a sample that cannot be decoded is reported and left out', { skip }, async (context) => {
  const dataFolder = await temporaryFolder(context);
  await cp(prepared.dataRoot, dataFolder, { recursive: true });
  const { ids, paths, labels } = prepared.manifest.sets.validation;
  await writeFile(path.join(dataFolder, paths.at(1) as string), 'no picture');
  const sets = { ...prepared.manifest.sets, validation: { ids, paths, labels, byteLengths: [] } };
  const unread = await servedJob({ ...prepared, manifest: { ...prepared.manifest, sets } }, path.join(folder, 'blobs'));
  const { ask, sent, observed } = await aTrainer(context, { dataFolder }, unread);
  const [part] = (await ask(evaluation('validation'))).evaluated?.parts ?? [];
  assert.deepEqual([part?.count, part?.badSamples], [2, 1]);
  const bad = sent.flatMap(({ badSamples }) => badSamples?.samples ?? []).map(({ split, id }) => [split, id]);
  assert.deepEqual(bad, [['validation', ids.at(1)]]);
  assert.deepEqual(
    observed.filter(({ kind }) => kind === 'badSample'),
    [{ kind: 'badSample', set: 'validation' }],
  );
});

test("training is bitwise identical to a single trainer's when a second trainer joins mid-epoch", {
  skip: skip || (broker === null && 'set-up has not fetched nats-server'),
}, async (context) => {
  const server = await startNatsServer(broker as string);
  const job = { ...served, welcome: { ...served.welcome, natsUrl: server.url } };
  const [first, joining] = [await aTrainer(context, {}, job), await aTrainer(context, { member: 1 }, job)];
  context.after(() => server.stop());
  const straight = resultOf(await first.ask(epoch(0)));
  const prepare = epoch(0);
  assert.deepEqual((await joining.ask({ prepare, generation: pair })).prepared, {});
  assert.equal(joining.board.get('prepared'), 0, 'it joins without computing features');
  const partBytes = 2048;
  first.requestHalt([1]);
  const { halted } = await first.ask(epoch(0, { restoreDigest: sourceState }));
  assert.ok(halted && halted.stateBytes > partBytes);
  const transfer = { member: 0, receiving: [1], bytes: halted.stateBytes, partBytes };
  const rest = { ...epoch(0, { firstStep: 2, priorSums: halted.sums, transfer }), generation: pair };
  const reports = await Promise.all([first.ask(rest), joining.ask(rest)]);
  assert.deepEqual(reports.map(resultOf), [straight, straight]);
  assert.equal(reports[1].features?.computed, 12, 'each sample of its shard is computed once');
  const stateReceived = [first, joining].map(({ sent }) => sent.filter(({ report }) => report?.stateReceived).length);
  assert.deepEqual(stateReceived, [0, 1]);
  for (const { ask } of [first, joining]) await ask({ finish: { outcome: 'Succeeded', reason: '' } });
});

test('a trainer rejects a model with an unknown format version or wrongly shaped weights', async (context) => {
  const name = 'head/output/bias';
  const withBias = (length: number) => new Map([...prepared.weights, [name, { shape: [length], data: new Float32Array(length) }]]); // biome-ignore format: one line of thought
  const refused = [
    [{ graph: { ...prepared.graph, version: 99 } }, { code: 'VersionUnknown', message: /^the graph has version 99;/ }],
    [{ weights: withBias(4) }, { code: 'ModelInvalid', message: `${name}: found shape 4; expected 3` }],
  ] as const;
  for (const [changes, error] of refused) {
    const job = await servedJob({ ...prepared, ...changes } as PreparedJob, path.join(folder, 'blobs'));
    await assert.rejects((await aTrainer(context, {}, job)).ended, error);
  }
});

/** The tiny job with these changes. */
function servedWith(changes: Partial<PreparedJob>): Promise<ServedJob> {
  return servedJob({ ...prepared, ...changes }, path.join(folder, 'blobs'));
}

test("a paused trainer's leftover gradients do not affect training after a checkpoint is restored", {
  skip,
}, async (context) => {
  const { ask, requestHalt, board } = await aTrainer(context);
  const fromSource = { restoreDigest: sourceState };
  await ask(epoch(0));
  const microBatches: number[] = [];
  for (const shards of [0, 1, 2]) {
    const before = board.get('ticks');
    requestHalt([shards]);
    await ask(epoch(0, fromSource));
    while (board.phase() !== 'idle') await turn();
    microBatches.push(board.get('ticks') - before);
  }
  assert.deepEqual(microBatches, [2, 2, 4]);
  const restored = epoch(0, { ...fromSource, firstStep: 2 });
  assert.deepEqual(resultOf(await ask(restored)), resultOf(await ask(restored)));
});

test('a trainer reuses a cached evaluation of the pretrained model only if weights and data are unchanged', {
  skip,
}, async (context) => {
  const ofSource = evaluation('test', { restoreDigest: sourceState });
  const { ask } = await aTrainer(context);
  const { evaluated } = await ask(ofSource);
  const again = await ask(ofSource);
  assert.deepEqual([again.evaluated, again.features?.memoryHits], [evaluated, 0]);
  assert.deepEqual((await ask(evaluation('test'))).evaluated, evaluated);
  await ask(epoch(0));
  assert.notDeepEqual((await ask(evaluation('test'))).evaluated, evaluated);

  const { sets } = prepared.manifest;
  const manifest = { ...prepared.manifest, sets: { ...sets, test: sets.validation } };
  const other = await aTrainer(context, {}, await servedWith({ manifest }));
  assert.notDeepEqual((await other.ask(ofSource)).evaluated, evaluated);
});

test("a trainer applies the job's gradientPrecision and emaDecay settings", {
  skip,
}, async (context) => {
  const trainedWith = async (changes: Partial<PreparedJob['job']>) => {
    const { ask } = await aTrainer(context, {}, await servedWith({ job: { ...prepared.job, ...changes } }));
    return { ...(await ask(epoch(0))).trained, ...(await ask(evaluation('validation'))).evaluated };
  };
  const { train, stages } = prepared.job;
  const plain = await trainedWith({});
  const coarse = await trainedWith({ train: { ...train, gradientPrecision: 'int16' } });
  const averaged = await trainedWith({ stages: stages.map((stage) => ({ ...stage, emaDecay: 0.5 })) });
  assert.notEqual(coarse.stateDigest, plain.stateDigest);
  assert.deepEqual(averaged.sums, plain.sums);
  assert.notDeepEqual(averaged.parts, plain.parts);
});

test('batch norm statistics are re-estimated once at the start of a stage, not in every epoch', {
  skip,
}, async (context) => {
  const stages = prepared.job.stages.slice(0, 1).map((stage) => ({ ...stage, batchNorm: 'adapt' as const }));
  const { ask, board } = await aTrainer(context, {}, await servedWith({ job: { ...prepared.job, stages } }));
  const preparedFor = async (work: Parameters<typeof ask>[0]): Promise<number> => {
    const before = board.get('prepared');
    await ask(work);
    return board.get('prepared') - before;
  };
  // The pass reads all samples to train on. Then their features are computed, with those of the validation set.
  assert.deepEqual([await preparedFor(epoch(0)), await preparedFor(epoch(1))], [24 + 27, 0]);
});

test("evaluating the best epoch's weights on the test set leaves the current training state unchanged", {
  skip,
}, async (context) => {
  const plain = await aTrainer(context);
  await plain.ask(epoch(0));
  const [first, firstTest] = [await plain.ask(store), await plain.ask(evaluation('test'))];
  await plain.ask(epoch(1));
  const [last, lastTest] = [await plain.ask(store), await plain.ask(evaluation('test'))];
  assert.notDeepEqual(lastTest.evaluated, firstTest.evaluated);

  const { ask, sent } = await aTrainer(context);
  const best = { epoch: 0, member: 0, isTested: true };
  await ask(epoch(0));
  await ask({ ...epoch(1), best });
  assert.deepEqual((await ask({ ...evaluation('test', { isOfBest: true }), best })).evaluated, firstTest.evaluated);
  assert.deepEqual((await ask({ ...store, best })).stored, last.stored);
  assert.equal(sent.findLast(({ bestStored }) => bestStored)?.bestStored?.digest, first.stored?.digest);
});
