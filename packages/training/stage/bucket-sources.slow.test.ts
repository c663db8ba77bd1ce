import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { contextOfJob } from '@thaw/inference/process/measure-times.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { openTextChunker } from '@thaw/tasks/modalities/texts/chunk-texts.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../../../test/support/fixtures/tiny-job.ts';
import { entityChanges, textClassChanges, writeTinyTexts } from '../../../test/support/fixtures/tiny-texts.ts';
import { skipWithoutTensorflow } from '../../../test/support/tensorflow.ts';
import { noFeatureCounts } from '../cache/feature-counts.ts';
import { FeatureStore } from '../cache/feature-store.ts';
import type { SampleRef } from '../cache/level.ts';
import { memoryRows } from '../cache/tiers/memory-rows.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { sentJob } from '../testing/prepared-tiny-job.ts';
import { programOptions } from './job-context.ts';
import { loadJobModel } from './load-job-model.ts';
import { microBatchOf } from './micro-batch.ts';
import { stageFeatures } from './stage-features.ts';

const skip = await skipWithoutTensorflow();
const stageOf = (name: string, ...trainable: string[]) => ({ name, trainable: ['head/**', ...trainable], epochs: 1 });

/** Opens the first stage of a job on 60 texts of 4 to 30 tokens, with a sequence length of 32. */
async function openStage(test: TestContext, changes: Fields, { memoryBytes = 2 ** 26, ...spec }: Fields) {
  const folder = await temporaryFolder(test);
  await writeTinyTexts(folder);
  const rows = Array.from({ length: 60 }, (_, i) => {
    const text = `${10 + i} ${'abc de '.repeat(4).slice(0, 1 + (i % 27))}`.trim();
    return JSON.stringify({
      text,
      ...(changes === entityChanges ? { entities: [[0, 2, 'N']] } : { label: `c${i % 2}` }),
    });
  });
  await writeFile(path.join(folder, 'rows.jsonl'), rows.join('\n'));
  const { model } = entityChanges;
  const jobText = aTinyJob({
    spec: { ...changes, model, data: { source: 'file:rows.jsonl' }, trainers: { engine: 'tensorflow' }, ...spec },
  });
  const prepared = await prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: folder });
  const context = contextOfJob(sentJob(prepared));
  const { stages } = context.job;
  const loaded = await loadJobModel(context, { onBad: () => undefined });
  const trainable = selectTrainable(context.graph, (stages[0] as ResolvedStage).select).tensors.map(({ name }) => name);
  const program = loaded.model.stageProgram(programOptions(context, { trainable, microBatch: 4 }));
  const [store, board] = [
    new FeatureStore({ memory: memoryRows(Number(memoryBytes)) }),
    progressBoard(newBoardBuffer()),
  ];
  const counts = noFeatureCounts();
  const { engineClass } = loaded.engine;
  const features = stageFeatures({ ...loaded, context, engineClass, store, counts, board, log: { info() {} } }).open(
    { index: 0, stages, cuts: widestCuts(context.graph, stages) },
    { program, previousTask: null },
    { checkCanceled: async () => undefined, onFull: () => undefined },
  );
  test.after(() => loaded.model.dispose());
  const { source } = features;
  const refs = Array.from(context.manifest.sets.train.ids, (_, index): SampleRef => ({ set: 'train', index, view: 0 }));
  const gradientOf = async (batch: readonly SampleRef[]) => {
    await source.prepare(batch);
    const microBatch = microBatchOf(context, { refs: batch, ...source.rows(batch, 4), microBatch: 4, epoch: 0 });
    return { ...program.gradients(microBatch), length: microBatch.length };
  };
  return { source, store, board, counts, refs, gradientOf };
}

const lastBlock = { train: { schedule: { stages: [stageOf('last', 'last(1)')] } } };

for (const changes of [textClassChanges, entityChanges]) {
  test(`bucketing texts by length shrinks the feature cache without changing the gradients (${changes.task})`, {
    skip,
  }, async (t) => {
    const short = await openStage(t, changes, lastBlock);
    const withoutBuckets: typeof openTextChunker = (options) => openTextChunker({ ...options, mayBucket: false });
    t.mock.method(textModality as Required<typeof textModality>, 'openChunker', withoutBuckets);
    const full = await openStage(t, changes, lastBlock);
    for (const { source, refs } of [short, full]) await source.fill(refs);
    assert.ok(short.store.memory.bytes < 0.7 * full.store.memory.bytes);
    assert.deepEqual([short.board.get('done'), short.board.get('total')], [short.refs.length, short.refs.length]);
    const lengths = new Set<number | undefined>();
    for (let start = 0; start < short.refs.length; start += 3) {
      const batch = short.refs.slice(start, start + 3);
      const [found, expected] = [await short.gradientOf(batch), await full.gradientOf(batch)];
      const largest = Math.max(...expected.gradient.map(Math.abs));
      const error = Math.max(...found.gradient.map((value, i) => Math.abs(value - (expected.gradient[i] as number))));
      assert.ok(error < 1e-4 * largest, `${error} of ${largest}`);
      lengths.add(found.length);
    }
    assert.ok(lengths.size >= 3, `${[...lengths]}`);
  });
}

test("a text's features do not depend on the other texts in the batch", { skip }, async (t) => {
  const [together, alone] = [
    await openStage(t, textClassChanges, lastBlock),
    await openStage(t, textClassChanges, lastBlock),
  ];
  await together.source.fill(together.refs.toReversed());
  for (const ref of alone.refs) {
    await alone.source.prepare([ref]);
    assert.deepEqual(alone.source.rows([ref], 1), together.source.rows([ref], 1));
  }
});

test('a feature cache with limited space gives priority to the features of the current training stage', {
  skip,
}, async (t) => {
  const train = { schedule: { stages: [stageOf('head'), stageOf('last', 'last(1)')] } };
  const { source, refs, counts, store } = await openStage(t, textClassChanges, { train, memoryBytes: 8000 });
  await source.fill(refs);
  assert.ok(store.memory.bytes > 6000);
  await source.prepare(refs);
  assert.deepEqual([counts.misses, counts.memoryHits], [0, refs.length]);
});
