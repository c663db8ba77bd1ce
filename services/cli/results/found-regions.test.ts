import assert from 'node:assert/strict';
import { test } from 'node:test';
import { foundRegions } from './found-regions.ts';

test('pictures are drawn for models that find something in them, and masks and scores for those that have some', async () => {
  const refused = async (task: string, options: object): Promise<string> =>
    foundRegions({ task } as never, options, '/').then(
      () => '',
      ({ message }: Error) => message.split(':')[0] as string,
    );
  for (const [task, options, option] of [
    ['imageClassification', {}, ''],
    ['imageClassification', { draw: 'a' }, '--draw'],
    ['tokenClassification', { draw: 'a' }, '--draw'],
    ['objectDetection', { masks: 'a' }, '--masks'],
    ['instanceSegmentation', { draw: 'a', masks: './a' }, '--masks'],
    ['imageClassification', { score: 0 }, '--score'],
    ['semanticSegmentation', { score: 0.5 }, '--score'],
  ] as const) {
    assert.equal(await refused(task, options), option, `${task} ${Object.keys(options)}`);
  }
  assert.equal(await foundRegions({ task: 'imageClassification' } as never, {}, '/'), null);
});
