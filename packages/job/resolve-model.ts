// Resolves a job's model: its head, adapters, dropout and loss.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { shownSource } from '@thaw/common/errors/without-secrets.ts';
import { chosenRates } from '@thaw/graph/dropout.ts';
import { poolingsFor } from '@thaw/graph/head-search/clip-pooling.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import type { Objective } from '@thaw/tasks/objectives/objective.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { JobFacts } from './job-facts.ts';
import type { ParsedJob } from './parse.ts';
import type { ResolvedModel } from './resolved-job.ts';
import { headRules } from './rules/head-rules.ts';
import { hasClips } from './rules/input-rules.ts';
import { allowsLinearProbe } from './rules/linear-probe.ts';
import { applyRules } from './rules/rule.ts';
import type { ScheduleFacts } from './rules/stage-draft.ts';
import type { JobSpec } from './schema/job.ts';

export function resolveModel(parsed: ParsedJob, facts: JobFacts & ScheduleFacts): ResolvedModel {
  const { model, train, task } = parsed.job.spec;
  const objective = objectiveOf(task);
  const output = objective.output(facts.labels, resolveLoss(train, objective));
  const { head } = applyRules(headRules, { head: [] }, { ...facts, output });
  requirePooling(parsed, facts, head);
  return {
    ...modelSources(model),
    preprocessing: facts.samples.settings,
    cut: model.cut ?? facts.defaultCut,
    head,
    ...(facts.search && { search: facts.search }),
    ...(model.adapters && { adapters: resolveAdapters(model.adapters, facts) }),
    ...resolveDropout(parsed, facts),
  };
}

/** Throws JobInvalid if the head cannot use `model.pooling`. */
function requirePooling(parsed: ParsedJob, facts: JobFacts, head: ResolvedModel['head']): void {
  const { spec } = parsed.job;
  const { pooling } = spec.model;
  if (pooling === undefined) return;
  const refusal = (reason: string) =>
    new ThawError(
      'JobInvalid',
      `${parsed.where(['spec', 'model', 'pooling'])}: found ${pooling}, ${reason}; remove it`,
    );
  if (!hasClips(spec)) throw refusal(`but ${spec.task} does not pool clips`);
  if (facts.hasPretrainedHead) throw refusal("but the job continues the model's own head");
  if (!allowsLinearProbe(spec) || !head.some(({ kind }) => kind === 'clipPooling'))
    throw refusal('which needs a preset that trains the head first, without model.head or SGD');
  if (!poolingsFor(facts.features).includes(pooling))
    throw refusal(`which does not suit features of shape ${facts.features.join(' x ')}`);
}

/** Omits rates of 0, so that all jobs without dropout resolve the same. */
function resolveDropout(parsed: ParsedJob, { dropout: modelRates }: JobFacts): Pick<ResolvedModel, 'dropout'> {
  const choice = parsed.job.spec.model.dropout;
  if (!choice) return {};
  if (!modelRates && choice.rate !== undefined) {
    const location = parsed.where(['spec', 'model', 'dropout', 'rate']);
    const expected = 'expected a transformer, or a dropout layer in spec.model.head';
    throw new ThawError(
      'JobInvalid',
      `${location}: found ${choice.rate}, but the backbone has no configurable dropout; ${expected}`,
    );
  }
  const rates = Object.entries(chosenRates(modelRates ?? {}, choice)).filter(([, rate]) => rate > 0);
  return rates.length === 0 ? {} : { dropout: Object.fromEntries(rates) };
}

function resolveAdapters(
  { source, rank = 8, alpha, layers }: NonNullable<JobSpec['model']['adapters']>,
  { adaptedLayers }: JobFacts,
): NonNullable<ResolvedModel['adapters']> {
  if (source !== undefined) return { source };
  return { rank, alpha: alpha ?? 2 * rank, layers: layers ?? adaptedLayers };
}

export function resolveLoss({ loss = {} }: JobSpec['train'], { losses }: Objective): Loss {
  const [kind = Object.keys(losses)[0] as string] = Object.keys(loss);
  return { kind, ...(losses[kind]?.parse(loss[kind] ?? {}) as Omit<Loss, 'kind'>) };
}

export function modelSources({ source, weights }: JobSpec['model']): Pick<ResolvedModel, 'source' | 'weights'> {
  return {
    source: shownSource(source),
    ...(weights && { weights: weights.source === undefined ? null : shownSource(weights.source) }),
  };
}
