// Object detection quality at equal CPU time: Thaw's example versus transformers' DETR on the same images.

import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleScenes } from '@thaw/datasets/examples/scenes.ts';
import { detectionPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print, reportFailure } from '../harness/benchmark.ts';
import { requirePython, runScript } from '../harness/peer.ts';
import { testMetric, timedExample } from '../harness/thaw-run.ts';

export async function benchDetr(_: BenchmarkOptions, print: Print): Promise<object[]> {
  const python = await requirePython(detectionPython());
  const scenes = await exampleScenes(cacheDirectory(process.env));
  const { report, cpuSeconds } = await inFolder((folder) => timedExample('find-objects', folder));
  const thaw = { map50: testMetric(report, 'map50') };
  const detr = await runScript<{ map50: number; steps: number }>(python, 'detection/detr.py', [
    scenes,
    String(cpuSeconds),
  ]);
  print(
    `mAP50 after ${cpuSeconds.toFixed(0)} s of CPU time: Thaw ${thaw.map50.toFixed(3)}, DETR ${detr.map50.toFixed(3)}`,
  );
  if (thaw.map50 <= detr.map50) reportFailure("expected a higher mAP50 than DETR's");
  return [{ cpuSeconds, thaw, detr }];
}
