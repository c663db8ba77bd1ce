// Checks GGUF exports of random models with the gguf package and with llama.cpp. Injected faults must be identified.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { checkExports } from '@thaw/cli/export-check/check-exports.ts';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import type { ExportCheck } from '@thaw/results/export-check.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { syntheticDecoders, writeSyntheticOutput } from '../../support/fixtures/synthetic-decoders.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import type { TinyResult } from '../../support/fixtures/tiny-result.ts';
import { pythonWith } from '../../support/python.ts';
import { withReplaced } from '../../support/replaced-bytes.ts';
import { skipWithoutTensorflow } from '../../support/tensorflow.ts';

type Name = keyof typeof syntheticDecoders;

const python = await pythonWith(['gguf==0.19.0', 'numpy==2.3.5']);
const skip = skipWithoutLlamaCpp() || (await skipWithoutTensorflow());
const names = Object.keys(syntheticDecoders) as Name[];
const results = new Map<Name, TinyResult>();
const resultOf = (name: Name): TinyResult => results.get(name) ?? assert.fail(name);
const fileOf = (name: Name): string => resultFiles(resultOf(name).out).gguf;
const folder = await temporaryFolder({ after });

before(async () => {
  for (const name of names)
    results.set(name, await writeSyntheticOutput(path.join(folder, name), syntheticDecoders[name], ['gguf']));
});

it('the Python gguf package reads every exported GGUF file', {
  skip: typeof python === 'string' && python,
}, async () => {
  assert.ok(typeof python !== 'string');
  const said = await python.run(path.join(import.meta.dirname, 'gguf_file.py'), names.map(fileOf));
  const files = said.trim().split('\n').map((line) => JSON.parse(line)); // biome-ignore format: one line of thought
  for (const [i, name] of names.entries()) {
    const { settings, tensors, unknown } = files[i];
    const { weights } = resultOf(name);
    const { tokenizer } = syntheticDecoders[name];
    assert.deepEqual(unknown, [], name);
    assert.equal(settings['tokenizer.ggml.pre'], tokenizer.endsWith('pieces') ? 'default' : tokenizer);
    const table = weights.get('backbone/tokens/embeddings') ?? assert.fail('no table');
    assert.deepEqual(tensors['token_embd.weight'], { shape: table.shape, values: [...table.data] });
    assert.equal(settings['tokenizer.ggml.tokens'].length, table.shape[0]);
    assert.equal('output.weight' in tensors, weights.has('backbone/vocabulary/kernel'), name);
    assert.deepEqual(tensors['blk.1.ffn_down.weight'].shape, weights.get('backbone/block_1_mlp2/kernel')?.shape.toReversed()); // biome-ignore format: one line of thought
    const ends = settings['tokenizer.ggml.eos_token_ids'].map((id: number) => settings['tokenizer.ggml.tokens'][id]);
    assert.deepEqual(ends, 'template' in syntheticDecoders[name] ? ['</s>', '<over>'] : ['</s>'], name);
  }
});

/** Debian has no llama.cpp package, so a CI machine without micromamba skips these tests too. */
function skipWithoutLlamaCpp(): false | string {
  if (!spawnSync('llama-server', ['--version']).error) return false;
  console.error('\nNOT TESTED in llama.cpp: no llama-server on PATH\n');
  return 'no llama-server on PATH';
}

async function checked(name: Name, questions = 2): Promise<ExportCheck> {
  const world = { ...capturedWorld({ cwd: folder, cacheDirectory: folder }), env: process.env };
  const [check] = await checkExports(world, resultOf(name).out, {
    formats: ['gguf'],
    questions,
    report: () => undefined,
  });
  return check ?? assert.fail('nothing was checked');
}

describe('llama.cpp', { skip, concurrency: 4 }, () => {
  for (const name of names) {
    it(`generates the same tokens as Thaw from an exported ${name} model`, async (context) => {
      const check = await checked(name);
      context.diagnostic(JSON.stringify(check));
      assert.ok(check.outcome === 'same' && check.tokens > 8, JSON.stringify(check));
    });
  }
});

// Each of these changes a file of its own.
describe('the export check on a tampered GGUF file', { skip, concurrency: 4 }, () => {
  const floats = (...values: number[]): Buffer => Buffer.from(Float32Array.from(values).buffer);
  const base = (value: number): Buffer => Buffer.concat([Buffer.from('freq_base\x06\0\0\0'), floats(value)]);
  for (const [fault, name, change] of [
    ['template', 'Llama 3', ['<turn>a\n', '<turn>b\n']],
    ['tokenizer', 'Llama that merges all words', ['smaug-bpe', 'llama-bpe']],
    ['weights', 'Qwen3', [base(1000), base(1100)]],
  ] as const) {
    it(`identifies a change to the ${fault} as the reason why llama.cpp and Thaw disagree`, async () => {
      const check = await withReplaced(fileOf(name), change, () => checked(name, 1));
      assert.equal(check.outcome === 'differs' && check.differences[0]?.fault, fault, JSON.stringify(check));
    });
  }

  it('reports why llama.cpp cannot open the file', async () => {
    const check = await withReplaced(fileOf('Qwen2'), ['1.ffn_up.weight', '1.ffn_op.weight'], () => checked('Qwen2'));
    assert.match(check.outcome === 'failed' ? check.reason : '', /missing tensor 'blk\.1\.ffn_up\.weight'/);
  });
});
