// Recomputes a detector's precision and recall from the output of `thaw predict`, without Thaw's matching code.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import type { Boxes } from '@thaw/common/labels/label.ts';
import { dataSpecOf } from '@thaw/datasets/data-spec.ts';
import { indexDataset } from '@thaw/datasets/index-dataset.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import type { Report } from '@thaw/results/report.ts';
import { runThaw } from './thaw-process.ts';

type Edges = readonly [left: number, top: number, right: number, bottom: number];
type Printed = { class: string; score: number } & ({ box: Edges } | { start: number; end: number });

/** Asserts that the report in `out` describes the predictions for the test set of `jobFile`. Both are in `folder`. */
export async function assertReportMatchesPredictions(folder: string, jobFile: string, out: string): Promise<void> {
  const read = (...names: string[]) => readFile(path.join(folder, ...names), 'utf8');
  const spec = dataSpecOf(parseJobFile(await read(jobFile), jobFile).job.spec);
  const { manifest, root } = await indexDataset(spec, {
    baseDirectory: folder,
    cacheDirectory: path.join(folder, 'index'),
  });
  const files = Array.from(manifest.sets.test.paths, (file) => path.resolve(root, file));
  const { stdout, said } = await runThaw(['predict', out, ...files, '--json'], { cwd: folder });
  let [labeled, predicted, correct] = [0, 0, 0];
  for (const line of stdout.trim().split('\n')) {
    const { file, objects, moments } = JSON.parse(line);
    const { boxes } = unpackAnnotations(manifest.sets.test.regions?.at(files.indexOf(file)) as Uint8Array) as Boxes;
    const unmatched = new Set(boxes);
    labeled += boxes.length;
    for (const one of ((objects ?? moments) as Printed[]).sort((a, b) => b.score - a.score)) {
      const [match] = [...unmatched]
        .filter(({ label, edges }) => manifest.classes[label] === one.class && iou(one, edges) >= 0.5)
        .sort((a, b) => iou(one, b.edges) - iou(one, a.edges));
      predicted += 1;
      if (match && unmatched.delete(match)) correct += 1;
    }
  }
  assert.ok(correct > 0, said);
  assert.deepEqual((JSON.parse(await read(out, 'report.json')) as Report).test.operatingPoint, {
    threshold: JSON.parse(await read(out, 'thresholds.json')).confidence,
    isTuned: true,
    precision: correct / predicted,
    recall: correct / labeled,
    labeled,
    predicted,
    correct,
  });
}

function iou(printed: Printed, [left, top, right, bottom]: Edges): number {
  const [x, y, width, height] = 'box' in printed ? printed.box : [printed.start, 0, printed.end - printed.start, 1];
  const across = Math.max(0, Math.min(x + width, right) - Math.max(x, left));
  const down = Math.max(0, Math.min(y + height, bottom) - Math.max(y, top));
  return (across * down) / (width * height + (right - left) * (bottom - top) - across * down);
}
