import assert from 'node:assert/strict';
import { it } from 'node:test';
import { regularStages } from '@thaw/schedule/resolved-stage.ts';
import { parseJobFile } from '../parse.ts';
import { resolveStages } from '../resolve.ts';

for (const [clips, field, intervals] of [
  [200_000, 'task=videoClassification', 12],
  [48_000, 'trainers.replicas=4', 3],
  [47_999, 'task=videoClassification', undefined],
  [2000, 'train.schedule.validationInterval=1000', 2],
  [2000, 'train.schedule.validationInterval=5000', 1],
  [200_000, 'task=imageClassification', undefined],
] as const) {
  it(`a LoRA epoch on ${clips} samples with ${field} has ${intervals ?? 'no'} intervals`, () => {
    const text = "task: videoClassification\nmodel: 'hf:a/b'\ndata: 'file:clips'";
    const { spec } = parseJobFile(text, 'job.yaml', ['train.schedule.preset=lp-lora', field]).job;
    const stages = resolveStages(spec, { blocks: 24, labels: { names: ['a', 'b'], values: new Uint32Array(clips) } });
    assert.deepEqual(
      regularStages(stages).map(({ subsetValidation }) => subsetValidation?.intervals),
      [undefined, intervals],
    );
  });
}

it('validationInterval is refused in a job without a LoRA stage', () => {
  const text = "task: videoClassification\nmodel: 'hf:a/b'\ndata: 'file:clips'";
  const fields = ['train.schedule.preset=linear-probe', 'train.schedule.validationInterval=100'];
  assert.throws(() => parseJobFile(text, 'job.yaml', fields), { code: 'JobInvalid', message: /validationInterval/ });
});
