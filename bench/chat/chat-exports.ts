// Checks that a briefly trained SmolLM2 generates the same greedy tokens for twenty held-out questions in Thaw,
// transformers and llama.cpp. A wrong template is then injected into both exports and must be detected. Needs
// llama-server on PATH. A trained model in FOLDER is reused.
// Usage: `node --import tsx bench/chat/chat-exports.ts FOLDER`

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { ExportCheck } from '@thaw/common/results/export-check.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { exampleCountryChat } from '@thaw/datasets/examples/country-chat.ts';
import { cacheDirectory, repositoryRoot } from '../../services/setup/locations.mjs';
import { withReplaced } from '../../test/support/replaced-bytes.ts';
import { textPython } from '../../test/support/torch.ts';

const folder = path.resolve(process.argv[2] ?? '.');
const files = resultFiles(path.join(folder, 'out'));
const python = await textPython();
assert.ok(typeof python !== 'string', `${python}`);
const { env } = python;

function thaw(...args: string[]): { readonly status: number | null; readonly stdout: string } {
  console.log(`$ thaw ${args.join(' ')}`);
  // The run itself verifies only with llama.cpp, which avoids starting PyTorch.
  const options = { cwd: folder, env: args[0] === 'run' ? process.env : env, encoding: 'utf8' } as const;
  return spawnSync(path.join(repositoryRoot, 'thaw'), args, { ...options, stdio: ['ignore', 'pipe', 'inherit'] });
}

function checked(...args: string[]): { readonly status: number | null; readonly checks: readonly ExportCheck[] } {
  const { status, stdout } = thaw('model', 'check', 'out', '--json', ...args);
  console.log(stdout);
  return { status, ...JSON.parse(stdout) };
}

/** Writes six training, two validation and twenty test conversations. Four of the last are hard to tokenize. */
async function writeList(): Promise<void> {
  const list = await readFile(await exampleCountryChat(cacheDirectory(process.env)), 'utf8');
  const answered = list.trim().split('\n').filter((line) => !line.includes('not said')); // biome-ignore format: one line
  const short = answered.map((line) => JSON.parse(line.replace(/"content":"[^"]*\\n\\n/, '"content":"')).messages);
  const turns = (...said: string[]) => said.map((content, i) => ({ role: i % 2 ? 'assistant' : 'user', content }));
  const odd = [
    turns('Go on:\n\n1. Lima\n\n2.  1984', 'Quito'),
    turns('Où est São Tomé? 日本 🙂', 'Africa'),
    turns('Capital of Peru?', 'Lima', "And Chad's?", "N'Djamena"),
    [{ role: 'system', content: 'Be short.' }, ...turns('Where is Oslo?', 'Norway')],
  ];
  const all = [...short.filter((_, i) => i % 5 === 0).slice(0, 24), ...odd];
  const lines = all.map((messages) => `${JSON.stringify({ messages })}\n`);
  const sets = { train: lines.slice(0, 6), validation: lines.slice(6, 8), test: lines.slice(8) };
  for (const [set, own] of Object.entries(sets))
    await writeFile(path.join(folder, 'chat', `${set}.jsonl`), own.join(''));
}

if (!existsSync(files.report)) {
  await mkdir(path.join(folder, 'chat'), { recursive: true });
  await writeList();
  const job = {
    task: 'chat',
    model: { source: 'hf:HuggingFaceTB/SmolLM2-135M-Instruct', adapters: { rank: 8 }, input: { tokens: 64 } },
    data: { source: 'file:chat', shards: 1 },
    train: { seed: 1, microBatch: 2, schedule: { preset: 'full', epochs: 1 } },
    output: { formats: ['safetensors', 'gguf'] },
  };
  await writeFile(path.join(folder, 'chat.yaml'), JSON.stringify(job, null, 2));
  const { status, stdout } = thaw('run', 'chat.yaml', '--out', 'out', '--trainers', '1');
  console.log(stdout);
  assert.equal(status, 0);
}

const right = checked();
assert.deepEqual(
  right.checks.map((check) => [check.program, check.outcome, 'ties' in check && [check.questions, check.ties]]),
  ['transformers', 'llama.cpp'].map((program) => [program, 'same', [20, 0]]),
);
assert.equal(right.status, 0);

const change = ['helpful AI assistant', 'harmful AI assistant'] as const;
const wrong = await withReplaced(files.gguf, change, () =>
  withReplaced(files.tokenizerConfig, change, async () => checked('--questions', '2')),
);
assert.deepEqual(
  wrong.checks.map((check) => 'differences' in check && check.differences[0]?.fault),
  ['template', 'template'],
);
assert.equal(wrong.status, 1);
console.log('twenty answers are identical in all three runtimes, and the wrong template is detected in both exports');
