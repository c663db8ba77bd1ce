// Compares variants of the default LoRA stage, in a PyTorch version of the recipe that is small enough for a CPU.
// Each result is saved when it is measured.

import path from 'node:path';
import { videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { datasetNamed, fetchDataset } from './datasets.ts';

interface Scores {
  readonly accuracy: number;
  readonly loss: number;
}

/** The scores on the held-out clips after each stage's last epoch. */
interface Measurement {
  readonly clips: number;
  readonly head: Scores;
  readonly lora: Scores;
}

export interface LoraRecipeResult extends Measurement {
  readonly dataset: string;
  readonly method: string;
}

/** `group` matches the speaker or recording in a clip's name. */
export const recipeCases = {
  words: { group: '^[FM]\\d+', size: 32, pooling: 'motion', headEpochs: 10 },
  workouts: { group: '_g\\d+_', size: 64, pooling: 'mean', headEpochs: 50 },
};

/** The defaults for fewer than 10,000 clips. In transformers, `proj` is both the patch embedding and attention's output. */
const defaults = {
  rank: 16,
  targets: ['proj', 'query', 'key', 'value'],
  rateFactor: 0.5,
  weightDecay: 0,
  epochs: 5,
  areaMin: 0.5,
  flips: false,
};

export const recipeVariants: Readonly<Record<string, { readonly title: string } & Partial<typeof defaults>>> = {
  default: { title: 'default' },
  'rank-4': { title: 'rank 4', rank: 4 },
  'rank-64': { title: 'rank 64', rank: 64 },
  'query-value': { title: 'only queries and values', targets: ['query', 'value'] },
  mlp: { title: 'also the MLPs', targets: [...defaults.targets, 'fc1', 'fc2'] },
  decay: { title: 'weight decay 1', weightDecay: 1 },
  'epochs-10': { title: '10 epochs', epochs: 10 },
  'many-clips': { title: 'rates and crops of large datasets', rateFactor: 1, areaMin: 0.7 },
  flips: { title: 'flips', flips: true },
};

export async function benchLoraRecipe(options: BenchmarkOptions, print: Print): Promise<LoraRecipeResult[]> {
  const python = await requirePython(videoPython());
  await inFolder(async (scratch) => {
    for (const [dataset, settings] of namedCases(recipeCases, options.datasets)) {
      const source = datasetNamed(dataset);
      const data = path.join(await fetchDataset(source, python), source.data);
      const files = { data, frames: path.join(scratch, `${dataset}.pt`) };
      for (const [method, variant] of namedCases(recipeVariants, options.methods)) {
        const given = { ...files, ...settings, ...defaults, ...variant };
        const measured = await runPeer<Measurement>(python, 'quality/lora_recipe.py', scratch, given);
        print(`${dataset}, ${method}: ${JSON.stringify(measured)}`);
        await saveResult<LoraRecipeResult>('lora-recipe', { dataset, method, ...measured }, ['dataset', 'method']);
      }
    }
  });
  return readResults('lora-recipe');
}
