// Compares the embeddings of `thaw embed` with Python libraries, and a search over 100,000 embeddings with NumPy. Times
// are CPU times of whole commands, including child processes. Each case takes a few minutes.
// Usage: `node --import tsx bench/inference/embeddings.ts [images] [texts] [search]`

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { embeddingWriter, openEmbeddingSet } from '@thaw/cli/embeddings/embedding-files.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { exampleEmoji } from '@thaw/datasets/examples/emoji.ts';
import { openSnapshot } from '@thaw/fetching/hub/open-snapshot.ts';
import { cacheDirectory } from '../../services/setup/locations.mjs';
import { hubFolder } from '../../test/support/hub-logits.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { runThaw } from '../../test/support/thaw-process.ts';
import { embeddingPython } from '../../test/support/torch.ts';
import { inFolder } from '../text/text-accuracy.ts';

const [imageModel, textModel] = ['timm/resnet18.a1_in1k', 'sentence-transformers/all-MiniLM-L6-v2'];
const searchedCount = 100_000;
const script = fileURLToPath(new URL('./embeddings.py', import.meta.url));
/** Runs a command, and adds its CPU time and the memory of its largest process to stderr. */
const timing = ['python3', script, 'time'];

const found = await embeddingPython();
assert.ok(typeof found !== 'string', String(found));
const python = found;

async function thaw(cwd: string, args: readonly string[], cache = 'cache'): Promise<string> {
  const env = { THAW_CACHE: path.join(cwd, cache) };
  await ownCache(env.THAW_CACHE).catch(() => undefined);
  const { status, stdout, stderr, said } = await runThaw(args, { cwd, env, through: timing });
  assert.equal(status, 0, said);
  console.log(`thaw ${args.join(' ')}\n    ${stderr.trimEnd().split('\n').at(-1)}`);
  return stdout;
}

async function peer(cwd: string, ...args: string[]): Promise<void> {
  const command = [...timing.slice(1), 'python3', script, ...args];
  const { stdout, stderr } = await promisify(execFile)('python3', command, { cwd, env: python.env });
  const said = stdout === '' ? stderr.trimEnd().split('\n').slice(-1) : stdout.trimEnd().split('\n');
  console.log([`python ${args.map((one) => path.basename(one)).join(' ')}`, ...said].join('\n    '));
}

async function requireSame(folder: string, one: string, other: string): Promise<void> {
  assert.deepEqual(await readFile(path.join(folder, one)), await readFile(path.join(folder, other)));
  console.log(`${one} and ${other} are bitwise identical`);
}

async function images(folder: string): Promise<void> {
  await symlink(await exampleEmoji(cacheDirectory(process.env)), path.join(folder, 'emoji'));
  const model = await hubFolder(imageModel, folder);
  const embed = ['embed', `hf:${imageModel}`, 'emoji', '--out'];
  await thaw(folder, [...embed, 'one.npy', '--processes', '1'], 'cache-of-one');
  await thaw(folder, [...embed, 'three.npy', '--processes', '3']);
  await requireSame(folder, 'one.npy', 'three.npy');
  await thaw(folder, [...embed, 'emoji.parquet', '--processes', '1']);
  await peer(folder, 'timm', model);
  await peer(folder, 'pixels');
  await peer(folder, 'judge-images');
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

async function texts(folder: string): Promise<void> {
  const model = await sentenceFolder(folder);
  const odd = [
    '  Blanks around it. \n',
    'Ünïcode: 東京 🦊',
    'a',
    ...[10, 30, 100].map((n) => 'It rained all day. '.repeat(n)),
  ];
  await writeFile(path.join(folder, 'odd.jsonl'), odd.map((text) => JSON.stringify({ text })).join('\n'));
  const embed = ['embed', `hf:${textModel}`, 'example:rated-sentences', 'odd.jsonl', '--out'];
  await thaw(folder, [...embed, 'one.parquet', '--processes', '1'], 'cache-of-one');
  await thaw(folder, [...embed, 'two.parquet', '--processes', '2']);
  await requireSame(folder, 'one.parquet', 'two.parquet');
  await peer(folder, 'sentence-transformers', model);
  await peer(folder, 'judge-texts');
}

/** Searches random embeddings with a real model's metadata. Search time does not depend on the values. */
async function search(folder: string): Promise<void> {
  await writeFile(path.join(folder, 'first.txt'), 'A text.');
  await thaw(folder, ['embed', `hf:${textModel}`, 'first.txt', '--out', 'first.npy']);
  const { about } = await openEmbeddingSet(folder, 'first.npy');
  for (const name of ['drawn.npy', 'drawn.parquet']) {
    const stream = keyedStream(1, 'initialise', 'vectors', '');
    const writer = await embeddingWriter(path.join(folder, name), about, ['id', 'text']);
    for (let row = 0; row < searchedCount; row++) {
      const vector = Float32Array.from({ length: about.width }, () => stream.uniform() - 0.5);
      writer.add(
        [{ id: `row-${row}`, text: `This is the text of row ${row}, as long as a short sentence.` }],
        [vector],
      );
    }
    await writer.finish();
    await writeFile(path.join(folder, `${name}.found`), await thaw(folder, ['nearest', name, 'row-77777', '--json']));
    await thaw(folder, ['nearest', name, 'Where is my parcel?']);
  }
  await peer(folder, 'numpy');
  await peer(folder, 'judge-search');
}

const parts = { images, texts, search };
const wanted = process.argv.slice(2);
for (const [name, part] of Object.entries(parts))
  if (wanted.length === 0 || wanted.includes(name)) await inFolder(part);
