// LoRA on SmolLM2 versus TRL with PEFT, with the same recipe and three seeds. Compares the loss on held-out
// conversations and the single-thread CPU time per step.

import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleCountryChat } from '@thaw/datasets/examples/country-chat.ts';
import { stringify } from 'yaml';
import { reportIn } from '../../test/support/determinism.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { watchResourceUsage } from '../../test/support/resource-usage.ts';
import { eventsOf, startThaw } from '../../test/support/thaw-process.ts';
import { trlPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython } from '../harness/peer.ts';

const recipe = {
  model: 'HuggingFaceTB/SmolLM2-135M-Instruct',
  rank: 8,
  shards: 2,
  microBatch: 2,
  epochs: 2,
  learningRate: 1e-3,
  seeds: [1, 2, 3],
};
/** First and last conversation of each split. Four consecutive conversations share a passage. */
const sets = { train: [0, 24], validation: [24, 28], test: [28, 44] };

interface Trained {
  readonly loss: number;
  readonly stepSeconds: number;
}

export interface SftResult {
  readonly library: string;
  /** One per seed. */
  readonly runs: readonly Trained[];
}

export async function benchSft(_: BenchmarkOptions, print: Print): Promise<SftResult[]> {
  const python = await requirePython(trlPython());
  return inFolder(async (folder) => {
    const lines = (await readFile(await exampleCountryChat(cacheDirectory(process.env)), 'utf8')).split('\n');
    for (const [set, range] of Object.entries(sets)) {
      await writeFile(path.join(folder, `${set}.jsonl`), lines.slice(...range).join('\n'));
    }
    const said = await python.run(path.join(import.meta.dirname, 'sft.py'), [folder, JSON.stringify(recipe)]);
    const printed = said.trim().split('\n').slice(-recipe.seeds.length);
    const ofTrl = printed.map((line) => JSON.parse(line) as Trained & { readonly tokens: number });
    print(`mean conversation length: ${ofTrl[0]?.tokens.toFixed(0)} tokens`);
    print(summary('TRL', ofTrl));
    const cache = await ownCache(path.join(folder, 'cache'));
    const ofThaw: Trained[] = [];
    for (const seed of recipe.seeds) ofThaw.push(await train(folder, seed, cache));
    print(summary('Thaw', ofThaw));
    const seconds = (runs: readonly Trained[]): number => runs.reduce((sum, one) => sum + one.stepSeconds, 0);
    print(`CPU time per step: ${(seconds(ofThaw) / seconds(ofTrl)).toFixed(2)}x TRL's`);
    return [
      { library: 'Thaw', runs: ofThaw },
      { library: 'TRL', runs: ofTrl },
    ];
  });
}

function summary(who: string, runs: readonly Trained[]): string {
  const losses = runs.map(({ loss }) => loss.toFixed(3)).join(', ');
  const steps = runs.map(({ stepSeconds }) => stepSeconds.toFixed(2)).join(', ');
  return `${who}: loss ${losses}; step time ${steps} s`;
}

/** Step time is the CPU time of all the run's processes, measured in the last epoch. */
async function train(folder: string, seed: number, cache: string): Promise<Trained> {
  const { model, rank, shards, microBatch, epochs, learningRate } = recipe;
  const folders = Object.fromEntries(Object.keys(sets).map((set) => [set, `file:${set}.jsonl`]));
  const job = {
    task: 'chat',
    model: { source: `hf:${model}`, adapters: { rank } },
    data: { source: folders.train, split: { folders }, shards },
    train: { seed, microBatch, schedule: { stages: [{ name: 'adapters', epochs, learningRate }] } },
    trainers: { replicas: 1 },
    output: { weights: 'last' },
  };
  await writeFile(path.join(folder, 'job.yaml'), stringify(job));
  const args = ['run', 'job.yaml', '--out', 'out', '--overwrite', '--json'];
  const run = await startThaw(args, { cwd: folder, env: { THAW_CACHE: cache } });
  let [begun, ended] = [0, 0];
  watchResourceUsage(run, ({ processorSeconds }) => {
    const count = (kind: string): number => eventsOf(run.stdout()).filter((event) => event.kind === kind).length;
    if (count('epochEvaluated') < epochs - 1) begun = processorSeconds();
    if (count('epochTrained') < epochs) ended = processorSeconds();
  });
  const { status, said, stdout } = await run.ended;
  assert.equal(status, 0, said);
  const steps = (eventsOf(stdout).find(({ kind }) => kind === 'jobSucceeded')?.steps as number) / epochs;
  assert.equal(steps, (sets.train[1] as number) / (shards * microBatch), 'expected one sequence per conversation');
  const { test } = await reportIn(path.join(folder, 'out'));
  return { loss: test.loss, stepSeconds: (ended - begun) / steps };
}
