import assert from 'node:assert/strict';
import { test } from 'node:test';
import { programSources } from '@thaw/common/system/program-list.ts';
import { images, thawImage, trainerImage } from './image-list.ts';

test('every program that setup compiles is in an image, and no engine is beside the coordinator', () => {
  const programs = new Set(images.flatMap((image) => image.programs));
  assert.deepEqual([...programs].sort(), Object.keys(programSources).sort());
  const foreign = thawImage.programs.filter((name) => programSources[name].startsWith('@thaw/trainer/'));
  assert.deepEqual(foreign, []);
});

test('on PATH are the programs that pods start, and none of their threads', () => {
  assert.equal(thawImage.commands.get('thaw-coordinator'), 'coordinator');
  assert.deepEqual(Object.fromEntries(trainerImage.commands), { thaw: 'cli', 'thaw-trainer': 'trainer' });
  assert.ok(!thawImage.commands.has('thaw-lookalikes'));
});

test('each image starts a command that it has', () => {
  for (const { commands, command } of images) assert.ok(commands.has(command), command);
});
