// Exports models with random weights from PyTorch to ONNX, and imports them into Thaw. A model passes if its logits are
// within 1e-3 of PyTorch's, relative to the largest, and if a head and the last block can be trained. The trained model
// is exported again and checked with onnxruntime.
//   node --import tsx bench/models/onnx-import.ts FOLDER bench/models/held-out.txt
//   node --import tsx bench/models/onnx-import.ts FOLDER bench/models/popular.txt --read-only
//   node --import tsx bench/models/onnx-import.ts FOLDER 'timm:resnet18 dynamo open 64' ...
// Existing files in FOLDER are reused. With --read-only, nothing is trained or written.

import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { blocksOf } from '@thaw/common/model/stages/blocks.ts';
import { writePieces } from '@thaw/models/large-fields.ts';
import { onnxProgram } from '@thaw/models/onnx/onnx-program.ts';
import { onnxFile } from '@thaw/models/onnx/write-onnx.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { createEngine } from '@thaw/trainer/engine/create-engine.ts';
import { runPython } from './onnx-python.ts';
import { logitsOf, trained } from './onnx-training.ts';

const tolerance = 1e-3;

const { values: flags, positionals } = parseArgs({
  options: { 'read-only': { type: 'boolean' }, engine: { type: 'string' } },
  allowPositionals: true,
});
const [folder = '', ...named] = positionals;
const listed = await Promise.all(named.map(async (one) => (one.endsWith('.txt') ? readFile(one, 'utf8') : one)));
const lines = listed
  .flatMap((text) => text.split('\n'))
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map(lineOf);
const stemOf = (line: string): string => path.join(folder, line.replace(/^\w+:/, '').replaceAll(' ', '-'));
const isExported = (line: string): boolean => existsSync(`${stemOf(line)}.json`);

await mkdir(folder, { recursive: true });
if (!lines.every(isExported)) await runPython('onnx_export.py', [folder, ...lines.filter((line) => !isExported(line))]);
const engine = await createEngine({ kind: flags.engine === 'wasm' ? 'wasm' : 'tensorflow', threads: 1, gpus: 0 });

const passed: string[] = [];
for (const line of lines) {
  try {
    if (!isExported(line)) throw new Error('PyTorch cannot export this model');
    console.log(`ok      ${line}: ${await tried(stemOf(line))}`);
    passed.push(stemOf(line));
  } catch (thrown) {
    console.log(`FAILED  ${line}: ${(thrown as Error).message}`);
  }
}
console.log(`${passed.length} of ${lines.length} pass`);
if (!flags['read-only']) await runPython('onnx_written.py', passed);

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
async function tried(stem: string): Promise<string> {
  const { size, logits } = JSON.parse(await readFile(`${stem}.json`, 'utf8')) as { size: number; logits: number[] };
  const images = new Uint8Array(await readFile(`${stem}.pictures`));
  const source = await openModelSource(`file:${stem}.onnx`, { baseDirectory: '.', inputShape: [size, size, 3] });
  const largest = Math.max(...logits.map(Math.abs));
  const apart = distance(logitsOf(source, images), logits) / largest;
  const between = distance(logits.slice(0, logits.length / 2), logits.slice(logits.length / 2)) / largest;
  const figures = `difference ${apart.toExponential(1)} (between the two images ${between.toExponential(1)})`;
  // A model with the same output for all images would hide an error in its first layers.
  if (!(apart <= tolerance && apart <= between / 20)) throw new Error(figures);
  if (flags['read-only']) return figures;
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
