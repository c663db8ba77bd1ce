// Measures trainer memory for large frozen models with random weights. `adapters` trains LoRA on a 16-bit model sized
// like Qwen2.5-0.5B. `limit` (needs root) unfreezes the last block of a model that exceeds the trainer's memory limit,
// with and without the limit.
// Usage: `node --import tsx bench/chat/memory.ts adapters|limit`

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, rmdir, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Report } from '@thaw/common/results/report.ts';
import { enlargeModel } from '../../test/support/fixtures/synthetic-model.ts';
import { aTinyJob, type Fields } from '../../test/support/fixtures/tiny-job.ts';
import {
  chatChanges,
  textClassChanges,
  writeTinyChat,
  writeTinyTexts,
} from '../../test/support/fixtures/tiny-texts.ts';
import { hierarchy, moveTo } from '../../test/support/memory-groups.ts';
import { watchResourceUsage } from '../../test/support/resource-usage.ts';
import { startThaw, until } from '../../test/support/thaw-process.ts';

const limitBytes = 1.2e9;
const gigabytes = (bytes: number): string => `${(bytes / 1e9).toFixed(2)} GB`;

const folder = await mkdtemp(path.join(tmpdir(), 'thaw-memory-'));
try {
  const prove = { adapters, limit }[process.argv[2] ?? ''];
  assert.ok(prove, `found ${process.argv[2]}; expected adapters or limit`);
  await prove();
} finally {
  await rm(folder, { recursive: true });
}

async function adapters(): Promise<void> {
  await writeTinyChat(folder);
  const sizes = {
    ...{ num_hidden_layers: 24, hidden_size: 896, intermediate_size: 4864, vocab_size: 151_936 },
    ...{ num_attention_heads: 14, num_key_value_heads: 2, max_position_embeddings: 512 },
  };
  await enlargeModel(path.join(folder, 'llama'), sizes, 'BF16');
  const model = { source: 'file:llama', input: { preset: undefined, tokens: 128 }, head: undefined, adapters: {} };
  const data = { source: 'file:chat.jsonl', shards: 1, split: { train: 0.98, validation: 0.01, test: 0.01 } };
  const train = { microBatch: 2, schedule: { stages: [{ name: 'adapters', steps: 3 }] } };
  await run('adapters', 'llama', { ...chatChanges, model, data, train, trainers: { max: 1 } });
}

async function limit(): Promise<void> {
  await writeTinyTexts(folder);
  await enlargeModel(path.join(folder, 'bert'), { n_layers: 96, n_heads: 8, dim: 576, hidden_dim: 2304 }, 'F32');
  const data = { source: 'file:texts', shards: 1 };
  const train = { schedule: { stages: [{ name: 'last', trainable: ['head/**', 'last(1)'], epochs: 2 }] } };
  const spec = { ...textClassChanges, data, train, trainers: { max: 1 } };
  const where = await hierarchy();
  assert.ok(where, 'no writable cgroup; run as root on Linux');
  const group = await mkdtemp(path.join(where.folder, 'thaw-proof-'));
  try {
    await writeFile(path.join(group, where.limit), String(limitBytes));
    const limited = await run(`at most ${gigabytes(limitBytes)}`, 'bert', spec, group);
    assert.equal(await run('no limit', 'bert', spec), limited);
  } finally {
    // A cgroup stays busy until the kernel has reaped its processes.
    await delay(1000);
    await rmdir(group);
  }
}

/** Trains, prints the resource usage and returns the weights digest. `group` is the trainer's cgroup. */
async function run(what: string, model: string, spec: Fields, group?: string): Promise<string> {
  await writeFile(path.join(folder, 'job.yaml'), aTinyJob({ spec }));
  const thaw = await startThaw(['run', 'job.yaml', '--overwrite', '--json'], { cwd: folder });
  const use = watchResourceUsage(thaw);
  if (group) {
    const trainer = await until(thaw, async () => (await thaw.family()).find(({ role }) => role === 'trainer'));
    assert.ok(await moveTo(group, trainer.pid));
  }
  const { status, said, stdout, seconds } = await thaw.ended;
  assert.equal(status, 0, said);
  assert.doesNotMatch(stdout, /trainerLost/);
  const { weightsDigest } = JSON.parse(await readFile(path.join(folder, 'out/report.json'), 'utf8')) as Report;
  const { size } = await stat(path.join(folder, model, 'model.safetensors'));
  const { trainer = 0, coordinator = 0 } = use.peakBytes();
  process.stdout.write(
    `${what}: weights ${gigabytes(size)}, trainer ${gigabytes(trainer)}, coordinator ${gigabytes(coordinator)}; ` +
      `${seconds.toFixed(0)} s, ${use.processorSeconds().toFixed(0)} s CPU; ${weightsDigest}\n`,
  );
  return weightsDigest;
}
