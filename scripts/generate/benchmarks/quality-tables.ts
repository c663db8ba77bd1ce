// Tables of the benchmarks in bench/quality.

import { meanOf, percentage } from '../../../bench/harness/statistics.ts';
import {
  datasets,
  type LargerDataset,
  largerDatasets,
  newDomainDatasets,
  recipes,
} from '../../../bench/quality/datasets.ts';
import type { LoraRecipeResult } from '../../../bench/quality/lora-recipe.ts';
import { recipeTrials } from '../../../bench/quality/lora-trials.ts';
import { newDomainMethods } from '../../../bench/quality/new-domain.ts';
import { type QualityResult, videoBackbones } from '../../../bench/quality/quality.ts';
import type { UnfreezingResult } from '../../../bench/quality/unfreezing.ts';
import { type VideoLoraResult, videoLoraCases } from '../../../bench/quality/video-lora.ts';
import { tableOf } from '../markdown-table.ts';

/** The mean of a metric over the seeds, in percent. */
function scoreText(result: QualityResult | undefined, metric = 'accuracy'): string {
  return result ? (100 * meanOf(result.runs.map((run) => Number(run[metric])))).toFixed(1) : '–';
}

export function qualityTable(results: readonly QualityResult[]): string {
  const rows = datasets
    .filter(({ recipe }) => recipe !== recipes.videos)
    .map(({ name, title, repository, isHeldOut, recipe: { metrics } }) => {
      const [thaw, recipe] = ['thaw', 'recipe'].map((wanted) =>
        results.find(({ dataset, method }) => dataset === name && method === wanted),
      );
      return [
        `[${title}](https://github.com/${repository})${isHeldOut ? ', held out' : ''}`,
        scoreText(thaw, metrics[0]),
        String(thaw?.runs.length ?? 0),
        scoreText(recipe, metrics[0]),
        thaw ? `${thaw.cpuSeconds} s` : '–',
      ];
    });
  return `${tableOf(['dataset', 'Thaw', 'seeds', 'recipe', 'CPU time'], rows)}\n${videoTable(results)}\n${newDomainTable(results)}`;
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
        ...found.map((result) => scoreText(result)),
        thaw ? `${thaw.cpuSeconds} s` : '–',
      ];
    });
  const probes = backbones.map(([, { title }]) => title);
  return tableOf(['video dataset', 'chosen backbone', 'Thaw', ...probes, 'CPU time'], rows);
}

function newDomainTable(results: readonly QualityResult[]): string {
  const measured = Object.entries(newDomainMethods).filter(([name]) => results.some(({ method }) => method === name));
  const rows = newDomainDatasets.map(({ name, title, repository, isHeldOut }) => {
    const resultOf = (wanted: string) => results.find(({ dataset, method }) => dataset === name && method === wanted);
    return [
      `[${title}](https://github.com/${repository})${isHeldOut ? ', held out' : ''}`,
      ...measured.map(([method]) => scoreText(resultOf(method))),
    ];
  });
  return tableOf(['lip reading', ...measured.map(([, { title }]) => title)], rows);
}

const unfreezingMethods = {
  'linear-probe': 'linear probe',
  default: 'CPU default (`last-blocks`)',
  pytorch: 'full fine-tuning in PyTorch',
};

export function unfreezingTable(results: readonly UnfreezingResult[]): string {
  const rows = Object.entries<LargerDataset>(largerDatasets).map(([name, { title, repository, isHeldOut }]) => {
    const runs = Object.keys(unfreezingMethods).map((wanted) =>
      results.find(({ dataset, method }) => dataset === name && method === wanted),
    );
    return [
      `[${title}](https://github.com/${repository})${isHeldOut ? ', held out' : ''}`,
      ...runs.map((run) => (run ? (100 * run.test).toFixed(1) : '–')),
      ...runs.slice(0, 2).map((run) => (run ? `${run.cpuSeconds} s` : '–')),
    ];
  });
  return tableOf(['dataset', ...Object.values(unfreezingMethods), "probe's CPU time", "default's CPU time"], rows);
}

/** One row per measured trial, with its differences from the base. The scores are the accuracy and the loss on the held-out clips. */
export function loraRecipeTable(results: readonly LoraRecipeResult[]): string {
  const scores = ({ accuracy, loss }: LoraRecipeResult['lora']) => `${percentage(accuracy)}% / ${loss.toFixed(2)}`;
  const rows = Object.entries(recipeTrials).flatMap(([name, trials]) =>
    Object.entries(trials).flatMap(([wanted, differences]) => {
      const trial = results.find(({ dataset, method }) => dataset === name && method === wanted);
      if (!trial) return [];
      const { head, lora, trainLosses, cpuSeconds } = trial;
      const changes = Object.entries(differences).map(([key, value]) => `${key} ${value}`);
      const lastLoss = trainLosses.at(-1)?.toFixed(2) ?? '–';
      return [[name, changes.join(', ') || 'none', scores(head), scores(lora), lastLoss, `${cpuSeconds} s`]];
    }),
  );
  return tableOf(['dataset', 'changes', 'head', 'LoRA', 'last training loss', 'CPU time'], rows);
}

export function videoLoraTable(results: readonly VideoLoraResult[]): string {
  const rows = Object.entries(videoLoraCases).flatMap(([name, [title]]) => {
    const result = results.find(({ method }) => method === name);
    if (!result) return [];
    const { start, best } = result.validation ?? {};
    const scores = [start, best, result.test].map((score) => (score === undefined ? '–' : percentage(score)));
    return [[title, ...scores, result.validation ? String(result.restarts) : '–']];
  });
  return tableOf(['job', 'validation before LoRA', 'after LoRA', 'test', 'restarts'], rows);
}
