// Shared code for the validation scripts in this folder: trains a job once per seed in Thaw and in transformers, with
// the same texts and recipe, and compares the metrics.

import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { TaskName } from '@thaw/common/task-names.ts';
import { stringify } from 'yaml';
import { runThaw } from '../../test/support/thaw-process.ts';
import { textPython } from '../../test/support/torch.ts';

/** Maximum difference between the two means, in percentage points. */
const apartMax = 2;

export interface Recipe {
  readonly tokens: number;
  /** Number of final blocks that are trained with the head. */
  readonly blocks: number;
  readonly learningRate: number;
  /** Global batch size across both shards. */
  readonly batch: number;
  readonly epochs: number;
}

export interface Trained {
  readonly task: TaskName;
  /** Model name on the Hugging Face Hub. */
  readonly source: string;
  readonly recipe: Recipe;
}

/** The splits in a folder, as JSONL files. */
export type Sets = Readonly<Record<'train' | 'validation' | 'test', readonly string[]>>;

export async function writeSets(folder: string, sets: Sets): Promise<void> {
  for (const [set, lines] of Object.entries(sets)) await writeFile(path.join(folder, `${set}.jsonl`), lines.join('\n'));
}

export async function inFolder(work: (folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-texts-'));
  try {
    await work(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** Trains once per seed on a folder's splits, and returns the test metrics. */
export async function trainThaw(
  folder: string,
  { task, source, recipe }: Trained,
  seeds: readonly number[],
): Promise<Readonly<Record<string, number>>[]> {
  const figures: Readonly<Record<string, number>>[] = [];
  for (const seed of seeds) {
    const folders = { train: 'file:train.jsonl', validation: 'file:validation.jsonl', test: 'file:test.jsonl' };
    const { blocks, tokens, learningRate, batch, epochs } = recipe;
    const job = {
      task,
      model: { source: `hf:${source}`, input: { tokens } },
      data: { source: 'file:train.jsonl', split: { folders }, shards: 2 },
      train: {
        ...{ seed, microBatch: batch / 2, optimizer: { adamw: { learningRate } } },
        schedule: { stages: [{ name: 'blocks', trainable: ['head/**', `last(${blocks})`], epochs }] },
      },
      output: { weights: 'last' },
    };
    await writeFile(path.join(folder, 'job.yaml'), stringify(job));
    const options = ['run', 'job.yaml', '--out', 'out', '--overwrite', '--trainers', '1'];
    const { status, said } = await runThaw(options, { cwd: folder });
    assert.equal(status, 0, said);
    const report = JSON.parse(await readFile(path.join(folder, 'out', 'report.json'), 'utf8')) as {
      readonly test: Readonly<Record<string, number>>;
    };
    figures.push(report.test);
  }
  return figures;
}

/** Runs a script from this folder with the recipe and splits, and returns its last output line. */
export async function trainTransformers<T>(
  folder: string,
  program: string,
  { source, recipe, seeds }: Omit<Trained, 'task'> & { readonly seeds: readonly number[] },
): Promise<T> {
  const python = await textPython();
  if (typeof python === 'string') throw new Error(python);
  const options = path.join(folder, 'options.json');
  await writeFile(options, JSON.stringify({ ...recipe, folder, seeds, model: source }));
  const said = await python.run(path.join(import.meta.dirname, program), [options]);
  return JSON.parse(said.trim().split('\n').at(-1) ?? '') as T;
}

/** Prints the metrics of both sides, and asserts that their means are close. */
export function compare(what: string, thaw: readonly number[], transformers: readonly number[], also = ''): void {
  const each = (all: readonly number[]): string => `${percent(meanOf(all))} % (${all.map(percent).join(', ')})`;
  console.log(`${what}: Thaw ${each(thaw)}, transformers ${each(transformers)}${also}`);
  const apart = 100 * Math.abs(meanOf(thaw) - meanOf(transformers));
  assert.ok(apart <= apartMax, `${what}: means differ by ${apart.toFixed(1)} points; expected at most ${apartMax}`);
}

function meanOf(all: readonly number[]): number {
  return all.reduce((sum, value) => sum + value, 0) / all.length;
}

export function percent(share: number): string {
  return (100 * share).toFixed(1);
}

/** Returns the seeds from 1 to `count` (default 3). */
export function seedsFrom(count: string | undefined): number[] {
  return Array.from({ length: Number(count ?? 3) }, (_, i) => i + 1);
}
