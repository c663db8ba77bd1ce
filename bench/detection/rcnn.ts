// The instance segmentation and keypoint examples versus torchvision's Mask R-CNN and Keypoint R-CNN on the same
// backbone, at equal and at four times the CPU time. pycocotools scores all of them and must agree with Thaw's report.

import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleDolls } from '@thaw/datasets/examples/dolls.ts';
import { exampleScenes } from '@thaw/datasets/examples/scenes.ts';
import { hubFolder } from '../../test/support/hub-logits.ts';
import { visionPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { requirePython, runScript } from '../harness/peer.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { runCommand, testMetric, timedExample } from '../harness/thaw-run.ts';

const examples = {
  'object-masks': { kind: 'segm', metric: 'maskMap', network: 'timm/resnet50.a1_in1k', dataIn: exampleScenes },
  poses: { kind: 'keypoints', metric: 'keypointMap', network: 'timm/resnet18.a1_in1k', dataIn: exampleDolls },
};

export interface RcnnResult {
  readonly example: string;
  /** CPU time of Thaw's whole command. */
  readonly cpuSeconds: number;
  /** By method. */
  readonly scores: Readonly<Record<string, { readonly map: number; readonly map50: number }>>;
}

export async function benchRcnn({ cases }: BenchmarkOptions, print: Print): Promise<RcnnResult[]> {
  for (const [example, { kind, metric, network, dataIn }] of namedCases(examples, cases)) {
    const python = await requirePython(visionPython());
    await inFolder(async (folder) => {
      const data = await dataIn(cacheDirectory(process.env));
      const run = await timedExample(example, folder);
      const predicted = await runCommand(
        ['predict', 'one', path.join(data, 'test'), '--json', '--score', '0'],
        run.options,
      );
      const answers = path.join(folder, 'answers.jsonl');
      await writeFile(answers, predicted.stdout);
      const args = [kind, data, answers, await hubFolder(network, folder), String(run.cpuSeconds)];
      const scores = await runScript<RcnnResult['scores']>(python, 'detection/rcnn.py', args);
      const own = { map: testMetric(run.report, metric), map50: testMetric(run.report, `${metric}50`) };
      print(`${example}: ${JSON.stringify(own)} in the report, after ${run.cpuSeconds.toFixed(0)} s of CPU time`);
      for (const [method, score] of Object.entries(scores)) print(`  ${method}: ${JSON.stringify(score)}`);
      for (const key of ['map', 'map50'] as const)
        assert.ok(Math.abs((scores.Thaw?.[key] as number) - own[key]) < 1e-6);
      await saveResult<RcnnResult>('rcnn', { example, cpuSeconds: run.cpuSeconds, scores }, ['example']);
    });
  }
  return readResults('rcnn');
}
