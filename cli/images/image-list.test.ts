import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { programSources } from '@thaw/common/system/program-list.ts';
import { compiledPrograms } from '../../packages/setup/programs.mjs';
import { images, thawImage, trainerImage } from './image-list.ts';

test('every compiled program ships in at least one container image', () => {
  const programs = new Set(images.flatMap((image) => image.programs));
  assert.deepEqual([...programs].sort(), Object.keys(programSources).sort());
  const foreign = thawImage.programs.filter((name) => /^@thaw\/train(er|ing)\//.test(programSources[name]));
  assert.deepEqual(foreign, ['loading', 'preprocessor']);
});

test('a container image has every program that its own programs start, except those of local runs', () => {
  const { folder } = compiledPrograms();
  const missing = images.flatMap(({ name, programs }) =>
    programs.flatMap((program) => {
      const code = readFileSync(path.join(folder, `${program}.program.cjs`), 'utf8');
      const started = new Set(code.match(/(?<=programFile\(")\w+/g));
      return [...started]
        .filter((one) => !programs.some((own) => own === one))
        .map((one) => `${name}: ${program} starts ${one}`);
    }),
  );
  assert.deepEqual(missing.sort(), [
    'thaw-trainer: cli starts coordinator',
    'thaw: cli starts inference',
    'thaw: cli starts trainer',
  ]);
});

test("container images expose Thaw's programs as commands, but not its internal worker scripts", () => {
  assert.equal(thawImage.commands.get('thaw-coordinator'), 'coordinator');
  assert.equal(thawImage.commands.get('thaw-preprocessor'), 'preprocessor');
  assert.deepEqual(Object.fromEntries(trainerImage.commands), { thaw: 'cli', 'thaw-trainer': 'trainer' });
  assert.ok(!thawImage.commands.has('thaw-digests'));
});

test('the default command (CMD) of each container image is a program installed in that image', () => {
  for (const { commands, command } of images) assert.ok(commands.has(command), command);
});
