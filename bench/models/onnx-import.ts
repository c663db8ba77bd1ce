// Exports models with random weights from PyTorch to ONNX, and imports them into Thaw. A model passes if its logits are
// within 1e-3 of PyTorch's, relative to the largest, and if a head and the last block can be trained. The trained model
// is exported again and checked with onnxruntime. The models of popular.txt are only imported.

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { Engine } from '@thaw/engine/engine.ts';
import { blocksOf } from '@thaw/graph/stages/blocks.ts';
import { timmArchitectures } from '@thaw/models/families.ts';
import { writePieces } from '@thaw/models/large-fields.ts';
import { onnxProgram } from '@thaw/models/onnx/onnx-program.ts';
import { onnxFile } from '@thaw/models/onnx/write-onnx.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { onnxPython } from '../../test/support/onnx-python.ts';
import { peftPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { requirePython } from '../harness/peer.ts';
import { logitsOf, trained } from './onnx-training.ts';

const tolerance = 1e-3;

const lists = { 'held-out': { trains: true }, popular: { trains: false } };

export interface ImportResult {
  readonly name: string;
  /** The number of models that also load without ONNX. */
  readonly native: number;
  readonly models: readonly { readonly model: string; readonly passes: boolean }[];
}

interface ModelList {
  /** Arguments of onnx_export.py, such as `timm:resnet18 dynamo open 64`. */
  readonly lines: readonly string[];
  readonly trains: boolean;
}

export async function benchOnnxImport(options: BenchmarkOptions, print: Print): Promise<object[]> {
  const engine = await createEngine({ kind: options.engine ?? 'tensorflow', threads: 1, gpus: 0 });
  const run = (list: ModelList) => inFolder((folder) => importAll(list, folder, engine, print), options.folder);
  if (options.networks) return run({ lines: options.networks.map(lineOf), trains: true });
  const results: ImportResult[] = [];
  for (const [name, { trains }] of namedCases(lists, options.cases)) {
    const text = await readFile(path.join(import.meta.dirname, `${name}.txt`), 'utf8');
    const lines = text
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('#'))
      .map(lineOf);
    const native = lines.filter((line) => timmArchitectures.has(/^timm:(\w+)/.exec(line)?.[1] ?? '')).length;
    print(`${name}: ${native} of ${lines.length} also load without ONNX`);
    results.push({ name, native, models: await run({ lines, trains }) });
  }
  return results;
}

/** Reuses the exports that are already in `folder`. */
async function importAll({ lines, trains }: ModelList, folder: string, engine: Engine, print: Print) {
  const stemOf = (line: string): string => path.join(folder, line.replace(/^\w+:/, '').replaceAll(' ', '-'));
  const isExported = (line: string): boolean => existsSync(`${stemOf(line)}.json`);

  if (!lines.every(isExported))
    await runPython('onnx_export.py', [folder, ...lines.filter((line) => !isExported(line))]);

  const passed: string[] = [];
  for (const line of lines) {
    try {
      if (!isExported(line)) throw new Error('PyTorch cannot export this model');
      print(`ok      ${line}: ${await tried(stemOf(line), engine, trains)}`);
      passed.push(stemOf(line));
    } catch (thrown) {
      print(`FAILED  ${line}: ${(thrown as Error).message}`);
    }
  }
  print(`${passed.length} of ${lines.length} pass`);
  if (trains) await runPython('onnx_written.py', passed);
  return lines.map((line) => ({ model: line, passes: passed.includes(stemOf(line)) }));
}

/** Converts a Hub model name to an exporter argument, with the smallest image size that the model allows. */
function lineOf(given: string): string {
  const name = /^timm\/(\w+)/.exec(given)?.[1];
  if (name === undefined) return given;
  // The older exporter fails on RoPE.
  const exporter = /eva02|dinov3/.test(name) ? 'dynamo' : 'traced';
  const needsItsSize = /swin|maxvit|coatnet|efficientformer|^vgg/.test(name);
  const size = /patch14/.test(name) ? 56 : /ception|mobilevit/.test(name) ? 128 : 64;
  return `timm:${name} ${exporter} fixed${needsItsSize ? '' : ` ${size}`}`;
}

/** Returns a summary for a model that passes, and throws otherwise. */
async function tried(stem: string, engine: Engine, trains: boolean): Promise<string> {
  const { size, logits } = JSON.parse(await readFile(`${stem}.json`, 'utf8')) as { size: number; logits: number[] };
  const images = new Uint8Array(await readFile(`${stem}.pictures`));
  const source = await openModelSource(`file:${stem}.onnx`, { baseDirectory: '.', inputShape: [size, size, 3] });
  const largest = Math.max(...logits.map(Math.abs));
  const apart = distance(logitsOf(source, images), logits) / largest;
  const between = distance(logits.slice(0, logits.length / 2), logits.slice(logits.length / 2)) / largest;
  const figures = `difference ${apart.toExponential(1)} (between the two images ${between.toExponential(1)})`;
  // A model with the same output for all images would hide an error in its first layers.
  if (!(apart <= tolerance && apart <= between / 20)) throw new Error(figures);
  if (!trains) return figures;
  const { network, losses, probabilities } = trained(engine, source, images);
  await rm(`${stem}.written.onnx`, { force: true });
  await writePieces(`${stem}.written.onnx`, onnxFile(onnxProgram(network), {}));
  await writeFile(`${stem}.written.json`, JSON.stringify({ size, probabilities }));
  const blocks = blocksOf(network.graph);
  const learned = `loss ${losses.map((loss) => loss.toFixed(3)).join(' to ')}`;
  return `${figures}, cut at ${source.defaultCut}, ${blocks.length} blocks, the last ${blocks.at(-1)?.name}, ${learned}`;
}

function distance(a: ArrayLike<number>, b: readonly number[]): number {
  return a.length === b.length ? Math.max(...b.map((value, i) => Math.abs(value - (a[i] as number)))) : Number.NaN;
}

/** Runs a script of this folder on one thread. It writes to the terminal. */
async function runPython(script: string, args: readonly string[]): Promise<void> {
  const pythons = [await requirePython(peftPython()), await requirePython(onnxPython())];
  const folders = pythons.map(({ env }) => env.PYTHONPATH);
  const env = { ...process.env, PYTHONPATH: folders.join(path.delimiter), OMP_NUM_THREADS: '1' };
  const { status } = spawnSync('python3', [path.join(import.meta.dirname, script), ...args], { env, stdio: 'inherit' });
  if (status !== 0) throw new Error(`${script} exited with ${status}`);
}
