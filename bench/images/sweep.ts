// Twelve trials over augmentation, unfrozen blocks and learning rate on handwritten digits. Compares a sweep with and
// without successive halving, twelve independent runs that share no features or stages, and Optuna with PyTorch (same
// search space, weights, images and cores) until it finds an equally good trial. Downloads are cached beforehand. Each
// method runs once.

import { cp, mkdir, mkdtemp, readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { exampleDigits } from '@thaw/datasets/examples/digits.ts';
import { stringify } from 'yaml';
import { cacheDirectory } from '../../services/setup/locations.mjs';
import { runThaw } from '../../test/support/thaw-process.ts';
import { tuningPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';

export interface SweepTime {
  readonly what: string;
  readonly seconds: number;
  /** The best validation accuracy among the trials. */
  readonly accuracy: number;
}

const space = {
  augment: [{ rotate: { degrees: 10 } }, { crop: {} }],
  blocks: [1, 2],
  learningRate: [5e-4, 2e-3, 8e-3],
} as const;
const size = 64;
const epochs = { head: 8, blocks: 9 } as const;
const source = 'hf:timm/resnet18.a1_in1k';

const ways = ['halving', 'grid', 'alone', 'Optuna'] as const;

export async function benchSweep(
  { images = 500, networks = ways }: BenchmarkOptions,
  print: Print,
): Promise<SweepTime[]> {
  const python = networks.includes('Optuna') ? await requirePython(tuningPython()) : null;
  const times: SweepTime[] = [];
  const add = (time: SweepTime): void => {
    times.push(time);
    print(`${time.what.padEnd(34)} ${time.seconds.toFixed(0).padStart(6)} s   accuracy ${time.accuracy.toFixed(3)}`);
  };
  return inFolder(async (folder) => {
    await writeDigits(path.join(folder, 'digits'), images);
    await writeFile(path.join(folder, 'grid.yaml'), stringify(sweepOf({})));
    await writeFile(path.join(folder, 'halving.yaml'), stringify(sweepOf({ halving: {} })));
    add(await sweep(folder, 'halving'));
    if (networks.includes('grid')) add(await sweep(folder, 'grid'));
    if (networks.includes('alone')) add(await runsAlone(folder));
    if (!python) return times;
    const options = {
      images: path.join(folder, 'digits'),
      ...space,
      size,
      epochs,
      accuracy: times[0]?.accuracy,
      seconds: times[0]?.seconds,
    };
    const peer = await runPeer<Omit<SweepTime, 'what'> & { readonly reachedSeconds: number | null }>(python, 'images/sweep.py', folder, options); // biome-ignore format: one line
    add({ what: 'Optuna and PyTorch', ...peer });
    print(
      `Optuna's seconds to the accuracy of the sweep with halving: ${peer.reachedSeconds?.toFixed(0) ?? 'not reached'}`,
    );
    return times;
  });
}

function sweepOf(more: object): object {
  const stage = 'train.schedule.stages[1]';
  return {
    kind: 'FineTuneSweep',
    spec: {
      ...more,
      parameters: {
        'data.augment': { values: space.augment.map((one) => [one]) },
        [`${stage}.trainable`]: { values: space.blocks.map((count) => ['head/**', `last(${count})`]) },
        [`${stage}.learningRate`]: { values: space.learningRate },
      },
      job: {
        task: 'imageClassification',
        model: { source, input: { size } },
        data: { source: 'digits', split: { train: 0.8, validation: 0.1, test: 0.1 }, views: 2 },
        train: {
          seed: 7,
          optimizer: { adamw: { learningRate: 3e-3 } },
          schedule: {
            stages: [
              { name: 'head', trainable: ['head/**'], epochs: epochs.head },
              { name: 'blocks', trainable: ['head/**', 'last(1)'], epochs: epochs.blocks, onEnter: 'restoreBest' },
            ],
          },
        },
      },
    },
  };
}

/** The first images of each digit. */
async function writeDigits(folder: string, images: number): Promise<void> {
  const all = await exampleDigits(cacheDirectory(process.env));
  for (const digit of await readdir(all)) {
    await mkdir(path.join(folder, digit), { recursive: true });
    const files = (await readdir(path.join(all, digit))).sort().slice(0, images);
    for (const file of files) await cp(path.join(all, digit, file), path.join(folder, digit, file));
  }
}

/** Creates a cache with the downloads but no computed entries. */
async function emptyCache(folder: string): Promise<string> {
  const cache = await mkdtemp(path.join(folder, 'cache-'));
  for (const name of ['sources', 'engine', 'nats-server', 'ffmpeg', 'examples'])
    await symlink(path.join(cacheDirectory(process.env), name), path.join(cache, name));
  return cache;
}

async function timed(folder: string, args: readonly string[]): Promise<number> {
  const { status, seconds, said } = await runThaw(args, { cwd: folder, env: { THAW_CACHE: await emptyCache(folder) } });
  if (status !== 0) throw new Error(`thaw ${args.join(' ')} exited with ${status}:\n${said}`);
  return seconds;
}

async function sweep(folder: string, name: string): Promise<SweepTime> {
  const seconds = await timed(folder, ['run', `${name}.yaml`, '--out', `out/${name}`]);
  const accuracy = await bestOf(path.join(folder, 'out', name, 'best'));
  return { what: name === 'grid' ? 'a sweep of the whole grid' : 'a sweep with halving', seconds, accuracy };
}

/** Runs the trials of one learning rate independently. The other rates take equally long. */
async function runsAlone(folder: string): Promise<SweepTime> {
  const trials = path.join(folder, 'out', 'halving', 'trials');
  const all = (await readdir(trials)).filter((name) => name.endsWith('.yaml'));
  const jobs = all.filter((_, i) => i % space.learningRate.length === 1);
  let [seconds, accuracy] = [0, 0];
  for (const job of jobs) {
    seconds += await timed(folder, ['run', path.join(trials, job), '--trainers', '2', '--out', `alone/${job}`]);
    accuracy = Math.max(accuracy, await bestOf(path.join(folder, 'alone', job)));
  }
  return { what: `${all.length} runs that share nothing`, seconds: (seconds * all.length) / jobs.length, accuracy };
}

async function bestOf(out: string): Promise<number> {
  const { stages } = JSON.parse(await readFile(path.join(out, 'report.json'), 'utf8'));
  const { best, history } = stages.at(-1);
  return history.find(({ epoch }: { readonly epoch: number }) => epoch === best.epoch).validation.accuracy;
}
