// Language model training versus PyTorch: distilgpt2 on 128-token sequences in two single-thread processes. The
// baseline is transformers' GPT-2 with DistributedDataParallel over Gloo. It first measures the CPU time of a step,
// alternating over two passes, then the time from the command to a tested model with the same weights, texts, learning
// rates and step count. Dropout is off. Tokenization is not measured: both sides read the sequences from a file.

import { type ChildProcess, fork } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { type SplitName, splitNames } from '@thaw/common/data/manifest.ts';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { stringify } from 'yaml';
import { freePorts } from '../../test/support/free-ports.ts';
import { natsServerFile, startNatsServer } from '../../test/support/nats-server.ts';
import type { Python } from '../../test/support/python.ts';
import { peftPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { nextMessage } from '../harness/next-message.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { type Spread, spreadOf } from '../harness/statistics.ts';
import { timedRun } from '../harness/thaw-run.ts';
import type { StepMemberOptions, StepTimes } from './step-member.ts';

const source = 'distilbert/distilgpt2';
const [microBatch, tokens, warmSteps] = [4, 128, 2];

interface Trained {
  /** Number of final blocks that are trained. */
  readonly blocks: number;
}

const lastBlocks = { blocks: 2 };
const cases: ReadonlyMap<string, Trained> = new Map<string, Trained>([
  ['the last 2 blocks', lastBlocks],
  ['all blocks', { blocks: 6 }],
]);

/** CPU milliseconds per step with and without the frozen prefix, which Thaw computes once per text. */
export interface TextStep {
  readonly what: string;
  readonly peer: string;
  readonly torch: Spread;
  readonly thaw: Spread;
  readonly thawLater: Spread;
  /** Ratio of Thaw's median to the baseline's, for the first epoch and for later ones. */
  readonly ratio: number;
  readonly laterRatio: number;
}

export interface TextRun {
  readonly what: string;
  readonly peer: string;
  readonly epochs: number;
  /** Wall time, and total CPU time of all processes. */
  readonly torchSeconds: number;
  readonly thawSeconds: number;
  readonly ratio: number;
  readonly torchProcessorSeconds: number;
  readonly thawProcessorSeconds: number;
  readonly processorRatio: number;
  readonly perplexityBefore: number;
  readonly torchPerplexity: number;
  readonly thawPerplexity: number;
}

export async function benchTexts(options: BenchmarkOptions, print: Print): Promise<(TextStep | TextRun)[]> {
  const python = await requirePython(peftPython());
  const { steps = 10, passes = 2, epochs = 3 } = options;
  const results: (TextStep | TextRun)[] = [];
  print('trained               PyTorch   Thaw   ratio   later epochs   ratio   (CPU ms per step)');
  const chosen = [...cases].filter(([name]) => options.networks?.includes(name) ?? true);
  for (const [what, trained] of chosen) {
    const result = await inFolder((folder) => measureSteps(folder, { what, trained, steps, passes, python }));
    const { torch, thaw, thawLater, ratio, laterRatio } = result;
    const times = [torch, thaw].map(({ median }) => median.toFixed(0).padStart(7)).join('');
    print(
      `${what.padEnd(22)}${times}${ratio.toFixed(2).padStart(8)}${thawLater.median.toFixed(0).padStart(15)}${laterRatio.toFixed(2).padStart(8)}`,
    );
    results.push(result);
  }
  if (epochs === 0) return results;
  const run = await inFolder((folder) => measureRun(folder, { epochs, python }));
  for (const line of linesOf(run)) print(line);
  return [...results, run];
}

function linesOf(run: TextRun): string[] {
  const seconds = (torch: number, thaw: number): string => `PyTorch ${torch.toFixed(0)} s, Thaw ${thaw.toFixed(0)} s`;
  const { torchProcessorSeconds: torch, thawProcessorSeconds: thaw, torchPerplexity, thawPerplexity } = run;
  return [
    `${run.what}, ${run.epochs} epochs, from the command to a tested model`,
    `  wall time      ${seconds(run.torchSeconds, run.thawSeconds)}, ratio ${run.ratio.toFixed(2)}`,
    `  CPU time       ${seconds(torch, thaw)}, ratio ${run.processorRatio.toFixed(2)}`,
    `  perplexity     ${run.perplexityBefore.toFixed(1)} before; PyTorch ${torchPerplexity.toFixed(1)}, Thaw ${thawPerplexity.toFixed(1)}`,
  ];
}

interface Steps {
  readonly what: string;
  readonly trained: Trained;
  readonly steps: number;
  readonly passes: number;
  readonly python: Python;
}

async function measureSteps(folder: string, { what, trained, steps, passes, python }: Steps): Promise<TextStep> {
  await writeTextJob(folder, { trained, epochs: 1 });
  const [torch, first, later]: number[][] = [[], [], []];
  let peer = '';
  for (let pass = 0; pass < passes; pass++) {
    const asked = { mode: 'steps', warmSteps, steps, ...(await peerOptions(folder, trained)) };
    const found = await runPeer<{ steps: number[]; version: string }>(python, 'text/texts.py', folder, asked);
    peer = found.version;
    torch?.push(...found.steps);
    const thaw = await thawSteps(folder, { steps, warmSteps });
    for (const [step, rest] of thaw.rest.entries()) {
      later?.push(rest);
      first?.push(rest + (thaw.prefix[step] as number));
    }
  }
  const [ofTorch, ofThaw, ofLater] = [torch, first, later].map((times = []) => spreadOf(times)) as [
    Spread,
    Spread,
    Spread,
  ];
  return {
    what,
    peer,
    torch: ofTorch,
    thaw: ofThaw,
    thawLater: ofLater,
    ratio: ofThaw.median / ofTorch.median,
    laterRatio: ofLater.median / ofTorch.median,
  };
}

interface TrainedRun {
  readonly before: number;
  readonly after: number;
  readonly processorSeconds: number;
  readonly version: string;
}

async function measureRun(
  folder: string,
  { epochs, python }: { readonly epochs: number; readonly python: Python },
): Promise<TextRun> {
  const [what = ''] = cases.keys();
  const prepared = await writeTextJob(folder, { trained: lastBlocks, epochs });
  for (const set of splitNames) await writeFile(path.join(folder, `${set}.rows`), await rowsOf(prepared, set));
  const asked = { mode: 'train', folder, epochs, learningRate, ...(await peerOptions(folder, lastBlocks)) };
  const began = performance.now();
  const found = await runPeer<TrainedRun>(python, 'text/texts.py', folder, asked);
  const torchSeconds = (performance.now() - began) / 1000;
  const { seconds: thawSeconds, processorSeconds, report } = await timedRun(folder);
  return {
    what,
    peer: found.version,
    epochs,
    torchSeconds,
    thawSeconds,
    ratio: thawSeconds / torchSeconds,
    torchProcessorSeconds: found.processorSeconds,
    thawProcessorSeconds: processorSeconds,
    processorRatio: processorSeconds / found.processorSeconds,
    perplexityBefore: found.before,
    torchPerplexity: found.after,
    thawPerplexity: (report.test as unknown as Readonly<Record<string, number>>).perplexity ?? Number.NaN,
  };
}

const learningRate = 3e-4;

async function peerOptions(folder: string, trained: Trained): Promise<object> {
  return { model: source, ...trained, processes, microBatch, tokens, port: await freePorts(), folder };
}

/** Prepares a job on the license texts, which caches its token sequences. */
async function writeTextJob(
  folder: string,
  { trained: { blocks }, epochs }: { readonly trained: Trained; readonly epochs: number },
): Promise<PreparedJob> {
  const stages = [{ name: 'blocks', trainable: [`last(${blocks})`], epochs, learningRate }];
  const jobText = stringify({
    apiVersion: 'thaw.dev/v1alpha1',
    kind: 'FineTuneJob',
    metadata: { name: 'bench' },
    spec: {
      task: 'languageModeling',
      model: { source: `hf:${source}`, input: { tokens } },
      data: { source: 'example:licences', split: { group: 'family' }, shards: processes },
      train: { seed: 7, microBatch, optimizer: { adamw: { learningRate } }, schedule: { stages } },
      trainers: { replicas: processes, min: 1, max: processes },
      output: { weights: 'last' },
    },
  });
  await writeFile(path.join(folder, 'job.yaml'), jobText);
  const cache = cacheDirectory(process.env);
  return prepareJob({ jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: cache });
}

async function rowsOf({ manifest, dataRoot }: PreparedJob, set: SplitName): Promise<Buffer> {
  const rows = Array.from({ length: manifest.sets[set].ids.length }, (_, index) =>
    readSampleFile(sampleFile(manifest, dataRoot, { set, index })),
  );
  return Buffer.concat(await Promise.all(rows));
}

/** Training steps are timed in single-thread processes, with the engine, collective and optimizer of real trainers. */
const processes = 2;

/** Times the first stage of the folder's job on two trainers, taking the slower one for each step. */
async function thawSteps(folder: string, how: Pick<StepMemberOptions, 'steps' | 'warmSteps'>): Promise<StepTimes> {
  const file = natsServerFile();
  if (!file) throw new Error('nats-server is missing: run ./thaw once to install it');
  const server = await startNatsServer(file);
  const children: ChildProcess[] = [];
  try {
    for (let rank = 0; rank < processes; rank++) {
      const options: StepMemberOptions = { natsUrl: server.url, rank, members: processes, folder, ...how };
      const member = fileURLToPath(new URL('./step-member.ts', import.meta.url));
      children.push(fork(member, [JSON.stringify(options)], { execArgv: ['--import', 'tsx'] }));
    }
    const [first, ...others] = await Promise.all(children.map(nextMessage<StepTimes>));
    const slower = (times: readonly number[], pick: (of: StepTimes) => readonly number[]): number[] =>
      times.map((time, step) => Math.max(time, ...others.map((other) => pick(other)[step] as number)));
    const { prefix = [], rest = [] } = first ?? {};
    return { prefix: slower(prefix, (of) => of.prefix), rest: slower(rest, (of) => of.rest) };
  } finally {
    for (const child of children) child.kill('SIGKILL');
    await server.stop();
  }
}
