// Measures trainer memory for large frozen models with random weights. `adapters` trains LoRA on a 16-bit model sized
// like Qwen2.5-0.5B. `limit` (needs root) unfreezes the last block of a model that exceeds the trainer's memory limit,
// with and without the limit.
//
// The trainer's peak with `adapters` consists of mapped weights (1.0 GB), mapped libraries (0.3 GB), a step's tensors,
// mostly saved activations, which oneDNN's allocator never releases (1.0 GB), Node.js with TensorFlow and its graphs
// (0.6 GB), and temporary allocations (0.2 to 0.3 GB).

import assert from 'node:assert/strict';
import { mkdtemp, rmdir, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { reportIn } from '../../test/support/determinism.ts';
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
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';

const limitBytes = 1.2e9;
const gigabytes = (bytes: number): string => `${(bytes / 1e9).toFixed(2)} GB`;

export interface MemoryResult {
  readonly isLimited: boolean;
  readonly weightsBytes: number;
  readonly trainerBytes: number;
  readonly coordinatorBytes: number;
  readonly cpuSeconds: number;
  readonly weightsDigest: string;
}

export async function benchMemory({ cases }: BenchmarkOptions, print: Print): Promise<object[]> {
  const results: object[] = [];
  for (const [name, measure] of namedCases({ adapters, limit }, cases)) {
    for (const one of await inFolder(measure)) {
      const peaks = `trainer ${gigabytes(one.trainerBytes)}, coordinator ${gigabytes(one.coordinatorBytes)}`;
      print(`${name}: weights ${gigabytes(one.weightsBytes)}, ${peaks}, ${one.cpuSeconds.toFixed(0)} s of CPU time`);
      results.push({ name, ...one });
    }
  }
  return results;
}

async function adapters(folder: string): Promise<MemoryResult[]> {
  await writeTinyChat(folder);
  const sizes = {
    num_hidden_layers: 24,
    hidden_size: 896,
    intermediate_size: 4864,
    vocab_size: 151_936,
    num_attention_heads: 14,
    num_key_value_heads: 2,
    max_position_embeddings: 512,
  };
  await enlargeModel(path.join(folder, 'llama'), sizes, 'BF16');
  const model = { source: 'file:llama', input: { preset: undefined, tokens: 128 }, head: undefined, adapters: {} };
  const data = { source: 'file:chat.jsonl', shards: 1, split: { train: 0.98, validation: 0.01, test: 0.01 } };
  const train = { microBatch: 2, schedule: { stages: [{ name: 'adapters', steps: 3 }] } };
  return [await run(folder, 'llama', { ...chatChanges, model, data, train, trainers: { max: 1 } })];
}

async function limit(folder: string): Promise<MemoryResult[]> {
  await writeTinyTexts(folder);
  await enlargeModel(path.join(folder, 'bert'), { n_layers: 96, n_heads: 8, dim: 576, hidden_dim: 2304 }, 'F32');
  const data = { source: 'file:texts', shards: 1 };
  const train = { schedule: { stages: [{ name: 'last', trainable: ['head/**', 'last(1)'], epochs: 2 }] } };
  const spec = { ...textClassChanges, data, train, trainers: { max: 1 } };
  const where = await hierarchy();
  assert.ok(where, 'no writable cgroup; run as root on Linux');
  const group = await mkdtemp(path.join(where.folder, 'thaw-bench-'));
  try {
    await writeFile(path.join(group, where.limit), String(limitBytes));
    const limited = await run(folder, 'bert', spec, group);
    const unlimited = await run(folder, 'bert', spec);
    assert.equal(limited.weightsDigest, unlimited.weightsDigest);
    return [limited, unlimited];
  } finally {
    // A cgroup stays busy until the kernel has reaped its processes.
    await delay(1000);
    await rmdir(group);
  }
}

/** `group` is the trainer's cgroup. */
async function run(folder: string, model: string, spec: Fields, group?: string): Promise<MemoryResult> {
  await writeFile(path.join(folder, 'job.yaml'), aTinyJob({ spec }));
  const thaw = await startThaw(['run', 'job.yaml', '--overwrite', '--json'], { cwd: folder });
  const use = watchResourceUsage(thaw);
  if (group) {
    const trainer = await until(thaw, async () => (await thaw.family()).find(({ role }) => role === 'trainer'));
    assert.ok(await moveTo(group, trainer.pid));
  }
  const { status, said, stdout } = await thaw.ended;
  assert.equal(status, 0, said);
  assert.doesNotMatch(stdout, /trainerLost/);
  const { weightsDigest } = await reportIn(path.join(folder, 'out'));
  const { size } = await stat(path.join(folder, model, 'model.safetensors'));
  const { trainer = 0, coordinator = 0 } = use.peakBytes();
  return {
    isLimited: group !== undefined,
    weightsBytes: size,
    trainerBytes: trainer,
    coordinatorBytes: coordinator,
    cpuSeconds: use.processorSeconds(),
    weightsDigest,
  };
}
