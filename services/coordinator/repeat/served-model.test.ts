import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { readSafetensors, writeSafetensors } from '@thaw/common/tensors/safetensors.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { serveRun } from './served-link.ts';
import { saveTrainedTensors, withServed } from './served-model.ts';
import { nightly, once, runOf, writeRun } from './testing/some-runs.ts';

const [kernel, bias] = ['head/output/kernel', 'head/output/bias'];
const rules = { serve: 'ifBetter', metric: 'accuracy' };

/** A state whose tensors are each filled with one value. */
function aState(values: Readonly<Record<string, number>>): Uint8Array {
  const tensors = Object.entries(values).map(([name, value]) => {
    const [shape, length] = name.endsWith('kernel') ? [[4, 2], 8] : [[2], 2];
    return [name, { shape, data: new Float32Array(length).fill(value) }] as const;
  });
  return writeSafetensors(new Map(tensors), {});
}

function valuesIn(state: Uint8Array = new Uint8Array()) {
  const { tensors } = readSafetensors(state, 'the state');
  return Object.fromEntries([...tensors].map(([name, { data }]) => [name, data.at(-1)]));
}

/** Serves a first run, and returns a function that prepares a second one beside it. */
async function afterFirstRun(context: TestContext, first = nightly) {
  const folder = await temporaryFolder(context);
  const out = await writeRun(path.join(folder, runOf(1)), first);
  await saveTrainedTensors(out, aState({ [kernel]: 6, [bias]: 7, [`average/${bias}`]: 2, [`slot/m/${bias}`]: 9 }));
  await serveRun(path.join(folder, 'films'), runOf(1));
  return { out, second: (prepared: PreparedJob) => withServed(prepared, path.join(folder, runOf(2))) };
}

const withClasses = (...classes: string[]): PreparedJob => ({ ...nightly, manifest: { ...nightly.manifest, classes } });

function withModel(changes: Partial<PreparedJob['job']['model']>): PreparedJob {
  return { ...nightly, job: { ...nightly.job, model: { ...nightly.job.model, ...changes } } };
}

/** A model whose outputs are multiplied by `scale` and shifted by `offset`. */
function scaledBy(scale: number, offset: number): PreparedJob {
  const last = { path: 'head/scale', kind: 'Rescaling', config: { scale, offset }, inputs: ['head/output'] };
  const layers = [...nightly.graph.layers, { ...last, weights: [], outputShape: [2] }];
  const graph = { ...nightly.graph, layers, output: last.path };
  return { ...withModel({ head: [{ kind: 'rescaling', scale, offset }] }), graph };
}

it('the first run of a recurring job has no served model to compare against', async (context) => {
  const folder = await temporaryFolder(context);
  const out = path.join(folder, runOf(1));
  assert.equal(await withServed(once, out), once);
  assert.equal(await withServed(nightly, path.join(folder, 'films')), nightly);
  assert.deepEqual((await withServed(nightly, out)).plan.repeat, rules);
  const job = {
    ...nightly.job,
    repeat: { serve: 'always', keep: 1 },
    output: { ...nightly.job.output, metric: 'loss' },
  } as const;
  assert.deepEqual((await withServed({ ...nightly, job }, out)).plan.repeat, { serve: 'always', metric: 'loss' });
  await writeFiles(folder, { 'films/holiday.mp4': '' });
  await assert.rejects(withServed(nightly, out), { code: 'OutputConflict' });
});

it("a recurring job loads the served model's weights for comparison, even if the base model's path changed", async (context) => {
  const { second } = await afterFirstRun(context);
  const { plan, servedState } = await second(withModel({ source: 'file:moved' }));
  assert.deepEqual(plan.repeat, { ...rules, served: { run: runOf(1) } });
  assert.deepEqual(valuesIn(servedState), { [kernel]: 6, [bias]: 2 });
});

it('an incompatible served model is not tested, and the plan records the reason', async (context) => {
  const { out, second } = await afterFirstRun(context);
  const whyNot = async (prepared: PreparedJob): Promise<string> => {
    const { plan, servedState } = await second(prepared);
    assert.deepEqual([plan.repeat?.served?.run, servedState], [runOf(1), undefined]);
    return plan.repeat?.served?.unlike ?? '';
  };
  for (const [prepared, why] of [
    [withClasses('maybe', 'no'), /not trained .*"maybe"/],
    [withClasses('no'), /"yes" is no longer/],
    [withClasses('yes', 'no'), /order/],
    [{ ...nightly, modelDigest: digestOf('another') }, /pretrained model/],
    [withModel({ cut: 'input' }), 'its model.cut is "scale", not "input"'],
    [
      { ...nightly, job: { ...nightly.job, task: 'imageTagging' } },
      'its task is "imageClassification", not "imageTagging"',
    ],
  ] as const) {
    assertMatches(await whyNot(prepared), why);
  }
  await saveTrainedTensors(out, aState({ 'head/other/bias': 1 }));
  assert.match(await whyNot(nightly), /found head\/other\/bias \[2\]; expected no such tensor/);
  await rm(resultFiles(out).trained);
  assert.match(await whyNot(nightly), /tensors cannot be read/);
});

it("a served regression model is rescaled to the new run's label normalization for comparison", async (context) => {
  const { out, second } = await afterFirstRun(context, scaledBy(2, 9));
  // The served model predicts 2 (6 x + 2) + 9, which is 12 x + 13.
  for (const [scale, offset, values] of [
    [2, 9, { [kernel]: 6, [bias]: 2 }],
    [4, 1, { [kernel]: 3, [bias]: 3 }],
    [2, 5, { [kernel]: 6, [bias]: 4 }],
    [1, 9, { [kernel]: 12, [bias]: 4 }],
  ] as const) {
    assert.deepEqual(valuesIn((await second(scaledBy(scale, offset))).servedState), values);
  }
  await saveTrainedTensors(out, aState({ [bias]: 2 }));
  assert.deepEqual(valuesIn((await second(scaledBy(2, 9))).servedState), { [bias]: 2 });
  const { plan } = await second(scaledBy(4, 1));
  assertMatches(plan.repeat?.served?.unlike, new RegExp(`scale.* ${kernel}$`));
});

it('a label without a saved decision threshold gets 0.5 when the served model is tested', async (context) => {
  const tagging: PreparedJob = { ...nightly, job: { ...nightly.job, task: 'imageTagging' } };
  const { out, second } = await afterFirstRun(context, tagging);
  await writeFile(resultFiles(out).thresholds, JSON.stringify({ version: 1, thresholds: { yes: 0.25 } }));
  const { plan } = await second({ ...tagging, plan: { ...nightly.plan, calibrate: 'thresholds' } });
  assert.deepEqual(plan.repeat?.served, { run: runOf(1), thresholds: [0.5, 0.25] });
});

it("the saved copy of a served model's weights omits the training step from the metadata", async (context) => {
  const out = await temporaryFolder(context);
  await saveTrainedTensors(out, writeSafetensors(new Map(), { kind: 'thaw-state', version: '3', step: '8' }));
  const { metadata } = readSafetensors(await readFile(resultFiles(out).trained), 'what was kept');
  assert.deepEqual(metadata, { kind: 'thaw-state', version: '3', of: 'served' });
});
