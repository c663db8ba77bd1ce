// Temporal action detection on examples/camera-films-vjepa.yaml: Thaw versus ActionFormer and a per-window classifier.
// All use the same features and splits, and ActionFormer's evaluator. CHECKOUT is a clone of
// github.com/happyharrycn/actionformer_release with its libs/utils extension built in place.
// Usage: `node --import tsx bench/video/action-detection.ts CHECKOUT`

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { modelOutput } from '@thaw/common/model/model-output.ts';
import { exampleCameraFilms } from '@thaw/datasets/examples/camera-films.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import { runThaw } from '../../test/support/thaw-process.ts';
import { actionFormerPython } from '../../test/support/torch.ts';
import { filmFeatures } from './video-features.ts';

const seeds = [7, 8];
/** Tolerance between the report's metric and the evaluator's on whole videos, where no segment is lost at a cut. */
const reportedGapMax = 0.03;

/** Mean average precision at temporal IoU 0.3, 0.4 … 0.7, for each seed. */
type Precisions = readonly (readonly number[])[];

const [checkout] = process.argv.slice(2);
assert.ok(checkout, 'missing argument CHECKOUT, the path of an ActionFormer clone');
const python = await actionFormerPython();
assert.ok(typeof python !== 'string', String(python));
const cache = cacheDirectory(process.env);
const jobFile = path.resolve('examples/camera-films-vjepa.yaml');
const prepared = await prepareJob({
  jobText: await readFile(jobFile, 'utf8'),
  fileName: jobFile,
  baseDir: path.dirname(jobFile),
  cacheDirectory: cache,
});
const features = await filmFeatures(prepared, cache);
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-moments-'));
try {
  const options = { ...(await writeFeatures()), checkout: path.resolve(checkout), folder };
  const judge = async (method: string, ofSeeds: readonly number[]): Promise<Precisions> => {
    const script = path.join(import.meta.dirname, 'action_detection.py');
    const said = await python.run(script, [JSON.stringify({ ...options, method, seeds: ofSeeds })]);
    const precisions = JSON.parse(said.trim().split('\n').at(-1) ?? '') as Precisions;
    console.error(lineOf(`${method}, seed ${ofSeeds.join(', ')}`, precisions));
    return precisions;
  };
  const trained = trainAll();
  const [reported, thaw, predicted, windows, ...actionFormer] = await Promise.all([
    trained,
    trained.then(() => judge('byClass', seeds)),
    trained.then(() => judge('predicted', seeds)),
    judge('windows', seeds.slice(0, 1)),
    ...seeds.map((seed) => judge('actionFormer', [seed])),
  ]);
  console.log(lineOf('Thaw', thaw));
  console.log(lineOf('thaw predict, one action at a time', predicted));
  console.log(lineOf('ActionFormer', actionFormer.flat()));
  console.log(lineOf('per-window classifier', windows));
  console.log(`Thaw's reports: ${reported.map(percent).join(', ')}`);
  for (const [i, own] of reported.entries()) {
    const judged = meanOf(thaw[i] ?? []);
    assert.ok(Math.abs(own - judged) <= reportedGapMax, `found ${own} in the report; expected about ${judged}`);
  }
  assert.ok(meanOf(thaw.flat()) > meanOf(windows.flat()), 'expected a higher mAP than the per-window classifier');
} finally {
  await rm(folder, { recursive: true, force: true });
}

function filmsOf(set: SplitName): string[] {
  return [...new Set(prepared.manifest.sets[set].paths)].map((file) => path.resolve(prepared.dataRoot, file));
}

/** Writes a float32 feature file for each video, and returns the training metadata. */
async function writeFeatures(): Promise<object> {
  const { films, windowing } = features;
  for (const [file, windows] of films) await writeFile(path.join(folder, `${path.basename(file)}.f32`), windows);
  const placesPerWindow = (modelOutput(prepared.graph).grid?.width ?? 0) / windowing.count;
  const [[window] = []] = films.values();
  return {
    placesPerWindow,
    channels: (window?.length ?? 0) / placesPerWindow,
    windowSeconds: windowing.seconds,
    list: await exampleCameraFilms(cache),
    sets: Object.fromEntries(splitNames.map((set) => [set, filmsOf(set).map((file) => path.basename(file))])),
  };
}

/** Runs sequentially, because each run needs gigabytes of memory. */
async function trainAll(): Promise<number[]> {
  const reported: number[] = [];
  for (const seed of seeds) reported.push(await trainAndAsk(seed));
  return reported;
}

/** Writes one seed's test predictions to `thaw-SEED.jsonl`, and returns the metric from its report. */
async function trainAndAsk(seed: number): Promise<number> {
  const out = path.join(folder, `out-${seed}`);
  const thaw = async (args: readonly string[]): Promise<string> => {
    const { status, said, stdout } = await runThaw(args, { cwd: folder, env: { THAW_CACHE: cache } });
    assert.equal(status, 0, said);
    return stdout;
  };
  await thaw(['run', jobFile, '--out', out, '--trainers', '1', '--set', `train.seed=${seed}`]);
  const { test, dataDigest } = JSON.parse(await readFile(path.join(out, 'report.json'), 'utf8'));
  assert.equal(dataDigest, prepared.manifest.digest, 'expected the same splits for each seed');
  const momentsIn = await features.finder(out);
  const answers = await Promise.all(filmsOf('test').map(async (file) => ({ file, ...(await momentsIn(file)) })));
  await writeFile(path.join(folder, `thaw-${seed}.jsonl`), answers.map((one) => JSON.stringify(one)).join('\n'));
  const [first] = answers;
  if (first && seed === seeds[0]) {
    const { moments } = JSON.parse(await thaw(['predict', out, first.file, '--json', '--score', '0']));
    assert.deepEqual(moments, first.predicted, '`thaw predict` must match the predictions from cached features');
  }
  return test.momentMap as number;
}

function lineOf(name: string, precisions: Precisions): string {
  const atOverlaps = (precisions[0] ?? []).map((_, at) => percent(meanOf(precisions.map((one) => one[at] as number))));
  const ofSeeds = precisions.map((one) => percent(meanOf(one))).join(', ');
  return `${name}: ${atOverlaps.join(' ')}; mean ${percent(meanOf(precisions.flat()))} (${ofSeeds})`;
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

function percent(share: number): string {
  return (100 * share).toFixed(1);
}
