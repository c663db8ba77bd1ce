// Warns about a list of stages that cannot do what it says. A preset fits its stages to the job, so it needs no check.

import { listText } from '@thaw/common/text/list-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { adapterLayers } from '@thaw/graph/adapters/adapters.ts';
import { selectionProblem, selectTrainable } from '@thaw/graph/stages/select.ts';
import { epochsOf } from '@thaw/job/job-plan.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { valueAt } from '@thaw/job/problems.ts';
import type { TrainableModel } from './build-model.ts';
import type { PreparedStage } from './prepared-job.ts';

const namesMax = 3;

export function scheduleWarnings(parsed: ParsedJob, model: TrainableModel, stages: readonly PreparedStage[]): string[] {
  if (!parsed.job.spec.train.schedule?.stages) return [];
  const ofStages = stages.flatMap((stage, index) => {
    const written = valueAt(parsed.given, ['spec', 'train', 'schedule', 'stages', index]);
    const problems = [...lengthProblems(stage, written), ...idleSettings(stage)];
    return problems.map((problem) => `stage "${stage.stage.name}" ${problem}`);
  });
  return [...headWarnings(model, stages), ...adapterWarnings(model, stages), ...ofStages];
}

/** Warns about stages that ignore int16: local steps and gradient accumulation always send 32 bits. Presets are checked too. */
export function precisionWarnings({ job }: ParsedJob, stages: readonly PreparedStage[]): string[] {
  if (job.spec.train.gradientPrecision !== 'int16') return [];
  const names = stages.flatMap(({ stage, plan }) =>
    plan.accumulatesGradients || (plan.localSteps ?? 1) > 1 ? [`"${stage.name}"`] : [],
  );
  if (names.length === 0) return [];
  return [
    `gradientPrecision: int16 has no effect on the local steps or accumulated gradients of ${listText(names, namesMax)}; remove it, or set train.localSteps to 1`,
  ];
}

function headWarnings({ graph, source }: TrainableModel, stages: readonly PreparedStage[]): string[] {
  if (selectionProblem(graph, ['head/**']) !== null) return [];
  const adapters = new Set(graph.adapters?.flatMap(adapterLayers));
  const head = new Set(selectTrainable(graph, ['head/**']).layers.filter((path) => !adapters.has(path)));
  // A normalization layer starts as the identity, so only matrices are random.
  const random = graph.layers
    .filter(({ path }) => head.has(path))
    .filter(({ weights }) => weights.some(({ name, shape }) => shape.length > 1 && !source.weights.has(name)))
    .map(({ path }) => path);
  const untrained = random.filter((path) => !stages.some(({ layers }) => layers.includes(path)));
  if (untrained.length > 0) {
    const part = untrained.length < random.length ? `${listText(untrained, namesMax)} of ` : '';
    return [`no stage trains ${part}the new head, so it is exported with random weights; add head/** to trainable`];
  }
  const [first] = stages;
  if (!first || random.length === 0 || first.layers.some((path) => head.has(path))) return [];
  return [
    `stage "${first.stage.name}" trains through the new head while that is frozen and random; train head/** first`,
  ];
}

function adapterWarnings({ graph, learned }: TrainableModel, stages: readonly PreparedStage[]): string[] {
  const adapters = new Set(graph.adapters?.flatMap(adapterLayers));
  if (adapters.size === 0 || learned || stages.some(({ layers }) => layers.some((path) => adapters.has(path))))
    return [];
  return [
    'no stage trains the new adapters, so they have no effect; add adapters to trainable, or remove model.adapters',
  ];
}

/** `written` is the stage in the job file. A default patience says nothing about the user's intent. */
function lengthProblems({ stage: { warmupSteps, curve, advanceOn }, plan }: PreparedStage, written: unknown): string[] {
  const problems: string[] = [];
  const [steps, epochs] = [plural(plan.steps, 'step'), epochsOf(plan)];
  if (warmupSteps > plan.steps)
    problems.push(`has ${steps} and a warmup of ${warmupSteps}, so it never reaches its learning rate; lower warmup`);
  else if (curve !== 'constant' && warmupSteps > 0 && warmupSteps + 1 >= plan.steps)
    problems.push(`has ${steps} and a warmup of ${warmupSteps}, so its ${curve} curve never starts; lower warmup`);
  if (!advanceOn) return problems;
  const { patience, minEpochs = 1, baseline } = advanceOn;
  const length = `has at most ${plural(epochs, 'epoch')}`;
  if (minEpochs > epochs)
    problems.push(`${length}, so it never reaches advanceOn.minEpochs (${minEpochs}); raise epochs`);
  else if (valueAt(written, ['advanceOn', 'patience']) !== undefined && patience + (baseline ? 0 : minEpochs) > epochs)
    problems.push(`${length}, so a patience of ${patience} never stops it early; lower patience, or raise epochs`);
  return problems;
}

/** The settings that have nothing to act on. */
function idleSettings({ stage, layers, statistics }: PreparedStage): string[] {
  const isHeadOnly = layers.every((path) => path.startsWith('head/'));
  const hasStatistics = statistics.moved.length + statistics.adapted.length > 0;
  const found = [
    isHeadOnly && stage.layerDecay < 1 && 'trains only the head, so layerDecay',
    !hasStatistics &&
      stage.batchNorm !== 'frozen' &&
      `has no ${stage.batchNorm === 'train' ? 'trainable' : 'frozen'} batch normalization, so batchNorm: ${stage.batchNorm}`,
  ];
  return found.flatMap((setting) => (setting ? [`${setting} has no effect`] : []));
}
