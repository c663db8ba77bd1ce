// The cases of the quality benchmark in which a hand-written video job has to learn a new domain.

import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import path from 'node:path';
import { resultFiles } from '@thaw/results/result-files.ts';
import { reportIn } from '../../test/support/determinism.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import type { Python } from '../../test/support/python.ts';
import { UsageError } from '../harness/benchmark.ts';
import { runPeer } from '../harness/peer.ts';
import { runCommand, testMetric } from '../harness/thaw-run.ts';

const model = { source: 'hf:facebook/vjepa2-vitl-fpc64-256', input: { size: 64 } };

type Method = { readonly title: string } & ({ readonly train: object } | { readonly recipe: object });

export const newDomainMethods: Readonly<Record<string, Method>> = {
  thaw: { title: 'Thaw', train: {} },
  head: { title: 'Thaw, head only', train: { schedule: { preset: 'linear-probe' } } },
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
  const cache = path.join(cwd, 'cache');
  const env = { THAW_CACHE: existsSync(cache) ? cache : await ownCache(cache) };
  const job = { task: 'videoClassification', model, data, train: { ...method.train, seed } };
  await writeFile(path.join(cwd, 'job.yaml'), JSON.stringify(job));
  const [trainers, out] = [
    String(Math.min(8, availableParallelism())),
    `out-${path.basename(path.dirname(data))}-${name}-${seed}`,
  ];
  // A run takes hours, so one that was stopped in the same --folder continues.
  const isStopped = existsSync(path.join(cwd, out)) && !existsSync(resultFiles(path.join(cwd, out)).report);
  const target = isStopped ? ['--resume', out] : ['--out', out, '--overwrite'];
  await runCommand(['run', 'job.yaml', '--trainers', trainers, ...target], { cwd, env });
  return testMetric(await reportIn(path.join(cwd, out)), 'accuracy');
}
