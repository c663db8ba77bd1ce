// The cases of the quality benchmark in which a hand-written video job has to learn a new domain.

import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import type { Report } from '@thaw/results/report.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { reportIn } from '../../test/support/determinism.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import type { Python } from '../../test/support/python.ts';
import { UsageError } from '../harness/benchmark.ts';
import { runPeer } from '../harness/peer.ts';
import { runCommand, testMetric } from '../harness/thaw-run.ts';

const model = 'hf:facebook/vjepa2-vitl-fpc64-256';
/** The input sizes in pixels, by dataset. They are small, so that two CPU cores finish within hours. */
const inputSizes: Readonly<Record<string, number>> = { grid: 32, words: 32, phrases: 32 };

type Method = { readonly title: string } & ({ readonly set: readonly string[] } | { readonly recipe: object });

export const newDomainMethods: Readonly<Record<string, Method>> = {
  thaw: { title: 'Thaw', set: [] },
  head: { title: 'Thaw, head only', set: ['train.schedule.preset=linear-probe'] },
  staged: { title: 'head and LoRA in PyTorch', recipe: { method: 'staged', flips: true } },
  cnn: { title: 'small CNN', recipe: { method: 'cnn', flips: false } },
  'cnn-flips': { title: 'small CNN with flips', recipe: { method: 'cnn', flips: true } },
};

interface Case {
  readonly data: string;
  /** The working directory, whose cache all runs share. */
  readonly cwd: string;
  readonly python: Python;
  readonly seed: number;
}

export async function newDomainAccuracy(name: string, { data, cwd, python, seed }: Case): Promise<number> {
  const method = newDomainMethods[name];
  if (!method)
    throw new UsageError(`unknown method "${name}"; expected one of: ${Object.keys(newDomainMethods).join(', ')}`);
  if ('recipe' in method) {
    const options = { ...method.recipe, data, seed };
    return (await runPeer<{ accuracy: number }>(python, 'quality/lip_reading.py', cwd, options)).accuracy;
  }
  const out = `out-${path.basename(path.dirname(data))}-${name}-${seed}`;
  return testMetric(await trainNewDomain({ data, cwd, out, set: [...method.set, `train.seed=${seed}`] }), 'accuracy');
}

interface NewDomainRun extends Pick<Case, 'data' | 'cwd'> {
  readonly out: string;
  /** The fields besides the task, the model and the data. */
  readonly set: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
}

export async function trainNewDomain({ data, cwd, out, set, env: given }: NewDomainRun): Promise<Report> {
  const cache = path.join(cwd, 'cache');
  const env = { ...given, THAW_CACHE: existsSync(cache) ? cache : await ownCache(cache) };
  const input = { size: inputSizes[path.basename(path.dirname(data))] };
  const job = { task: 'videoClassification', model: { source: model, input }, data };
  await writeFile(path.join(cwd, `${out}.yaml`), JSON.stringify(job));
  const trainers = String(Math.min(8, availableParallelism()));
  // A run takes hours, so one that was stopped in the same --folder continues.
  const isStopped = existsSync(path.join(cwd, out)) && !existsSync(resultFiles(path.join(cwd, out)).report);
  const target = isStopped ? ['--resume', out] : ['--out', out, '--overwrite'];
  const fields = set.flatMap((field) => ['--set', field]);
  await runCommand(['run', `${out}.yaml`, ...fields, '--trainers', trainers, ...target], { cwd, env });
  return reportIn(path.join(cwd, out));
}
