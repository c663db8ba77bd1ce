// Checks that small random models of each architecture generate the same text in transformers.js, and any other
// installed runtimes, as in Thaw. One short epoch leaves their output long and random, which exercises the weights and
// the sliding window. The last model is also checked with external data, which models over 2 GB use. Needs
// @huggingface/transformers on NODE_PATH.
// Usage: `node --import tsx test/parity/exports/decoders.check.ts FOLDER [MODEL_TYPE…]`

import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { openForExport } from '@thaw/inference/model/open-for-export.ts';
import { writeCausalLm } from '@thaw/models/onnx/causal-lm-files.ts';
import type { ExportCheck } from '@thaw/results/export-check.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { tinyDecoder, tinyGemma, writeTinyDecoder } from '../../support/fixtures/tiny-gemma.ts';
import { aTinyJob } from '../../support/fixtures/tiny-job.ts';
import { chatChanges, writeTinyChat } from '../../support/fixtures/tiny-texts.ts';
import { runThaw, thawOutput } from '../../support/thaw-process.ts';

const limits = { attn_logit_softcapping: 2, final_logit_softcapping: 4 };
const configs = [
  { model_type: 'gpt2', n_layer: 2, n_head: 2, n_embd: 32, n_positions: 64 },
  { model_type: 'llama', ...tinyDecoder, tie_word_embeddings: false },
  { model_type: 'qwen3', ...tinyDecoder },
  { model_type: 'gemma', ...tinyDecoder },
  { model_type: 'gemma2', ...tinyDecoder, ...limits, query_pre_attn_scalar: 16, sliding_window: 7 },
  tinyGemma,
];

const [given = '.', ...types] = process.argv.slice(2);
const cwd = path.resolve(given);
const chosen = configs.filter(({ model_type: type }) => types.length === 0 || types.includes(type));
await mkdir(cwd, { recursive: true });
await writeTinyChat(cwd);

function requireSame(name: string, checks: readonly ExportCheck[]): void {
  for (const check of checks) console.log(`${name}: ${JSON.stringify(check)}`);
  assert.equal(checks.find(({ format }) => format === 'onnx')?.outcome, 'same');
}

for (const config of chosen) {
  const { model_type: type } = config;
  await writeTinyDecoder(path.join(cwd, `made-${type}`), config);
  const spec = {
    ...chatChanges,
    model: { source: `file:made-${type}`, input: { preset: undefined, tokens: 40 }, head: undefined, adapters: {} },
    train: { optimizer: { adam: { learningRate: 0.001 } }, schedule: { stages: undefined, preset: 'full', epochs: 1 } },
    output: { metric: undefined, formats: ['safetensors', 'onnx', 'gguf'] },
  };
  await writeFile(path.join(cwd, `${type}.yaml`), aTinyJob({ spec }));
  const stdout = await thawOutput(['run', `${type}.yaml`, '--out', `out-${type}`, '--json'], { cwd });
  requireSame(type, JSON.parse(stdout.trim().split('\n').at(-1) ?? '').checks);
}

const out = path.join(cwd, `out-${chosen.at(-1)?.model_type}`);
await writeCausalLm(out, await openForExport(out), { metadata: {}, fileBytesMax: 50_000 });
const files = await readdir(path.dirname(resultFiles(out).writerOnnx));
assert.ok(files.includes('model.onnx_data_1'), `${files}`);
const { stdout, said } = await runThaw(['model', 'check', out, '--format', 'onnx', '--json'], { cwd });
assert.ok(stdout, said);
requireSame(`in ${files.length} files`, JSON.parse(stdout).checks);
