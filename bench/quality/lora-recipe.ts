// Compares variants of the default LoRA stage, in a PyTorch version of the recipe that is small enough for a CPU.
// Each result is saved when it is measured.

import path from 'node:path';
import { videoPython } from '../../test/support/torch.ts';
import { type BenchmarkOptions, inFolder, namedCases, type Print } from '../harness/benchmark.ts';
import { requirePython, runPeer } from '../harness/peer.ts';
import { readResults, saveResult } from '../harness/result-file.ts';
import { type DatasetSource, datasetNamed, fetchDataset } from './datasets.ts';
import { baseRecipe, type RecipeSettings, recipeTrials } from './lora-trials.ts';

interface Scores {
  readonly accuracy: number;
  readonly loss: number;
}

/** The scores on the held-out clips after each stage's last epoch. */
interface Measurement {
  readonly clips: number;
  readonly head: Scores;
  readonly lora: Scores;
  /** The mean training loss in each twelfth of the LoRA stage. */
  readonly trainLosses: readonly number[];
  /** The CPU time of the LoRA stage's steps. */
  readonly cpuSeconds: number;
}

export interface LoraRecipeResult extends Measurement {
  readonly dataset: string;
  readonly method: string;
  readonly settings: RecipeSettings;
}

/** `group` matches the sentence or recording in a clip's name. */
const recipeCases = {
  grid: { source: datasetNamed('grid'), group: '.+', size: 32, pooling: 'ordered' },
  workouts: {
    source: { ...datasetNamed('workouts'), name: 'all_workouts' },
    group: '_g\\d+_',
    size: 64,
    pooling: 'mean',
  },
} satisfies Record<keyof typeof recipeTrials, { source: DatasetSource; group: string; size: number; pooling: string }>;

export async function benchLoraRecipe(options: BenchmarkOptions, print: Print): Promise<LoraRecipeResult[]> {
  const python = await requirePython(videoPython());
  await inFolder(async (scratch) => {
    for (const [dataset, { source, ...input }] of namedCases(recipeCases, options.datasets)) {
      const data = path.join(await fetchDataset(source, python), source.data);
      const files = { data, cache: path.join(scratch, dataset) };
      for (const [method, changes] of namedCases(recipeTrials[dataset as keyof typeof recipeTrials], options.methods)) {
        const settings = { ...baseRecipe, ...changes };
        const measured = await inFolder((folder) =>
          runPeer<Measurement>(python, 'quality/lora_recipe.py', folder, { ...files, ...input, ...settings }),
        );
        print(`${dataset}, ${method}: ${JSON.stringify(measured)}`);
        const result = { dataset, method, settings, ...measured };
        await saveResult<LoraRecipeResult>('lora-recipe', result, ['dataset', 'method']);
      }
    }
  }, options.folder);
  return readResults('lora-recipe');
}
