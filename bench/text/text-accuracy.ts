// Accuracy on text tasks with few labels: Thaw versus transformers, with the same data and hyperparameters.

import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { stringify } from 'yaml';
import { reportIn } from '../../test/support/determinism.ts';
import { textPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print, reportFailure } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { meanOf, percentage } from '../harness/statistics.ts';
import { runCommand, testMetric } from '../harness/thaw-run.ts';
import { type AccuracyCase, accuracyCases } from './accuracy-cases.ts';

/** Largest accepted difference between the two means. */
const differenceMax = 0.02;

interface Baselines {
  /** The test metric of each seed. */
  readonly transformers: readonly number[];
  /** Classification only: TF-IDF with logistic regression. */
  readonly bagOfWords?: number;
  /** Question answering only: the model before training. */
  readonly untrained?: number;
}

export interface AccuracyResult extends Baselines {
  readonly title: string;
  readonly samples: number;
  /** The test metric of each seed. */
  readonly thaw: readonly number[];
}

export async function benchTextAccuracy(
  { cases, passes = 3 }: BenchmarkOptions,
  print: Print,
): Promise<AccuracyResult[]> {
  const seeds = Array.from({ length: passes }, (_, i) => i + 1);
  for (const [name, one] of namedCases(accuracyCases, cases)) {
    const result = await inFolder((folder) => compare(folder, one, seeds));
    const [thaw, transformers] = [meanOf(result.thaw), meanOf(result.transformers)];
    print(`${name}: Thaw ${percentage(thaw)}%, transformers ${percentage(transformers)}%`);
    if (Math.abs(thaw - transformers) > differenceMax)
      reportFailure(`${name}: the means differ by more than ${percentage(differenceMax)} points`);
    await saveResult('text-accuracy', result, ['title', 'samples']);
  }
  return readResults('text-accuracy');
}

async function compare(folder: string, one: AccuracyCase, seeds: readonly number[]): Promise<AccuracyResult> {
  const python = await requirePython(textPython());
  const splits = await one.splits();
  for (const [split, lines] of Object.entries(splits))
    await writeFile(path.join(folder, `${split}.jsonl`), lines.join('\n'));
  const thaw: number[] = [];
  for (const seed of seeds) thaw.push(await train(folder, one, seed));
  const options = { ...one.recipe, folder, seeds, model: one.source };
  const baselines = await runPeer<Baselines>(python, one.script, folder, options);
  return { title: one.title, samples: splits.train.length, thaw, ...baselines };
}

async function train(folder: string, { task, metric, source, recipe }: AccuracyCase, seed: number): Promise<number> {
  const folders = { train: 'file:train.jsonl', validation: 'file:validation.jsonl', test: 'file:test.jsonl' };
  const { blocks, tokens, learningRate, batch, epochs } = recipe;
  const job = {
    task,
    model: { source: `hf:${source}`, input: { tokens } },
    data: { source: 'file:train.jsonl', split: { folders }, shards: 2 },
    train: {
      seed,
      microBatch: batch / 2,
      optimizer: { adamw: { learningRate } },
      schedule: { stages: [{ name: 'blocks', trainable: ['head/**', `last(${blocks})`], epochs }] },
    },
    output: { weights: 'last' },
  };
  await writeFile(path.join(folder, 'job.yaml'), stringify(job));
  const options = ['run', 'job.yaml', '--out', 'out', '--overwrite', '--trainers', '1'];
  await runCommand(options, { cwd: folder });
  return testMetric(await reportIn(path.join(folder, 'out')), metric);
}
