// Catastrophic forgetting: a MobileNetV2 is trained on digits 0 to 4, then on 5 to 9 with four strategies. After each,
// the previous classifier is evaluated on held-out digits 0 to 4. Prints accuracies per strategy over several seeds.

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleDigits } from '@thaw/datasets/examples/digits.ts';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { stringify } from 'yaml';
import { runThaw } from '../../test/support/thaw-process.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';

export interface ForgettingResult {
  readonly way: string;
  readonly seed: number;
  /** Test accuracy on the new task. */
  readonly newAccuracy: number;
  /** Accuracy on the previous task, before fine-tuning and with the exported weights. */
  readonly oldBefore: number;
  readonly oldAfter: number;
  readonly epochs: number;
}

interface Sizes {
  /** Training images per class. */
  readonly images: number;
  readonly size: number;
  readonly epochs: number;
}

const [oldDigits, newDigits] = [
  [0, 1, 2, 3, 4],
  [5, 6, 7, 8, 9],
];
const all = ['head/**', 'backbone/**'];
/** Learning rate for the previous task and for head-only training. Full fine-tuning uses the smaller rate. */
const [headRate, rate] = [1e-3, 1e-4];
const heldOut = 20;
const maxDrop = 0.05;

const source = 'example:nsfwjs-mobilenet-v2';

/** Head only, then the last blocks, then all layers. Each gets a third of the epochs, unless the head's are given. */
function unfrozenGradually(epochs: number, headEpochs = Math.ceil(epochs / 3)): readonly object[] {
  return [
    { name: 'head', trainable: ['head/**'], epochs: headEpochs, learningRate: headRate },
    { name: 'last', trainable: ['head/**', 'last(2)'], epochs: Math.ceil(epochs / 3) },
    { name: 'all', trainable: all, epochs: Math.ceil(epochs / 3), learningRate: rate / 10 },
  ];
}

const ways: Readonly<Record<string, (epochs: number) => { stages: readonly object[]; maxDrop?: number }>> = {
  full: (epochs) => ({ stages: [{ name: 'all', trainable: all, epochs }] }),
  gradual: (epochs) => ({ stages: unfrozenGradually(epochs) }),
  // Strong, because Adam's steps hardly depend on how large a gradient is.
  'L2-SP': (epochs) => ({ stages: [{ name: 'all', trainable: all, epochs, l2sp: 10 }] }),
  // The head trains longer, because the later stages may be rolled back.
  'the rule': (epochs) => ({ stages: unfrozenGradually(epochs, 2 * epochs), maxDrop }),
};

export async function benchForgetting(options: BenchmarkOptions, print: Print): Promise<readonly object[]> {
  const sizes = { images: options.images ?? 60, size: options.sizes?.[0] ?? 96, epochs: options.epochs ?? 6 };
  const rows: ForgettingResult[] = [];
  await inFolder(async (folder) => {
    for (let seed = 1; seed <= (options.passes ?? 3); seed++) {
      const first = await learn({ folder, name: `old-${seed}`, source, digits: oldDigits, seed, sizes });
      print(`seed ${seed}: trained on the previous task, accuracy ${percent(first.test.accuracy ?? 0)}`);
      for (const [way, how] of Object.entries(ways)) {
        const job = { folder, name: `new-${seed}-${Object.keys(ways).indexOf(way)}`, digits: newDigits, seed, sizes };
        const report = await learn({ ...job, source: `file:old-${seed}`, ...how(sizes.epochs), old: `old-${seed}` });
        rows.push(rowOf(way, seed, report));
        print(lineOf(rows.at(-1) as ForgettingResult));
      }
    }
  });
  print(`\nmeans over ${new Set(rows.map(({ seed }) => seed)).size} seeds (range)`);
  for (const way of Object.keys(ways)) print(summaryOf(rows.filter((row) => row.way === way)));
  return rows;
}

interface Learning {
  readonly folder: string;
  readonly name: string;
  readonly source: string;
  readonly digits: readonly number[] | undefined;
  readonly seed: number;
  readonly sizes: Sizes;
  readonly stages?: readonly object[];
  readonly maxDrop?: number;
  /** Name of the job whose task is monitored. */
  readonly old?: string;
}

/** Stages for the previous task: the head, then two blocks. */
const firstStages = [
  { name: 'head', trainable: ['head/**'], epochs: 4, learningRate: headRate },
  { name: 'blocks', trainable: ['head/**', 'last(2)'], epochs: 4, learningRate: headRate },
];

async function learn(job: Learning): Promise<Report> {
  const { folder, name, seed, sizes, stages = firstStages, old } = job;
  await writeSamples(job);
  const text = stringify({
    apiVersion: 'thaw.dev/v1alpha1',
    kind: 'FineTuneJob',
    metadata: { name },
    spec: {
      task: 'imageClassification',
      model: {
        source: job.source,
        ...(old === undefined && { input: { size: sizes.size } }),
        head: [{ globalAveragePooling: {} }],
      },
      data: { source: `file:${name}.csv`, shards: 2 },
      train: { seed, microBatch: 8, optimizer: { adam: { learningRate: rate } }, schedule: { stages } },
      ...(old !== undefined && {
        retention: {
          source: `file:${old}.held-out.csv`,
          ...(job.maxDrop !== undefined && { maxDrop: job.maxDrop, onExceed: 'rollback' }),
        },
      }),
    },
  });
  await writeFile(path.join(folder, `${name}.yaml`), text);
  const { status, said } = await runThaw(['run', `${name}.yaml`, '--trainers', '2', '--out', name], { cwd: folder });
  if (status !== 0) throw new Error(`${name} exited with ${status}:\n${said}`);
  return JSON.parse(await readFile(resultFiles(path.join(folder, name)).report, 'utf8')) as Report;
}

/** Each seed gets a different subset of the digits. The held-out ones form the test set. */
async function writeSamples({ folder, name, digits = [], seed, sizes: { images } }: Learning): Promise<void> {
  const root = await exampleDigits(cacheDirectory(process.env));
  const perClass = images + 2 * heldOut;
  const rows = digits.flatMap((digit) =>
    Array.from({ length: perClass }, (_, i) => {
      const file = path.join(root, String(digit), `${String((seed - 1) * perClass + i).padStart(4, '0')}.png`);
      const set = i < images ? 'train' : i < images + heldOut ? 'validation' : 'test';
      return { file, digit, set };
    }),
  );
  const lines = rows.map(({ file, digit, set }) => `${file},${digit},${set}`);
  await writeFile(path.join(folder, `${name}.csv`), ['path,label,split', ...lines, ''].join('\n'));
  const unseen = rows.filter(({ set }) => set === 'test').map(({ file, digit }) => `${file},${digit}`);
  await writeFile(path.join(folder, `${name}.held-out.csv`), ['path,label', ...unseen, ''].join('\n'));
}

function rowOf(way: string, seed: number, { test, oldTask, stages }: Report): ForgettingResult {
  return {
    way,
    seed,
    newAccuracy: test.accuracy ?? Number.NaN,
    oldBefore: oldTask?.before.accuracy ?? Number.NaN,
    oldAfter: oldTask?.after?.accuracy ?? Number.NaN,
    epochs: stages.reduce((sum, { epochs }) => sum + epochs, 0),
  };
}

function lineOf({ way, newAccuracy, oldBefore, oldAfter, epochs }: ForgettingResult): string {
  const old = `previous task ${percent(oldBefore)} -> ${percent(oldAfter)}`;
  return `  ${way.padEnd(10)} new task ${percent(newAccuracy)}   ${old}   ${epochs} epochs`;
}

function summaryOf(rows: readonly ForgettingResult[]): string {
  const spread = (of: (row: ForgettingResult) => number): string => {
    const values = rows.map(of);
    const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
    return `${percent(mean)} (${percent(Math.min(...values))} to ${percent(Math.max(...values))})`;
  };
  const [{ way }] = rows as [ForgettingResult];
  return `  ${way.padEnd(10)} new task ${spread((row) => row.newAccuracy)}   previous task ${spread((row) => row.oldAfter)}`;
}

function percent(share: number): string {
  return `${(100 * share).toFixed(1).padStart(5)} %`;
}
