// Checks that a briefly trained SmolLM2 generates the same greedy tokens for twenty held-out questions in Thaw,
// transformers and llama.cpp. A wrong template is then injected into both exports and must be detected. Needs
// llama-server on PATH. A trained model in --folder is reused.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { ExportCheck } from '@thaw/common/results/export-check.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { exampleCountryChat } from '@thaw/datasets/examples/country-chat.ts';
import { cacheDirectory } from '../../services/setup/locations.mjs';
import { withReplaced } from '../../test/support/replaced-bytes.ts';
import { runThaw } from '../../test/support/thaw-process.ts';
import { textPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython } from '../harness/peer.ts';
import { runCommand } from '../harness/thaw-run.ts';

export async function benchChatExports(options: BenchmarkOptions, print: Print): Promise<ExportCheck[]> {
  const { env } = await requirePython(textPython());
  return inFolder(async (folder) => {
    const files = resultFiles(path.join(folder, 'out'));
    if (!existsSync(files.report)) await train(folder);
    const check = async (...args: string[]) => {
      const { status, stdout } = await runThaw(['model', 'check', 'out', '--json', ...args], { cwd: folder, env });
      print(stdout);
      return { status, checks: JSON.parse(stdout).checks as ExportCheck[] };
    };
    const right = await check();
    assert.deepEqual(
      right.checks.map((one) => [one.program, one.outcome, 'ties' in one && [one.questions, one.ties]]),
      ['transformers', 'llama.cpp'].map((program) => [program, 'same', [20, 0]]),
    );
    assert.equal(right.status, 0);

    const change = ['helpful AI assistant', 'harmful AI assistant'] as const;
    const wrong = await withReplaced(files.gguf, change, () =>
      withReplaced(files.tokenizerConfig, change, () => check('--questions', '2')),
    );
    assert.deepEqual(
      wrong.checks.map((one) => 'differences' in one && one.differences[0]?.fault),
      ['template', 'template'],
    );
    assert.equal(wrong.status, 1);
    return right.checks;
  }, options.folder);
}

/** Writes six training, two validation and twenty test conversations. Four of the last are hard to tokenize. */
async function writeSplits(folder: string): Promise<void> {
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

async function train(folder: string): Promise<void> {
  await mkdir(path.join(folder, 'chat'), { recursive: true });
  await writeSplits(folder);
  const job = {
    task: 'chat',
    model: { source: 'hf:HuggingFaceTB/SmolLM2-135M-Instruct', adapters: { rank: 8 }, input: { tokens: 64 } },
    data: { source: 'file:chat', shards: 1 },
    train: { seed: 1, microBatch: 2, schedule: { preset: 'full', epochs: 1 } },
    output: { formats: ['safetensors', 'gguf'] },
  };
  await writeFile(path.join(folder, 'chat.yaml'), JSON.stringify(job, null, 2));
  await runCommand(['run', 'chat.yaml', '--out', 'out', '--trainers', '1'], { cwd: folder });
}
