// Measures where unfreezing improves on the linear probe: Thaw's presets and its default on larger datasets, next to
// full fine-tuning in PyTorch. A full run takes hours, so each result is saved when it is measured.

import { mkdtemp } from 'node:fs/promises';
import path from 'node:path';
import { guessJob } from '@thaw/datasets/guessing/guess-job.ts';
import { reportIn } from '../../test/support/determinism.ts';
import { ownCache } from '../../test/support/own-cache.ts';
import { visionPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { timedCommand } from '../harness/thaw-run.ts';
import { fetchDataset, type LargerDataset, largerDatasets } from './datasets.ts';

interface Measurement {
  /** Accuracy on the validation set, if the method has one, and on the test set. */
  readonly validation: number | null;
  readonly test: number;
  /** Thaw's CPU time with empty caches. */
  readonly cpuSeconds?: number;
}

export interface UnfreezingResult extends Measurement {
  readonly dataset: string;
  /** `default`, `pytorch`, or a preset. */
  readonly method: string;
}

export async function benchUnfreezing(options: BenchmarkOptions, print: Print): Promise<UnfreezingResult[]> {
  const { methods = ['linear-probe', 'default', 'lp-ft', 'pytorch'] } = options;
  const python = await requirePython(visionPython());
  await inFolder(async (scratch) => {
    for (const [name, dataset] of namedCases<LargerDataset>(largerDatasets, options.datasets)) {
      const data = path.join(await fetchDataset(dataset, python), dataset.data);
      const peer = { data, model: (await guessJob(data)).model, canFlip: !dataset.isHandwriting };
      for (const method of methods) {
        const cwd = await mkdtemp(path.join(scratch, `${name}-`));
        const measured = await (method === 'pytorch'
          ? runPeer<Measurement>(python, 'quality/fine_tune.py', cwd, peer)
          : runThaw(data, method, cwd));
        print(`${name}, ${method}: ${JSON.stringify(measured)}`);
        await saveResult<UnfreezingResult>('unfreezing', { dataset: name, method, ...measured }, ['dataset', 'method']);
      }
    }
  });
  return readResults('unfreezing');
}

async function runThaw(data: string, method: string, cwd: string): Promise<Measurement> {
  const env = { THAW_CACHE: await ownCache(path.join(cwd, 'cache')) };
  const preset = method === 'default' ? [] : ['--set', `train.schedule.preset=${method}`];
  const run = ['run', data, '--trainers', '1', '--out', 'out', ...preset];
  const { processorSeconds } = await timedCommand(run, { cwd, env });
  const { stages, test } = await reportIn(path.join(cwd, 'out'));
  return {
    validation: Number(stages.findLast(({ rolledBack }) => !rolledBack)?.validation?.accuracy),
    test: Number(test.accuracy),
    cpuSeconds: Math.round(processorSeconds),
  };
}
