import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseJobFile } from '../parse.ts';
import { resolveStages, selectionMetric } from '../resolve.ts';

function specOf(...set: string[]) {
  const text = "task: videoClassification\nmodel: 'hf:a/b'\ndata: 'file:clips'";
  return parseJobFile(text, 'job.yaml', ['train.schedule.preset=lp-lora', ...set]).job.spec;
}

function stagesOf(clips: number, classes: number, ...set: string[]) {
  const labels = { names: Array.from({ length: classes }, String), values: new Uint32Array(clips) };
  return resolveStages(specOf(...set), { blocks: 24, features: [512], labels });
}

for (const [clips, classes, field, limit] of [
  [230_000, 400, 'task=videoClassification', { train: 20_000, validation: 4000 }],
  [230_000, 700, 'task=videoClassification', { train: 35_000, validation: 7000 }],
  [40_000, 10, 'task=videoTagging', { train: 20_000, validation: 4000 }],
  [39_999, 10, 'task=videoClassification', undefined],
  [60_000, 700, 'task=videoClassification', undefined],
  [230_000, 400, 'task=imageClassification', undefined],
  [2100, 10, 'train.schedule.headSamples=700', { train: 700, validation: 1000 }],
  [230_000, 400, 'train.schedule.headSamples=230000', undefined],
] as const) {
  it(`the head of ${clips} clips in ${classes} classes with ${field} trains on ${limit?.train ?? 'all'}`, () => {
    const stages = stagesOf(clips, classes, field);
    assert.deepEqual(stages[0]?.sampleLimit, limit);
    assert.deepEqual(
      stages.map(({ isFallback }) => isFallback),
      [undefined, undefined, ...(limit ? [true] : [])],
    );
  });
}

it('the head stage is that of a dataset of its size, and the fallback has the rate of the whole dataset', () => {
  const [bounded, , fallback] = stagesOf(80_000, 10, 'data.shards=8');
  const [[small], [whole]] = [
    stagesOf(20_000, 10, 'data.shards=8'),
    stagesOf(80_000, 10, 'data.shards=8', 'train.schedule.headSamples=80000'),
  ];
  assert.deepEqual(bounded, { ...small, sampleLimit: bounded?.sampleLimit });
  assert.deepEqual(
    [fallback?.sampleLimit, fallback?.skipsAdapters, fallback?.onEnter],
    [undefined, true, 'restoreBest'],
  );
  assert.ok(Math.abs(Number(fallback?.learningRate) / Number(whole?.learningRate) - 1) < 0.05);
});

it("the LoRA stage's metric stays the job's", () => {
  assert.equal(selectionMetric(specOf(), stagesOf(230_000, 400)), 'accuracy');
});

for (const field of ['task=imageClassification', 'train.schedule.preset=linear-probe']) {
  it(`headSamples is refused with ${field}`, () => {
    assert.throws(() => specOf('train.schedule.headSamples=700', field), {
      code: 'JobInvalid',
      message: /headSamples/,
    });
  });
}
