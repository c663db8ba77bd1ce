// Rejects, by name, job file fields that do not apply to the job's task, so that none is silently ignored.

import { isSampleLevel, labelRules } from '@thaw/common/labels/label-kinds.ts';
import { standardName } from '@thaw/common/schema/aliases.ts';
import type { Problem } from '@thaw/common/schema/problem.ts';
import type { JobFields } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import type { JobFile } from './schema/job.ts';

export function taskProblems({ task, model, data, train, output }: JobFile['spec']): Problem[] {
  const { losses, metrics: all, labels, grid } = objectiveOf(task);
  const metrics = Object.fromEntries(Object.entries(all).filter(([, { isOptional }]) => !isOptional));
  const problems: Problem[] = [];
  const addProblem = (path: Problem['path'], message: string): void =>
    void problems.push({ path: ['spec', ...path], message: `${message}, because the task is ${task}` });
  for (const { path, message } of inapplicableFields({ model, data }, modalityOf(task).fields))
    addProblem(path, message);
  for (const [index, layer] of (model.head ?? []).entries()) {
    const [kind = ''] = Object.keys(layer);
    if (!grid || grid.layers.includes(kind)) continue;
    addProblem(
      ['model', 'head', index],
      `found ${kind}; expected layers that keep height and width: ${grid.layers.join(', ')}`,
    );
  }
  const [loss] = Object.keys(train.loss ?? {});
  if (loss !== undefined && !(loss in losses))
    addProblem(['train', 'loss', loss], `found ${standardName(loss)}; expected ${listed(losses)}`);
  const checkMetric = (path: Problem['path'], metric: string | undefined): void => {
    if (metric === undefined || metric === 'loss' || metric in metrics) return;
    addProblem(path, `found ${standardName(metric)}; expected ${listed(metrics, ['loss'])}`);
  };
  checkMetric(['output', 'metric'], output.metric);
  for (const [index, { advanceOn }] of (train.schedule?.stages ?? []).entries()) {
    checkMetric(['train', 'schedule', 'stages', index, 'advanceOn', 'metric'], advanceOn?.metric);
  }
  const rules = labelRules(labels);
  for (const key of ['labels', 'separator'] as const) {
    if (
      data.columns?.[key] !== undefined &&
      rules.stored !== 'classSet' &&
      !(key === 'separator' && rules.region === 'segments')
    )
      addProblem(['data', 'columns', key], `found ${key}; expected none`);
  }
  for (const { path, message } of inapplicableViews({ task, data })) addProblem(path, message);
  // Spatial and per-token targets (masks, boxes, words, answer spans) cannot be mixed by area.
  const isMixable = isSampleLevel(labels) || rules.isUnlabeled;
  for (const kind of ['mixup', 'cutmix'] as const) {
    if (isMixable && train[kind]?.at === 'pixels' && modalityOf(task).canBeInline)
      addProblem(
        ['train', kind],
        `found ${kind} at pixels, which does not apply to text; expected mixup: {at: boundary}`,
      );
  }
  if (rules.stored === 'class') return problems;
  if (train.cutmix && !isMixable) addProblem(['train', 'cutmix'], 'found cutmix; expected none');
  if (train.mixup && !isMixable && rules.region !== 'pixels')
    addProblem(['train', 'mixup'], 'found mixup; expected none');
  if (train.classWeights) addProblem(['train', 'classWeights'], 'found class weights; expected none');
  if (output.calibrate !== 'none') addProblem(['output', 'calibrate'], `found ${output.calibrate}; expected none`);
  return problems;
}

/** Problems with fields that belong to a modality other than the one that defines `fields`. */
export function inapplicableFields(
  { model, data }: Pick<JobFile['spec'], 'model' | 'data'>,
  { input, augment }: JobFields,
): Problem[] {
  const specified = [
    ...Object.keys(model.input ?? {}).map((key) => ({ key, path: ['model', 'input', key], known: input.shape })),
    ...(data.augment ?? []).flatMap((choice, index) =>
      Object.keys(choice).map((key) => ({ key, path: ['data', 'augment', index, key], known: augment })),
    ),
  ];
  return specified
    .filter(({ key, known }) => !Object.hasOwn(known, key))
    .map(({ key, path, known }) => ({ path, message: `found ${standardName(key)}; expected ${listed(known)}` }));
}

/** Problems with test views for a task whose samples have no views or whose predictions cannot be averaged. */
function inapplicableViews({ task, data: { testViews } }: Pick<JobFile['spec'], 'task' | 'data'>): Problem[] {
  if (!testViews) return [];
  const { isCropped, hasTimeRanges } = modalityOf(task);
  const path = ['data', 'testViews'];
  if (!isCropped || !objectiveOf(task).learning.logitsOf) return [{ path, message: 'found testViews; expected none' }];
  if (hasTimeRanges || testViews.clips === 1) return [];
  return [{ path: [...path, 'clips'], message: `found ${testViews.clips} clips; expected only crops` }];
}

function listed(known: object, more: readonly string[] = []): string {
  return [...more, ...Object.keys(known).map(standardName)].join(', ');
}
