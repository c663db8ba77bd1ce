// Measures the test metrics of `thaw run DATA` on real datasets, next to a standard recipe on the same split. A full run
// takes hours, so each result is saved when it is measured, and results that are not measured again are kept.

import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { guessJob } from '@thaw/datasets/guessing/guess-job.ts';
import { allFolds } from '@thaw/job/fold.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { metricsIn } from '@thaw/results/metric-text.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import type { Python } from '../../test/support/python.ts';
import { videoPython, visionPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { timedCommand } from '../harness/thaw-run.ts';
import { allDatasets, type Dataset, type DatasetSource, datasetNamed, fetchDataset, recipes } from './datasets.ts';
import { newDomainAccuracy, newDomainMethods } from './new-domain.ts';

type Scores = Readonly<Record<string, number>>;

interface Measurement {
  readonly model?: string;
  /** Test metrics for each seed. */
  readonly runs: readonly Scores[];
  /** CPU time with empty caches: of the first run, of a recipe's feature extraction, or of a recipe that reports it. */
  readonly cpuSeconds?: number;
}

export interface QualityResult extends Measurement {
  readonly dataset: string;
  /** `thaw`, `recipe`, one of newDomainMethods, or a model whose features logistic regression is fitted on. */
  readonly method: string;
}

interface Case {
  readonly dataset: Dataset;
  /** The dataset's folder. */
  readonly folder: string;
  /** An empty working directory. */
  readonly cwd: string;
}

/** The recipe for videos is the best of these backbones. */
export const videoBackbones: Readonly<
  Record<string, { readonly title: string; readonly frames: number; readonly size: number }>
> = {
  'hf:facebook/vjepa2-vitl-fpc64-256': { title: 'V-JEPA 2', frames: 8, size: 112 },
  'hf:microsoft/xclip-base-patch32': { title: 'X-CLIP', frames: 8, size: 224 },
  'hf:facebook/dinov2-small': { title: 'DINOv2', frames: 4, size: 224 },
};

export async function benchQuality(options: BenchmarkOptions, print: Print): Promise<QualityResult[]> {
  const { passes = 3, methods = ['thaw', 'recipe'] } = options;
  const chosen = options.datasets?.map(datasetNamed) ?? allDatasets;
  await inFolder(async (scratch) => {
    for (const dataset of chosen) {
      if (!('recipe' in dataset)) {
        await benchNewDomain(dataset, { ...options, cwd: scratch }, print);
        continue;
      }
      const isVideo = dataset.recipe === recipes.videos;
      const python = await requirePython(isVideo ? videoPython() : visionPython());
      const folder = await fetchDataset(dataset, python);
      for (const method of methods.flatMap((one) =>
        isVideo && one === 'recipe' ? Object.keys(videoBackbones) : one,
      )) {
        const given = { dataset, folder, cwd: await mkdtemp(path.join(scratch, `${dataset.name}-`)) };
        const measured =
          method === 'thaw'
            ? await runDefaults(given, passes, path.join(scratch, `${dataset.name}.cache`))
            : await runRecipe(given, python, method === 'recipe' ? undefined : method);
        print(`${dataset.name}, ${method}: ${JSON.stringify(measured)}`);
        await saveResult<QualityResult>('quality', { dataset: dataset.name, method, ...measured }, [
          'dataset',
          'method',
        ]);
      }
    }
  }, options.folder);
  return readResults('quality');
}

/** One seed is the default, because it takes two hours. */
async function benchNewDomain(
  dataset: DatasetSource,
  options: BenchmarkOptions & { readonly cwd: string },
  print: Print,
): Promise<void> {
  const { passes = 1, methods = Object.keys(newDomainMethods), cwd } = options;
  const python = await requirePython(videoPython());
  const data = path.join(await fetchDataset(dataset, python), dataset.data);
  for (const method of methods) {
    const runs: Scores[] = [];
    for (let seed = 1; seed <= passes; seed++)
      runs.push({ accuracy: await newDomainAccuracy(method, { data, cwd, python, seed }) });
    print(`${dataset.name}, ${method}: ${JSON.stringify(runs)}`);
    await saveResult<QualityResult>('quality', { dataset: dataset.name, method, runs }, ['dataset', 'method']);
  }
}

/**
 * Later seeds, folds and runs in the same `--folder` reuse the first run's cached features, and report its CPU time. Folds
 * are averaged by their number of test samples.
 */
async function runDefaults({ dataset, folder, cwd }: Case, seeds: number, cache: string): Promise<Measurement> {
  const time = `${cache}.seconds`;
  if (!existsSync(time)) {
    await rm(cache, { recursive: true, force: true });
    await ownCache(cache);
  }
  const where = { cwd, env: { THAW_CACHE: cache } };
  const folds = dataset.folds ? allFolds(dataset.folds).map((fold) => [`data.split.fold=${fold}`]) : [[]];
  const runs: Scores[] = [];
  for (let seed = 1; seed <= seeds; seed++) {
    const tests: Report['test'][] = [];
    for (const fold of folds) {
      const set = [`train.seed=${seed}`, ...fold];
      const out = path.join(cwd, `out-${seed}-${tests.length}`);
      const run = ['run', path.join(folder, dataset.data), '--trainers', '1', '--out', out];
      const { processorSeconds } = await timedCommand([...run, ...set.flatMap((field) => ['--set', field])], where);
      if (!existsSync(time)) await writeFile(time, processorSeconds.toFixed(0));
      tests.push((JSON.parse(await readFile(resultFiles(out).report, 'utf8')) as Report).test);
    }
    const total = tests.reduce((sum, { count }) => sum + count, 0);
    const mean = (name: string) =>
      tests.reduce((sum, test) => sum + (Number(metricsIn(test)[name]) * test.count) / total, 0);
    runs.push(Object.fromEntries(dataset.recipe.metrics.map((name) => [name, mean(name)])));
  }
  const { job } = parseJobFile(await readFile(path.join(cwd, 'data.yaml'), 'utf8'), 'data.yaml');
  return { model: job.spec.model.source, runs, cpuSeconds: Number(await readFile(time, 'utf8')) };
}

async function runRecipe(given: Case, python: Python, wanted?: string): Promise<Measurement> {
  const { dataset, folder, cwd } = given;
  const [script, data] = [`quality/${dataset.recipe.script}`, path.join(folder, dataset.data)];
  if (dataset.recipe !== recipes.classes) {
    const backbone = wanted && {
      model: wanted.replace(/^hf:/, ''),
      features: path.join(folder, `${path.basename(wanted)}.npz`),
      ...(videoBackbones[wanted] ?? { frames: 8, size: 224 }),
    };
    const { cpuSeconds, ...scores } = await runPeer<Scores>(python, script, cwd, { data, ...backbone });
    return { runs: [scores], ...(cpuSeconds !== undefined && { cpuSeconds }) };
  }
  const model = wanted ?? (await guessJob(data)).model;
  const { embeddings, cpuSeconds } = await embed(given, model);
  return { model, runs: [await runPeer<Scores>(python, script, cwd, { data, embeddings })], cpuSeconds };
}

/** Embeddings are cached with the dataset, together with the CPU time that they took. */
async function embed({ dataset, folder, cwd }: Case, model: string) {
  const embeddings = path.join(folder, `${path.basename(model)}.npy`);
  const time = `${embeddings}.seconds`;
  if (!existsSync(time)) {
    const input = path.join(folder, existsSync(path.join(folder, 'data')) ? 'data' : dataset.data);
    const args = ['embed', model, input, '--processes', '1', '--out', embeddings];
    await writeFile(time, (await timedCommand(args, { cwd })).processorSeconds.toFixed(0));
  }
  return { embeddings, cpuSeconds: Number(await readFile(time, 'utf8')) };
}
