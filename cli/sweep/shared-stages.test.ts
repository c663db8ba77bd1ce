import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nothingShared, SharedStages } from './shared-stages.ts';

test('a sweep trial waits while another trial trains an identical first stage', async () => {
  const stages = new SharedStages({ sharedStages: 1, early: ['data.augment'] });
  const begun: string[] = [];
  const enter = async (name: string, augment: string) => {
    const shared = await stages.enter({ settings: { 'data.augment': augment, 'train.seed': name } });
    begun.push(name);
    return shared;
  };
  const first = await enter('a', 'flip');
  const waiting = enter('b', 'flip');
  await enter('c', 'crop');
  first.reached(0);
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(begun, ['a', 'c']);
  first.reached(1);
  assert.deepEqual([first.stagesLed, (await waiting).stagesLed], [1, 0]);
  await enter('d', 'flip');
  assert.deepEqual(begun, ['a', 'c', 'b', 'd']);
});

test('sweep trials start without waiting if they have no training stage in common', async () => {
  const stages = new SharedStages({ sharedStages: 0, early: [] });
  assert.equal(await stages.enter({ settings: {} }), nothingShared);
  assert.equal(await stages.enter({ settings: {} }), nothingShared);
});
