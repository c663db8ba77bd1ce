// Runs a frozen V-JEPA 2 once over 450 clips of 16 x 112 x 112, then measures the cost of a second task on the cached
// features. --folder keeps the job and its features for feature-grid.ts.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { stringify } from 'yaml';
import { reportIn } from '../../test/support/determinism.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { watchResourceUsage } from '../../test/support/resource-usage.ts';
import { startThaw, type ThawOptions } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, type Print, reportFailure } from '../harness/benchmark.ts';

const everything = '{precision: float32}';
/** The second task has nine directions instead of five kinds of motion. */
const directions = ['--set', 'data.columns.label=move'];
const job = {
  task: 'videoClassification',
  model: {
    source: 'hf:facebook/vjepa2-vitl-fpc64-256',
    input: { frames: 16, framesPerSecond: 15, size: 112 },
    head: [{ attentivePooling: {} }],
  },
  data: { source: 'example:camera-moves', split: { group: 'scene' }, shards: 2 },
  train: { microBatch: 8, schedule: { preset: 'linear-probe', epochs: 10 } },
  trainers: { replicas: 1 },
};

export async function benchFeatureReuse(options: BenchmarkOptions, print: Print): Promise<object[]> {
  return inFolder(async (folder) => {
    const cache = path.join(folder, 'cache');
    const location = { cwd: folder, env: { THAW_CACHE: existsSync(cache) ? cache : await ownCache(cache) } };
    await writeFile(path.join(folder, 'job.yaml'), stringify(job));
    // Every reduced form is derived from the features of this pass.
    const first = await timed('first task', ['--set', `model.features=${everything}`], location, print);
    const reduced = await timed('first task with default features', [], location, print);
    const second = await timed('second task', directions, location, print);
    print(
      `the second task's stages take 1/${(first.stageCpuSeconds / second.stageCpuSeconds).toFixed(0)} of the first task's CPU time`,
    );
    assert.equal(second.computed, 0);
    if (first.stageCpuSeconds < 50 * second.stageCpuSeconds)
      reportFailure('the second task takes more than 1/50 of the CPU time');
    return [first, reduced, second];
  }, options.folder);
}

/** Runs the job, and prints the CPU time of all its processes before, during and after its stages and test. */
async function timed(what: string, more: readonly string[], location: ThawOptions, print: Print) {
  const run = await startThaw(['run', 'job.yaml', '--out', 'out', '--overwrite', '--json', ...more], location);
  const marks = new Map<string, number>();
  const { processorSeconds: total } = watchResourceUsage(run, ({ processorSeconds }) => {
    for (const kind of ['stageStarted', 'tested']) {
      if (!marks.has(kind) && run.stdout().includes(`"${kind}"`)) marks.set(kind, processorSeconds());
    }
  });
  const { status, said } = await run.ended;
  assert.equal(status, 0, said);
  const [begun = 0, tested = 0] = marks.values();
  const { test, featureCache } = await reportIn(path.join(location.cwd, 'out'));
  const [start, stages, end] = [begun, tested - begun, total() - tested].map((seconds) => seconds.toFixed(1));
  const { computed = 0, writtenBytes = 0 } = featureCache ?? {};
  print(
    `${what}: start ${start} s, stages and test ${stages} s, export ${end} s; ${computed} clips computed, ` +
      `${(writtenBytes / 1e6).toFixed(1)} MB stored; accuracy ${test.accuracy}`,
  );
  return { what, cpuSeconds: total(), stageCpuSeconds: tested - begun, computed };
}
