// Object detection quality at equal CPU time: Thaw's example versus transformers' DETR on the same images. Takes about
// ten minutes on two idle cores, and downloads 5 GB of packages the first time.
// Usage: `node --import tsx bench/detection/detr.ts`

import assert from 'node:assert/strict';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleScenes } from '@thaw/datasets/examples/scenes.ts';
import { detectionPython } from '../../test/support/torch.ts';
import { inFolder } from '../text/text-accuracy.ts';
import { timedRun } from './timed-run.ts';

const python = await detectionPython();
assert.ok(typeof python !== 'string', String(python));
const scenes = await exampleScenes(cacheDirectory(process.env));
await inFolder(async (folder) => {
  const { test, seconds } = await timedRun('find-objects', folder);
  const own = test.map50 as number;
  const said = await python.run(path.join(import.meta.dirname, 'detr.py'), [scenes, String(seconds)]);
  const { map50, steps } = JSON.parse(said.trim().split('\n').at(-1) ?? '') as { map50: number; steps: number };
  console.log(
    `after ${seconds.toFixed(0)} s of CPU time: Thaw mAP50 ${own.toFixed(3)}, DETR ${map50.toFixed(3)} (${steps} steps)`,
  );
  assert.ok(own > map50);
});
