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
  [230_000, 400, 'task=videoClassification', undefined],
  [230_000, 400, 'train.schedule.headSamples=20000', { train: 20_000, validation: 4000 }],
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
  const [bounded, , fallback] = stagesOf(39_000, 10, 'data.shards=8', 'train.schedule.headSamples=20000');
  const [[small], [whole]] = [stagesOf(20_000, 10, 'data.shards=8'), stagesOf(39_000, 10, 'data.shards=8')];
  assert.deepEqual(bounded, { ...small, sampleLimit: bounded?.sampleLimit });
  assert.deepEqual(
    [fallback?.sampleLimit, fallback?.skipsAdapters, fallback?.onEnter],
    [undefined, true, 'restoreBest'],
  );
  assert.ok(Math.abs(Number(fallback?.learningRate) / Number(whole?.learningRate) - 1) < 0.05);
});

for (const [clips, epochs] of [
  [48_000, 8],
  [230_000, 4],
] as const) {
  it(`LoRA on ${clips} clips starts from the head of linear-probe, which trains for ${epochs} epochs`, () => {
    const [[head], [probe]] = [stagesOf(clips, 40), stagesOf(clips, 40, 'train.schedule.preset=linear-probe')];
    assert.deepEqual([head?.length, head?.curve, head?.advanceOn], [{ kind: 'epochs', epochs }, 'cosine', null]);
    assert.deepEqual(head, { ...probe, views: 'plain', skipsAdapters: true });
  });
}

it("a long head stage starts at three times the default rate, unless it is the job file's", () => {
  const rateOf = (...set: string[]) => stagesOf(48_000, 40, 'data.shards=8', ...set)[0]?.learningRate;
  const attentive = ['train.schedule.preset=linear-probe', 'model.head=[{attentivePooling: {heads: 4}}]'];
  assert.deepEqual(
    [rateOf(...attentive), rateOf(...attentive, 'train.optimizer.adam.learningRate=0.002')],
    [0.003, 0.002],
  );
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
