// The CPU time to score one depth of a head search from its stored features, versus the same ridge regressions in NumPy on
// one thread. The features are synthetic, in the shape of V-JEPA 2's. Computing and reading them is not included.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { searchFoldCount } from '@thaw/common/data/search-samples.ts';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { clipPoolings, poolClip } from '@thaw/graph/head-search/clip-pooling.ts';
import { predictLabels, probeAccuracy } from '@thaw/tasks/probes/probe-score.ts';
import { pythonWith } from '../../test/support/python.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { spreadOf } from '../harness/statistics.ts';

interface Scored {
  readonly seconds: number;
  readonly accuracy: number;
}

export interface HeadSearchResult extends Record<'thaw' | 'numpy', Scored> {
  readonly pooling: string;
  readonly features: number;
}

const shape = [4, 2, 2, 1024];
const [clips, classes, penalty] = [2000, 40, 1];
/** The class means' share of a feature, which makes the accuracies neither chance nor perfect. */
const signal = 0.07;

export async function benchHeadSearch({ passes = 3 }: BenchmarkOptions, print: Print): Promise<HeadSearchResult[]> {
  const python = await requirePython(pythonWith(['numpy==2.4.6']));
  const stream = keyedStream(0, 'initialise', 'head');
  const noise = () => new Float32Array(shape.reduce((a, b) => a * b)).map(() => stream.uniform());
  const means = Array.from({ length: classes }, noise);
  const samples = Array.from({ length: clips }, (_, i) => ({
    stored: noise().map((value, at) => value + signal * (means[i % classes]?.[at] as number)),
    labels: [i % classes],
    fold: Math.floor((i * searchFoldCount) / clips),
  }));
  return inFolder(async (folder) => {
    await writeFile(
      path.join(folder, 'features'),
      samples.map(({ stored }) => viewBytes(stored)),
    );
    const [labels, folds] = [samples.flatMap((one) => one.labels), samples.map((one) => one.fold)];
    const results: HeadSearchResult[] = [];
    for (const pooling of clipPoolings) {
      const [thaw, numpy]: [Scored[], Scored[]] = [[], []];
      for (let pass = 0; pass < passes; pass++) {
        const before = process.cpuUsage();
        const examples = samples.map(({ stored, ...rest }) => ({
          ...rest,
          features: poolClip(stored, shape, pooling),
        }));
        const predictions = await predictLabels(examples, classes, { penalty, pause: async () => undefined });
        const { user, system } = process.cpuUsage(before);
        thaw.push({ seconds: (user + system) / 1e6, accuracy: probeAccuracy(examples, predictions) });
        numpy.push(
          await runPeer(python, 'video/head_search.py', folder, { folder, shape, pooling, labels, folds, penalty }),
        );
      }
      const features = poolClip(noise(), shape, pooling).length;
      results.push({ pooling, features, thaw: medianOf(thaw), numpy: medianOf(numpy) });
      print(JSON.stringify(results.at(-1)));
    }
    return results;
  });
}

function medianOf(runs: readonly Scored[]): Scored {
  return { ...(runs[0] as Scored), seconds: spreadOf(runs.map(({ seconds }) => seconds)).median };
}
