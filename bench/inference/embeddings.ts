// Compares the embeddings of `thaw embed` with Python libraries, and a search over 100,000 embeddings with NumPy. Times
// are CPU times of whole commands, including child processes.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { exampleEmoji } from '@thaw/datasets/examples/emoji.ts';
import { openSnapshot } from '@thaw/fetching/hub/open-snapshot.ts';
import { openEmbeddingSet } from '@thaw/inference/embeddings/embedding-files.ts';
import { writeEmbeddings } from '@thaw/inference/embeddings/testing/stored-embeddings.ts';
import { cacheDirectory } from '../../packages/setup/locations.mjs';
import { hubFolder } from '../../test/support/hub-logits.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import type { Python } from '../../test/support/python.ts';
import { embeddingPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { lastJsonLine, requirePython } from '../harness/peer.ts';
import { runCommand } from '../harness/thaw-run.ts';

const [imageModel, textModel] = ['timm/resnet18.a1_in1k', 'sentence-transformers/all-MiniLM-L6-v2'];
const searchedCount = 100_000;
const script = fileURLToPath(new URL('./embeddings.py', import.meta.url));
/** Runs a command, and adds its CPU time and the memory of its largest process to stderr. */
const timing = ['python3', script, 'time'];

export interface CommandResult {
  readonly command: string;
  readonly cpuSeconds: number;
  readonly peakBytes: number;
  readonly stdout: string;
}

type Commands = ReturnType<typeof commandsIn>;

export async function benchEmbeddings({ cases }: BenchmarkOptions, print: Print): Promise<CommandResult[]> {
  const results: CommandResult[] = [];
  for (const [, work] of namedCases({ images, texts }, cases)) results.push(...(await measure(work, print)));
  return results;
}

export async function benchSearch(_: BenchmarkOptions, print: Print): Promise<CommandResult[]> {
  return measure(search, print);
}

async function measure(work: (commands: Commands) => Promise<void>, print: Print): Promise<CommandResult[]> {
  const python = await requirePython(embeddingPython());
  return inFolder(async (folder) => {
    const commands = commandsIn(folder, python, print);
    await work(commands);
    return commands.results;
  });
}

/** Runs commands of both sides in a folder, and records the cost of each. */
function commandsIn(folder: string, python: Python, print: Print) {
  const results: CommandResult[] = [];
  const record = (command: string, { stdout, stderr }: { stdout: string; stderr: string }): string => {
    const { cpuSeconds, peakBytes } = lastJsonLine<CommandResult>(stderr);
    print(`${command}: ${cpuSeconds.toFixed(1)} s of CPU time, ${Math.round(peakBytes / 1e6)} MB`);
    results.push({ command, cpuSeconds, peakBytes, stdout });
    return stdout;
  };
  const thaw = async (args: readonly string[], cache = 'cache'): Promise<string> => {
    const env = { THAW_CACHE: path.join(folder, cache) };
    if (!existsSync(env.THAW_CACHE)) await ownCache(env.THAW_CACHE);
    return record(`thaw ${args.join(' ')}`, await runCommand(args, { cwd: folder, env, through: timing }));
  };
  const peer = async (name: string, ...args: string[]): Promise<void> => {
    const command = [...timing.slice(1), 'python3', script, name, ...args];
    const stdout = record(name, await promisify(execFile)('python3', command, { cwd: folder, env: python.env }));
    if (stdout !== '') print(stdout.trimEnd());
  };
  return { folder, thaw, peer, results };
}

async function requireSame(folder: string, one: string, other: string): Promise<void> {
  assert.deepEqual(await readFile(path.join(folder, one)), await readFile(path.join(folder, other)));
}

async function images({ folder, thaw, peer }: Commands): Promise<void> {
  await symlink(await exampleEmoji(cacheDirectory(process.env)), path.join(folder, 'emoji'));
  const model = await hubFolder(imageModel, folder);
  const embed = ['embed', `hf:${imageModel}`, 'emoji', '--out'];
  await thaw([...embed, 'one.npy', '--processes', '1'], 'cache-of-one');
  await thaw([...embed, 'three.npy', '--processes', '3']);
  await requireSame(folder, 'one.npy', 'three.npy');
  await thaw([...embed, 'emoji.parquet', '--processes', '1']);
  await peer('timm', model);
  await peer('pixels');
  await peer('judge-images');
}

/** Creates a folder with the model files and the sentence-transformers configs. */
async function sentenceFolder(folder: string): Promise<string> {
  const model = await hubFolder(textModel, folder);
  await mkdir(path.join(model, '1_Pooling'));
  for (const below of ['modules.json', 'sentence_bert_config.json', '1_Pooling/config.json']) {
    const snapshot = await openSnapshot(`hf:${textModel}`, { cacheDirectory: cacheDirectory(process.env), below });
    await symlink((await snapshot.fetch(below))?.file ?? '', path.join(model, below));
  }
  return model;
}

async function texts({ folder, thaw, peer }: Commands): Promise<void> {
  const model = await sentenceFolder(folder);
  const odd = [
    '  Blanks around it. \n',
    'Ünïcode: 東京 🦊',
    'a',
    ...[10, 30, 100].map((n) => 'It rained all day. '.repeat(n)),
  ];
  await writeFile(path.join(folder, 'odd.jsonl'), odd.map((text) => JSON.stringify({ text })).join('\n'));
  const embed = ['embed', `hf:${textModel}`, 'example:rated-sentences', 'odd.jsonl', '--out'];
  await thaw([...embed, 'one.parquet', '--processes', '1'], 'cache-of-one');
  await thaw([...embed, 'two.parquet', '--processes', '2']);
  await requireSame(folder, 'one.parquet', 'two.parquet');
  await peer('sentence-transformers', model);
  await peer('judge-texts');
}

/** Searches random embeddings with a real model's metadata. Search time does not depend on the values. */
async function search({ folder, thaw, peer }: Commands): Promise<void> {
  await writeFile(path.join(folder, 'first.txt'), 'A text.');
  await thaw(['embed', `hf:${textModel}`, 'first.txt', '--out', 'first.npy']);
  const { about } = await openEmbeddingSet(folder, 'first.npy');
  for (const name of ['drawn.npy', 'drawn.parquet']) {
    const stream = keyedStream(1, 'initialise', 'vectors', '');
    const rows = Array.from({ length: searchedCount }, (_, row) => {
      const entry = { id: `row-${row}`, text: `This is the text of row ${row}, as long as a short sentence.` };
      return [entry, Float32Array.from({ length: about.width }, () => stream.uniform() - 0.5)] as const;
    });
    await writeEmbeddings(path.join(folder, name), rows, about, { fields: ['id', 'text'] });
    await writeFile(path.join(folder, `${name}.found`), await thaw(['nearest', name, 'row-77777', '--json']));
    await thaw(['nearest', name, 'Where is my parcel?']);
  }
  await peer('numpy');
  await peer('judge-search');
}
