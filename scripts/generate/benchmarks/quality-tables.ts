// Tables of the quality benchmark.

import { datasets, type LargerDataset, largerDatasets } from '../../../bench/quality/datasets.ts';
import type { QualityResult } from '../../../bench/quality/quality.ts';
import type { UnfreezingResult } from '../../../bench/quality/unfreezing.ts';
import { tableOf } from '../markdown-table.ts';

/** The mean of each metric over the seeds, in percent. */
function scoreText({ runs }: QualityResult): string {
  const mean = (name: string): number => runs.reduce((sum, run) => sum + Number(run[name]), 0) / runs.length;
  return Object.keys(runs[0] ?? {})
    .map((name) => (100 * mean(name)).toFixed(1))
    .join(' / ');
}

export function qualityTable(results: readonly QualityResult[]): string {
  const rows = datasets.map(({ name, title, repository, isHeldOut }) => {
    const [thaw, recipe] = ['thaw', 'recipe'].map((wanted) =>
      results.find(({ dataset, method }) => dataset === name && method === wanted),
    );
    const score = (result: QualityResult | undefined): string => (result ? scoreText(result) : 'not measured');
    return [
      `[${title}](https://github.com/${repository})${isHeldOut ? ', held out' : ''}`,
      score(thaw),
      String(thaw?.runs.length ?? 0),
      score(recipe),
      thaw ? `${thaw.cpuSeconds} s` : '–',
      // A classification recipe's time covers only its feature extraction.
      recipe?.cpuSeconds === undefined || recipe.model ? '–' : `${recipe.cpuSeconds} s`,
    ];
  });
  return tableOf(['dataset', 'Thaw', 'seeds', 'recipe', 'CPU time', 'recipe CPU time'], rows);
}

const unfreezingMethods = {
  'linear-probe': 'linear probe',
  default: 'CPU default (`last-blocks`)',
  'lp-ft': '`lp-ft`',
  pytorch: 'full fine-tuning in PyTorch',
};

export function unfreezingTable(results: readonly UnfreezingResult[]): string {
  const rows = Object.entries<LargerDataset>(largerDatasets).map(([name, { title, repository, isHeldOut }]) => [
    `[${title}](https://github.com/${repository})${isHeldOut ? ', held out' : ''}`,
    ...Object.keys(unfreezingMethods).map((wanted) => {
      const result = results.find(({ dataset, method }) => dataset === name && method === wanted);
      if (!result) return 'not measured';
      return `${(100 * result.test).toFixed(1)}${result.cpuSeconds === undefined ? '' : ` (${result.cpuSeconds} s)`}`;
    }),
  ]);
  return tableOf(['dataset', ...Object.values(unfreezingMethods)], rows);
}
