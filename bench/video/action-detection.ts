// Temporal action detection on examples/camera-films-vjepa.yaml: Thaw versus ActionFormer.
// Both use the same features and splits, and ActionFormer's evaluator. --folder is a clone of
// github.com/happyharrycn/actionformer_release with its libs/utils extension built in place.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleCameraFilms } from '@thaw/datasets/examples/camera-films.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { actionFormerPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print, UsageError } from '../harness/benchmark.ts';
import { requirePython, runScript } from '../harness/peer.ts';
import { meanOf, percentage } from '../harness/statistics.ts';
import { runCommand } from '../harness/thaw-run.ts';
import { filmFeatures } from './video-features.ts';

const seeds = [7, 8];
/** Tolerance between the report's metric and the evaluator's on whole videos, where no segment is lost at a cut. */
const reportedGapMax = 0.01;

/** Mean average precision at temporal IoU 0.3, 0.4 … 0.7, for each seed. */
type Precisions = readonly (readonly number[])[];

export interface ActionResult {
  readonly method: string;
  readonly precisions: Precisions;
}

interface Experiment {
  readonly folder: string;
  readonly prepared: PreparedJob;
  readonly features: Awaited<ReturnType<typeof filmFeatures>>;
}

const cache = cacheDirectory(process.env);
const jobFile = path.join(repositoryRoot, 'examples', 'camera-films-vjepa.yaml');

export async function benchActionDetection(
  { folder: checkout }: BenchmarkOptions,
  print: Print,
): Promise<ActionResult[]> {
  if (checkout === undefined) throw new UsageError('--folder must name a clone of ActionFormer');
  const python = await requirePython(actionFormerPython());
  const prepared = await prepareJob({
    jobText: await readFile(jobFile, 'utf8'),
    fileName: jobFile,
    baseDir: path.dirname(jobFile),
    cacheDirectory: cache,
  });
  const features = await filmFeatures(prepared, cache);
  return inFolder(async (folder) => {
    const experiment = { folder, prepared, features };
    const options = { ...(await writeFeatures(experiment)), checkout: path.resolve(checkout), folder };
    const judge = async (method: string, ofSeeds: readonly number[]): Promise<Precisions> => {
      const args = [JSON.stringify({ ...options, method, seeds: ofSeeds })];
      const precisions = await runScript<Precisions>(python, 'video/action_detection.py', args);
      print(lineOf(`${method}, seed ${ofSeeds.join(', ')}`, precisions));
      return precisions;
    };
    const trained = trainAll(experiment);
    const [reported, thaw, ...actionFormer] = await Promise.all([
      trained,
      trained.then(() => judge('thaw', seeds)),
      ...seeds.map((seed) => judge('actionFormer', [seed])),
    ]);
    print(`Thaw's reports: ${reported.map(percentage).join(', ')}`);
    for (const [i, own] of reported.entries()) {
      const judged = meanOf(thaw[i] ?? []);
      assert.ok(Math.abs(own - judged) <= reportedGapMax, `found ${own} in the report; expected about ${judged}`);
    }
    return [
      { method: 'ActionFormer', precisions: actionFormer.flat() },
      { method: '`thaw predict --score 0`', precisions: thaw },
    ];
  });
}

function filmsOf(prepared: PreparedJob, set: SplitName): string[] {
  return [...new Set(prepared.manifest.sets[set].paths)].map((file) => path.resolve(prepared.dataRoot, file));
}

/** Writes a float32 feature file for each video, and returns the training metadata. */
async function writeFeatures({ folder, prepared, features }: Experiment): Promise<object> {
  const { films, windowing } = features;
  for (const [file, windows] of films) await writeFile(path.join(folder, `${path.basename(file)}.f32`), windows);
  const placesPerWindow = (modelOutput(prepared.graph).grid?.width ?? 0) / windowing.count;
  const [[window] = []] = films.values();
  return {
    placesPerWindow,
    channels: (window?.length ?? 0) / placesPerWindow,
    windowSeconds: windowing.seconds,
    list: await exampleCameraFilms(cache),
    sets: Object.fromEntries(splitNames.map((set) => [set, filmsOf(prepared, set).map((file) => path.basename(file))])),
  };
}

/** Runs sequentially, because each run needs gigabytes of memory. */
async function trainAll(experiment: Experiment): Promise<number[]> {
  const reported: number[] = [];
  for (const seed of seeds) reported.push(await trainAndAsk(experiment, seed));
  return reported;
}

/** Writes one seed's test predictions to `thaw-SEED.jsonl`, and returns the metric from its report. */
async function trainAndAsk({ folder, prepared, features }: Experiment, seed: number): Promise<number> {
  const out = path.join(folder, `out-${seed}`);
  const thaw = async (args: readonly string[]): Promise<string> =>
    (await runCommand(args, { cwd: folder, env: { THAW_CACHE: cache } })).stdout;
  await thaw(['run', jobFile, '--out', out, '--trainers', '1', '--set', `train.seed=${seed}`]);
  const { test, dataDigest } = JSON.parse(await readFile(path.join(out, 'report.json'), 'utf8'));
  assert.equal(dataDigest, prepared.manifest.digest, 'expected the same splits for each seed');
  const momentsIn = await features.finder(out);
  const answers = await Promise.all(
    filmsOf(prepared, 'test').map(async (file) => ({ file, predicted: await momentsIn(file) })),
  );
  await writeFile(path.join(folder, `thaw-${seed}.jsonl`), answers.map((one) => JSON.stringify(one)).join('\n'));
  const [first] = answers;
  if (first && seed === seeds[0]) {
    const { moments } = JSON.parse(await thaw(['predict', out, first.file, '--json', '--score', '0']));
    assert.deepEqual(moments, first.predicted, '`thaw predict` must match the predictions from cached features');
  }
  return test.momentMap as number;
}

function lineOf(name: string, precisions: Precisions): string {
  const atOverlaps = (precisions[0] ?? []).map((_, at) =>
    percentage(meanOf(precisions.map((one) => one[at] as number))),
  );
  const ofSeeds = precisions.map((one) => percentage(meanOf(one))).join(', ');
  return `${name}: ${atOverlaps.join(' ')}; mean ${percentage(meanOf(precisions.flat()))} (${ofSeeds})`;
}
