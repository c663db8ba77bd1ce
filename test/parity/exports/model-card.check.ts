// Runs a model card's code snippets verbatim in Keras, PyTorch and TensorFlow.js, and compares them with `thaw
// predict`, both from the image files and from Thaw's decoded pixels. Pass an image classifier and some images,
// including transparent ones.
// Usage: `node --import tsx test/parity/exports/model-card.check.ts OUT FILE…`

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { decodeImage } from '@thaw/tasks/modalities/images/decoding/decode-image.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import sharp from 'sharp';
import { type Python, pythonWith } from '../../support/python.ts';
import { thawOutput } from '../../support/thaw-process.ts';
import { peftPython } from '../../support/torch.ts';

const largest = 1e-4;
const [out = '', ...files] = process.argv.slice(2).map((name) => path.resolve(name));
assert.ok(files.length > 0, 'found no files; expected OUT FILE…');
const folder = await mkdtemp(path.join(tmpdir(), 'thaw-card-'));
type Answers = readonly (readonly number[])[];
try {
  const result = path.join(folder, 'out');
  await cp(out, result, { recursive: true });
  await thaw('model', 'export', result, '--format', 'keras,timm');
  const settings = JSON.parse(await readFile(path.join(result, 'preprocessing.json'), 'utf8')) as ImageSettings;
  const lines = (await thaw('predict', result, ...files, '--json')).trim().split('\n');
  const predicted = lines.map((line) => Object.values(JSON.parse(line).probabilities) as number[]);
  const pixels = path.join(folder, 'pixels');
  const decoded = await Promise.all(files.map(async (file) => decodeImage(await readFile(file), settings)));
  await writeFile(pixels, Buffer.concat(decoded));

  const card = await readFile(path.join(result, 'README.md'), 'utf8');
  const blocks = [...card.matchAll(/```(python|js)\n([\s\S]*?)```/g)].map(([, language, code = '']) => ({
    language,
    code,
  }));
  const blockWith = (word: string): string => blocks.find(({ code }) => code.includes(word))?.code ?? assert.fail(`the model card has no code with ${word}`); // biome-ignore format: one line
  const reading = blockWith('def read(');
  const { height, width } = settings;
  // The same snippet, with the resize line replaced by Thaw's pixels.
  const fromPixels = reading.replace(/np\.asarray\(.*\)/, `np.fromfile("${pixels}", "uint8").reshape(-1, ${height}, ${width}, 3)[files.index(file)]`); // biome-ignore format: one line
  const keras = await pythonWith(['tensorflow-cpu==2.21.0', 'keras==3.15.1'], ['pillow==12.0.0']);
  const programs = { Keras: [keras, 'import keras'], PyTorch: [await peftPython(), 'import timm'] } as const;
  for (const [name, [python, word]] of Object.entries(programs)) {
    const ask = async (read: string): Promise<Answers> => {
      const asked = blockWith(word).replace('"FILE"', 'file').replace(/^/gm, '    ');
      const program = `import json, os\nos.chdir(${JSON.stringify(result)})\nfiles = ${JSON.stringify(files)}\n${read}\nfound = []\nfor file in files:\n${asked}\n    found.append([float(one) for one in probabilities])\nprint(json.dumps(found))`;
      return JSON.parse((await (python as Python).run('-c', [program])).trim().split('\n').at(-1) ?? '');
    };
    report(name, predicted, { fromFiles: await ask(reading), fromPixels: await ask(fromPixels) });
  }
  execFileSync('npm', ['install', '--ignore-scripts', '--silent', '--prefix', folder, '@tensorflow/tfjs@4.22.0']);
  const inJs = blockWith('tf.loadLayersModel');
  const given = inJs.replace(/await sharp\([\s\S]*?toBuffer\(\)/, 'thawBytes');
  report('TensorFlow.js', predicted, { fromFiles: await askJs(inJs, result), fromPixels: await askJs(given, result, decoded) }); // biome-ignore format: one line
} finally {
  await rm(folder, { recursive: true });
}

/** Runs the snippet for each file, serving the model from a local URL. */
async function askJs(code: string, result: string, decoded: readonly Uint8Array[] = []): Promise<Answers> {
  const tf = createRequire(path.join(folder, 'it.js'))('@tensorflow/tfjs');
  const server = createServer({ keepAliveTimeout: 0 }, async (request, response) => response.end(await readFile(path.join(result, request.url ?? '')))); // biome-ignore format: one line
  await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
  const { port } = server.address() as AddressInfo;
  const body = `${code.replace('HOST', `127.0.0.1:${port}`).replace("'FILE'", 'file')}\nreturn [...probabilities.dataSync()];`;
  const AsyncFunction = (async () => {}).constructor as new (...names: string[]) => (...values: unknown[]) => Promise<number[]>; // biome-ignore format: one line
  const run = new AsyncFunction('tf', 'sharp', 'file', 'thawBytes', body);
  const found: number[][] = [];
  for (const [i, file] of files.entries()) found.push(await run(tf, sharp, file, decoded[i]));
  server.close();
  return found;
}

function report(name: string, expected: Answers, found: Readonly<Record<'fromFiles' | 'fromPixels', Answers>>): void {
  const distance = (answers: Answers): number => Math.max(...answers.flatMap((one, i) => one.map((value, k) => Math.abs(value - (expected[i]?.[k] ?? 2))))); // biome-ignore format: one line
  const classOf = (one: readonly number[] = []): number => one.indexOf(Math.max(...one));
  const alike = found.fromFiles.filter((one, i) => classOf(one) === classOf(expected[i])).length;
  const pixels = distance(found.fromPixels);
  console.log(`${name}: max difference ${pixels.toExponential(1)} on the same pixels; on the files, the same class for ${alike} of ${files.length}, max difference ${distance(found.fromFiles).toFixed(3)}`); // biome-ignore format: one line
  assert.ok(pixels <= largest, `${name}: difference exceeds ${largest}`);
}

function thaw(...args: string[]): Promise<string> {
  return thawOutput(args, { cwd: folder });
}
