// The instance segmentation and keypoint examples versus a simple baseline, and versus torchvision's Mask R-CNN and
// Keypoint R-CNN on the same backbone, at equal and at four times the CPU time. pycocotools scores all of them and must
// agree with Thaw's report. Runs with two and four trainers, one of them killed, must then be bitwise identical to a
// single trainer. Takes 15 minutes per example.
// Usage: `node --import tsx bench/detection/rcnn.ts [object-masks] [poses]`

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleDolls } from '@thaw/datasets/examples/dolls.ts';
import { exampleScenes } from '@thaw/datasets/examples/scenes.ts';
import { assertBitwiseIdentical, reportIn } from '../../test/support/determinism.ts';
import { oneOf } from '../../test/support/endless-run.ts';
import { hubFolder } from '../../test/support/hub-logits.ts';
import { eventsOf, runThaw, startThaw, until } from '../../test/support/thaw-process.ts';
import { detectionPython } from '../../test/support/torch.ts';
import { inFolder } from '../text/text-accuracy.ts';
import { timedRun } from './timed-run.ts';

const examples = {
  'object-masks': { kind: 'segm', metric: 'maskMap', network: 'timm/resnet50.a1_in1k', dataIn: exampleScenes },
  poses: { kind: 'keypoints', metric: 'keypointMap', network: 'timm/resnet18.a1_in1k', dataIn: exampleDolls },
};

const python = await detectionPython();
assert.ok(typeof python !== 'string', String(python));

type Run = Awaited<ReturnType<typeof timedRun>>;

async function requireSameBits({ job, options, report }: Run, trainers: number): Promise<void> {
  const out = path.join(options.cwd, `by-${trainers}`);
  const thaw = await startThaw(['run', job, '--fresh', '--json', '--trainers', `${trainers}`, '--out', out], options);
  await until(thaw, () => eventsOf(thaw.stdout()).find(({ kind }) => kind === 'epochEvaluated'));
  if (trainers > 2) process.kill(await oneOf(thaw, 'trainer'), 'SIGKILL');
  const { status, said } = await thaw.ended;
  assert.equal(status, 0, said);
  const found = await reportIn(out);
  assertBitwiseIdentical(found, report);
  assert.equal(found.generations > 1, trainers > 2);
  console.log(
    `${job}: ${found.weightsDigest.slice(0, 15)} with ${trainers} trainers in ${found.generations} generations`,
  );
}

const wanted = process.argv.slice(2);
for (const [example, { kind, metric, network, dataIn }] of Object.entries(examples)) {
  if (wanted.length > 0 && !wanted.includes(example)) continue;
  await inFolder(async (folder) => {
    const data = await dataIn(cacheDirectory(process.env));
    const run = await timedRun(example, folder);
    const predicted = await runThaw(['predict', 'one', path.join(data, 'test'), '--json', '--score', '0'], run.options);
    const answers = path.join(folder, 'answers.jsonl');
    await writeFile(answers, predicted.stdout);
    const args = [kind, data, answers, await hubFolder(network, folder), String(run.seconds)];
    const said = await python.run(path.join(import.meta.dirname, 'rcnn.py'), args);
    const rows = JSON.parse(said) as Record<string, { map: number; map50: number }>;
    const own = { map: run.test[metric] as number, map50: run.test[`${metric}50`] as number };
    console.log(`${example}: ${JSON.stringify(own)} in the report, after ${run.seconds.toFixed(0)} s of CPU time`);
    for (const [name, row] of Object.entries(rows)) console.log(`  ${name}: ${JSON.stringify(row)}`);
    for (const key of ['map', 'map50'] as const) assert.ok(Math.abs((rows.Thaw?.[key] as number) - own[key]) < 1e-6);
    for (const trainers of [2, 4]) await requireSameBits(run, trainers);
  });
}
