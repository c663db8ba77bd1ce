// Camera motion classification on held-out scenes: examples/camera-moves.yaml and camera-moves-vjepa.yaml with three
// seeds each. As a control, the first also runs on each clip's middle frame, which should give chance accuracy.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { exampleData } from '@thaw/datasets/examples/example-data.ts';
import { parse, stringify } from 'yaml';
import { reportIn } from '../../test/support/determinism.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { meanOf, percentage } from '../harness/statistics.ts';
import { runCommand, testMetric } from '../harness/thaw-run.ts';

const seeds = [1, 2, 3];
const middleSeconds = 0.5;
/** Highest accuracy that counts as chance for five classes. */
const guessMax = 0.27;

export async function benchCameraMoves(_: BenchmarkOptions, print: Print): Promise<object[]> {
  return inFolder(async (folder) => {
    const results: object[] = [];
    const meanAccuracy = async (name: string, job: object): Promise<number> => {
      const accuracies = await trainEachSeed(folder, job);
      print(`${name}: ${percentage(meanOf(accuracies))}% (${accuracies.map(percentage).join(', ')})`);
      results.push({ name, accuracies });
      return meanOf(accuracies);
    };
    const inflated = parse(await readFile('examples/camera-moves.yaml', 'utf8'));
    const { input, ...model } = inflated.spec.model;
    const data = { ...inflated.spec.data, source: 'file:frames.csv' };
    const ofFrames = {
      ...inflated.spec,
      task: 'imageClassification',
      data,
      model: { ...model, input: { size: input.size } },
    };
    await writeMiddleFrames(folder);
    const frames = await meanAccuracy('inflated ResNet-18, middle frames', { ...inflated, spec: ofFrames });
    const clips = await meanAccuracy('inflated ResNet-18', inflated);
    const vjepa = parse(await readFile('examples/camera-moves-vjepa.yaml', 'utf8'));
    const made = await meanAccuracy('V-JEPA 2', vjepa);
    assert.ok(frames <= guessMax, `found ${frames} from one frame; expected chance accuracy, at most ${guessMax}`);
    assert.ok(clips > guessMax, `found ${clips} from clips; expected more than chance accuracy, ${guessMax}`);
    assert.ok(made > clips, `found ${made} with V-JEPA 2; expected more than the inflated model's ${clips}`);
    return results;
  });
}

/** Writes the middle frame of each clip, and a table of the frames. */
async function writeMiddleFrames(folder: string): Promise<void> {
  const list = await exampleData('camera-moves', 'DATA', { cacheDirectory: cacheDirectory(process.env) });
  const [title, ...rows] = (await readFile(list, 'utf8')).trim().split('\n');
  const program = await ffmpegProgram(process.env);
  await mkdir(path.join(folder, 'clips'));
  const written: string[] = [];
  for (const row of rows) {
    const [clip = '', ...others] = row.split(',');
    const frame = clip.replace(/mp4$/, 'png');
    const from = ['-ss', String(middleSeconds), '-i', path.join(path.dirname(list), clip), '-frames:v', '1'];
    await promisify(execFile)(program, [...from, path.join(folder, frame)]);
    written.push([frame, ...others].join(','));
  }
  await writeFile(path.join(folder, 'frames.csv'), [title, ...written].join('\n'));
}

/** Returns the test accuracy of each seed. */
async function trainEachSeed(folder: string, job: object): Promise<number[]> {
  await writeFile(path.join(folder, 'job.yaml'), stringify(job));
  const found: number[] = [];
  for (const seed of seeds) {
    const run = ['run', 'job.yaml', '--out', 'out', '--overwrite', '--set', `train.seed=${seed}`];
    // The frozen layers run only for the first seed.
    const env = { THAW_CACHE: cacheDirectory(process.env) };
    await runCommand(run, { cwd: folder, env });
    found.push(testMetric(await reportIn(path.join(folder, 'out')), 'accuracy'));
  }
  return found;
}
