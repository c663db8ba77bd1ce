// Camera motion classification on held-out scenes: examples/camera-moves.yaml and camera-moves-vjepa.yaml with three
// seeds each. As a control, the first also runs on each clip's middle frame, which should give chance accuracy.
// Usage: `node --import tsx bench/video/camera-moves.ts`

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { ffmpegProgram } from '@thaw/common/environment/ffmpeg-program.ts';
import { exampleData } from '@thaw/datasets/examples/example-data.ts';
import { parse, stringify } from 'yaml';
import { runThaw } from '../../test/support/thaw-process.ts';

const seeds = [1, 2, 3];
const middleSeconds = 0.5;
/** Highest accuracy that counts as chance for five classes. */
const guessMax = 0.27;

const folder = await mkdtemp(path.join(tmpdir(), 'thaw-moves-'));
try {
  const inflated = parse(await readFile('examples/camera-moves.yaml', 'utf8'));
  const { input, ...model } = inflated.spec.model;
  const data = { ...inflated.spec.data, source: 'file:frames.csv' };
  const ofFrames = {
    ...inflated.spec,
    task: 'imageClassification',
    data,
    model: { ...model, input: { size: input.size } },
  };
  await writeMiddleFrames();
  const frames = await accuracies('inflated ResNet-18, middle frames', { ...inflated, spec: ofFrames });
  const clips = await accuracies('inflated ResNet-18', inflated);
  const vjepa = parse(await readFile('examples/camera-moves-vjepa.yaml', 'utf8'));
  const made = await accuracies('V-JEPA 2', vjepa);
  assert.ok(frames <= guessMax, `found ${frames} from one frame; expected chance accuracy, at most ${guessMax}`);
  assert.ok(clips > guessMax, `found ${clips} from clips; expected more than chance accuracy, ${guessMax}`);
  assert.ok(made > clips, `found ${made} with V-JEPA 2; expected more than the inflated model's ${clips}`);
} finally {
  await rm(folder, { recursive: true });
}

/** Writes the middle frame of each clip, and a table of the frames. */
async function writeMiddleFrames(): Promise<void> {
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

/** Returns the mean test accuracy over all seeds. */
async function accuracies(what: string, job: object): Promise<number> {
  await writeFile(path.join(folder, 'job.yaml'), stringify(job));
  const found: number[] = [];
  const seconds: number[] = [];
  for (const seed of seeds) {
    const begun = Date.now();
    const run = ['run', 'job.yaml', '--out', 'out', '--overwrite', '--set', `train.seed=${seed}`];
    // The frozen layers run only for the first seed.
    const env = { THAW_CACHE: cacheDirectory(process.env) };
    const { status, said } = await runThaw(run, { cwd: folder, env });
    assert.equal(status, 0, said);
    seconds.push(Math.round((Date.now() - begun) / 1000));
    found.push(JSON.parse(await readFile(path.join(folder, 'out', 'report.json'), 'utf8')).test.accuracy);
  }
  const mean = found.reduce((sum, accuracy) => sum + accuracy, 0) / found.length;
  const each = found.map((accuracy) => (100 * accuracy).toFixed(1)).join(', ');
  process.stdout.write(`${what}: ${(100 * mean).toFixed(1)} % (${each}) after ${seconds.join(', ')} s\n`);
  return mean;
}
