import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { globPattern } from '@thaw/common/text/glob.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { resolvedTinyJob } from '../../../test/support/fixtures/resolved-tiny-job.ts';
import { parseJobFile } from '../parse.ts';
import { resolveStages } from '../resolve.ts';
import type { Preset } from '../schema/train.ts';

const presets = ['linear-probe', 'last-blocks', 'lp-ft', 'ulmfit', 'fastai', 'full', 'auto'] as const;
const golden = path.join(import.meta.dirname, 'presets.golden.json');

function stagesOf(preset: string, epochs?: number): readonly ResolvedStage[] {
  return resolvedTinyJob({ spec: { train: { schedule: { preset, epochs, stages: undefined } } } }).stages;
}

const fastai = { spec: { train: { schedule: { preset: 'fastai', stages: undefined } } } };

test('every preset expands to the stages in the golden file', async () => {
  const expanded = Object.fromEntries(presets.map((preset) => [preset, stagesOf(preset)]));
  const text = `${JSON.stringify(expanded, null, 2)}\n`;
  if (process.env.UPDATE_GOLDEN) await writeFile(golden, text);
  assert.equal(text, await readFile(golden, 'utf8'));
});

test('the "last-blocks" preset runs the default training stage, then unfreezes the last one and two blocks', () => {
  const [usual] = resolvedTinyJob({ spec: { train: { schedule: undefined } } }).stages;
  const [first, ...others] = stagesOf('last-blocks');
  assert.deepEqual(first, usual);
  assert.deepEqual(
    others.map(({ select }) => select.at(-1)),
    ['last(1)', 'last(2)'],
  );
});

test('lp-ft trains the head, then all layers from the best checkpoint at a tenth of the learning rate', () => {
  const [first, second] = stagesOf('lp-ft');
  assert.deepEqual(first?.select, ['head/**']);
  assert.deepEqual(second?.select, ['head/**', 'backbone/**']);
  assert.equal(second?.learningRate, (first?.learningRate ?? 0) / 10);
  assert.equal(second?.onEnter, 'restoreBest');
});

test('ulmfit unfreezes one more block per stage until every block trains', () => {
  const stages = stagesOf('ulmfit');
  assert.deepEqual(
    stages.map(({ select }) => select.slice(1)),
    [[], ['last(1)'], ['last(2)'], ['last(3)']],
  );
  for (const { curve, layerDecay } of stages) assert.deepEqual([curve, layerDecay], ['slantedTriangular', 1 / 2.6]);
});

test('the fastai preset trains the head for one epoch, then all layers with discriminative learning rates', () => {
  for (const blocks of [1, 3, 17]) {
    const [frozen, all] = resolvedTinyJob(fastai, { facts: { blocks } }).stages;
    assert.deepEqual(frozen?.length, { kind: 'epochs', epochs: 1 });
    assert.equal(all?.learningRate, (frozen?.learningRate ?? 0) / 2);
    assert.ok(Math.abs((all?.layerDecay ?? 0) ** blocks - 0.01) < 1e-12);
  }
});

test('the auto preset trains the head, then unfreezes one block per stage in order of gradient norm', () => {
  const [head, ...ranked] = stagesOf('auto');
  assert.deepEqual(
    ranked.map(({ select }) => select),
    [1, 2, 3].map((count) => ['head/**', `ranked(${count})`]),
  );
  for (const { learningRate, onEnter, advanceOn } of ranked) {
    assert.equal(learningRate, (head?.learningRate ?? 0) / 10);
    assert.deepEqual([onEnter, advanceOn?.metric, advanceOn?.patience], ['restoreBest', 'loss', 3]);
  }
});

test('schedule.epochs sets the number of epochs in each stage of a preset', () => {
  for (const preset of presets) {
    // The first stage of fastai always has one epoch.
    const stages = stagesOf(preset, 7).slice(preset === 'fastai' ? 1 : 0);
    for (const { length } of stages) assert.deepEqual(length, { kind: 'epochs', epochs: 7 }, preset);
  }
});

test('for a model with a head, every preset trains the head in every stage', () => {
  for (const preset of presets) {
    for (const { select } of stagesOf(preset)) assert.ok(select.some((glob) => globPattern(glob).test('head/output')));
  }
});

const [images, texts] = ['imageClassification', 'languageModeling'];
const adapters = 'model.adapters.rank=2';

function stagesFor(task: string, preset: Preset, set: readonly string[] = [], blocks = 6): readonly ResolvedStage[] {
  const text = JSON.stringify({ task, model: 'hf:a/b', data: 'file:data', train: { schedule: { preset } } });
  return resolveStages(parseJobFile(text, 'job.yaml', set).job.spec, { blocks });
}

test('with adapters configured, presets train the adapters instead of backbone blocks', () => {
  const trained = (task: string, preset: Preset) =>
    stagesFor(task, preset, [adapters]).map(({ name, select }) => `${name}: ${select.join(' ')}`);
  assert.deepEqual(trained(images, 'linear-probe'), ['adapters: head/** adapters']);
  assert.deepEqual(trained(images, 'lp-ft'), ['head: head/**', 'adapters: head/** adapters']);
  assert.deepEqual(trained(texts, 'lp-ft'), ['adapters: adapters']);
  assert.deepEqual(trained(texts, 'full'), ['adapters: adapters']);
  for (const preset of ['linear-probe', 'lp-ft', 'fastai', 'full'] as const) {
    for (const task of [images, texts]) assert.equal(stagesFor(task, preset, [adapters]).at(-1)?.learningRate, 1e-3);
  }
});

test('for a language model, which has no separate head, every preset trains backbone blocks', () => {
  for (const preset of presets) {
    for (const { select } of stagesFor(texts, preset))
      assert.ok(select.length > 0 && !select.includes('head/**'), preset);
  }
  const [first] = stagesFor(texts, 'linear-probe');
  assert.deepEqual(
    [first?.select, first?.learningRate, first?.length],
    [['last(2)'], 3e-4, { kind: 'epochs', epochs: 3 }],
  );
  const [longer] = stagesFor(texts, 'linear-probe', ['epochs=20']);
  assert.deepEqual(longer?.length, { kind: 'epochs', epochs: 20 }, 'as many as the job asks for');
  for (const preset of ['ulmfit', 'last-blocks'] as const)
    assert.deepEqual(stagesFor(texts, preset)[0]?.select, ['last(1)']);
});

test('when training a classifier, stages that unfreeze backbone blocks use a min delta for early stopping', () => {
  const least = (task: string) =>
    stagesFor(task, 'last-blocks')
      .slice(1)
      .map(({ advanceOn }) => advanceOn?.minDelta);
  assert.deepEqual(least(images), [0.005, 0.005]);
  assert.deepEqual(least('regression'), [0, 0], 'numbers may be of any size');
});

test('a preset never has more unfreezing stages than the backbone has blocks', () => {
  for (const [preset, blocks, names] of [
    ['last-blocks', 0, ['head']],
    ['last-blocks', 1, ['head', 'last-block']],
    ['auto', 1, ['head', 'ranked-1']],
    ['auto', 6, ['head', 'ranked-1', 'ranked-2', 'ranked-3']],
  ] as const) {
    assert.deepEqual(
      stagesFor(images, preset, [], blocks).map(({ name }) => name),
      names,
    );
  }
});

test('the last-blocks and ulmfit presets lower the learning rate for language models', () => {
  const lastOf = (preset: Preset) => {
    const stage = stagesFor(texts, preset, ['train.optimizer.adam.learningRate=10']).at(-1);
    return [stage?.learningRate, Object(stage?.length).epochs, stage?.advanceOn];
  };
  assert.deepEqual(lastOf('last-blocks'), [0.3, 3, { metric: 'loss', mode: 'min', patience: 1, minDelta: 0.01 }]);
  assert.deepEqual(lastOf('ulmfit'), [3, 1, null]);
});

test('presets use task-specific early-stopping settings in every stage if the task defines them', () => {
  for (const preset of ['linear-probe', 'last-blocks', 'lp-ft', 'full', 'auto'] as const) {
    for (const { advanceOn } of stagesFor('actionDetection', preset))
      assert.deepEqual(advanceOn, { metric: 'momentMap', mode: 'max', patience: 15, minDelta: 0 }, preset);
  }
});
