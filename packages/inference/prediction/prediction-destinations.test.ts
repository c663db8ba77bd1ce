import assert from 'node:assert/strict';
import { it } from 'node:test';
import { folderWith } from '../../../test/support/fixtures/temporary-folder.ts';
import type { InferenceContext } from '../inference-context.ts';
import { protectInferenceInputs } from '../outputs/protect-inference-inputs.ts';
import { drawingDestinations } from './prediction-destinations.ts';

for (const [task, option, names, isRefused] of [
  ['objectDetection', 'draw', ['in/a.png'], true],
  ['semanticSegmentation', 'masks', ['in/a.png'], true],
  ['objectDetection', 'draw', ['in/b.jpg'], false],
  ['actionDetection', 'draw', ['in/moments.csv'], true],
  ['actionDetection', 'draw', ['in'], true],
] as const) {
  it(`--${option} into the folder of ${names} is ${isRefused ? 'refused' : 'accepted'} for ${task}`, async (test) => {
    const cwd = await folderWith(test, { 'in/a.png': 'a', 'in/b.jpg': 'b', 'in/moments.csv': 'path,start,end,label' });
    const context = { world: { cwd }, listedFiles: new Set() } as InferenceContext;
    const samples = names.map((name) => ({ name, file: name }));
    const destinations = await drawingDestinations(context, { task } as never, { [option]: 'in' }, samples);
    const checking = protectInferenceInputs(context, destinations, { model: 'out', names });
    await (isRefused ? assert.rejects(checking, { code: 'OutputConflict' }) : checking);
  });
}
