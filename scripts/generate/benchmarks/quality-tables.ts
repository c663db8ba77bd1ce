// Tables of the quality benchmark.

import { metricTitle } from '@thaw/common/results/metric-text.ts';
import { datasets, type LargerDataset, largerDatasets, recipes } from '../../../bench/quality/datasets.ts';
import { type QualityResult, videoBackbones } from '../../../bench/quality/quality.ts';
import type { UnfreezingResult } from '../../../bench/quality/unfreezing.ts';
import type { BriefEventsResult } from '../../../bench/video/brief-events.ts';
import { tableOf } from '../markdown-table.ts';

/** The mean of each metric over the seeds, in percent. */
function scoreText({ runs }: QualityResult): string {
  const mean = (name: string): number => runs.reduce((sum, run) => sum + Number(run[name]), 0) / runs.length;
  return Object.keys(runs[0] ?? {})
    .map((name) => (100 * mean(name)).toFixed(1))
    .join(' / ');
}

export function qualityTable(results: readonly QualityResult[]): string {
  const rows = datasets
    .filter(({ recipe }) => recipe !== recipes.videos)
    .map(({ name, title, repository, isHeldOut }) => {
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
  return `${tableOf(['dataset', 'Thaw', 'seeds', 'recipe', 'CPU time', 'recipe CPU time'], rows)}\n\n${videoTable(results)}`;
}

function videoTable(results: readonly QualityResult[]): string {
  const backbones = Object.entries(videoBackbones);
  const rows = datasets
    .filter(({ recipe }) => recipe === recipes.videos)
    .map(({ name, title, repository, isHeldOut }) => {
      const found = ['thaw', ...backbones.map(([source]) => source)].map((wanted) =>
        results.find(({ dataset, method }) => dataset === name && method === wanted),
      );
      const [thaw] = found;
      return [
        `[${title}](https://github.com/${repository})${isHeldOut ? ', held out' : ''}`,
        videoBackbones[thaw?.model ?? '']?.title ?? '–',
        ...found.map((result) => (result ? scoreText(result) : 'not measured')),
        thaw ? `${thaw.cpuSeconds} s` : '–',
      ];
    });
  const probes = backbones.map(([, { title }]) => `${title} in PyTorch`);
  return tableOf(['video dataset', 'chosen backbone', 'Thaw', ...probes, 'CPU time'], rows);
}

export function briefEventsTable(results: readonly BriefEventsResult[]): string {
  const rows = results.flatMap(({ task, testVideos, scores }) =>
    Object.entries(scores).map(([metric, score]) => [
      `\`${task}\``,
      testVideos,
      metricTitle(metric),
      (100 * score).toFixed(1),
    ]),
  );
  return tableOf(['task', 'test videos', 'metric', 'Thaw'], rows);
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
