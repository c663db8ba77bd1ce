// Cross-field validation of a job file that needs neither the model nor the data.

import { sumOf } from '@thaw/common/data/sum.ts';
import type { Problem } from '@thaw/common/schema/problem.ts';
import { isEncoding } from '@thaw/common/text/decode-text.ts';
import { nearest } from '@thaw/common/text/nearest.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { builtinNames } from '@thaw/graph/builtin-models.ts';
import { rankedCount } from '@thaw/graph/stages/ranked.ts';
import { includesWarmup } from '@thaw/schedule/learning-rate.ts';
import { localStepsShardsMax } from '@thaw/schedule/rounds.ts';
import type { SampleSpec } from '@thaw/tasks/modalities/modality.ts';
import { isLowerBetter, modalityOf } from '@thaw/tasks/tasks.ts';
import { cronProblems } from './cron-schedule.ts';
import { foldOf } from './fold.ts';
import { headSamplesProblems } from './rules/bounded-head.ts';
import { loraPresetProblems } from './rules/lora-preset.ts';
import { blockPresets } from './rules/presets.ts';
import { validationIntervalProblems } from './rules/subset-validation.ts';
import { baseShards } from './schema/data.ts';
import type { JobFile } from './schema/job.ts';
import { taskProblems } from './task-checks.ts';

export function crossProblems({ spec }: JobFile): Problem[] {
  return [
    ...taskProblems(spec),
    ...trainerProblems(spec),
    ...encodingProblems(spec),
    ...splitProblems(spec),
    ...modalityOf(spec.task).problems(sampleSettingsOf(spec)),
    ...viewProblems(spec),
    ...retentionProblems(spec),
    ...scheduleProblems(spec),
    ...loraPresetProblems(spec),
    ...headSamplesProblems(spec),
    ...validationIntervalProblems(spec),
    ...localStepsProblems(spec),
    ...builtinProblems(spec),
    ...peftProblems(spec),
    ...outputProblems(spec),
    ...repeatProblems(spec),
  ];
}

type Spec = JobFile['spec'];

/** A job's input and augmentation settings, in the form that its modality expects. */
export function sampleSettingsOf({ model, data }: Pick<Spec, 'model' | 'data'>): SampleSpec {
  return { source: model.source, input: model.input ?? {}, augment: data.augment ?? [] };
}

function outputProblems({ output, train }: Spec): Problem[] {
  if (output.calibrate !== 'temperature' || train.loss?.binaryCrossEntropy === undefined) return [];
  const message =
    'found temperature with the loss binaryCrossEntropy; expected none, because temperature scaling needs a softmax';
  return [{ path: ['spec', 'output', 'calibrate'], message }];
}

function repeatProblems({ repeat, data }: Spec): Problem[] {
  if (!repeat) return [];
  if (data.split.fold === undefined) return cronProblems(repeat);
  const message = 'repeat cannot be combined with cross-validation folds, which have different test sets; remove one';
  return [{ path: ['spec', 'repeat'], message, atKey: true }];
}

function encodingProblems({ data: { encoding } }: Spec): Problem[] {
  if (encoding === undefined || isEncoding(encoding)) return [];
  const expected = 'expected a code page such as windows-1252, windows-1251 or shift_jis, or a file saved as UTF-8';
  return [{ path: ['spec', 'data', 'encoding'], message: `found "${encoding}"; ${expected}` }];
}

function trainerProblems({ trainers, data }: Spec): Problem[] {
  const { replicas, min } = trainers;
  const max = trainers.max ?? Math.max(replicas, min);
  const problems: Problem[] = [];
  const at = (key: string, message: string): void => void problems.push({ path: ['spec', 'trainers', key], message });
  if (replicas < min) at('replicas', `found ${replicas}; expected at least trainers.min, which is ${min}`);
  if (replicas > max) at('replicas', `found ${replicas}; expected at most trainers.max, which is ${max}`);
  if (min > baseShards(data)) {
    const expected = 'expected at most data.shards, because extra trainers can help only with feature extraction';
    at('min', `found ${min} trainers for ${plural(baseShards(data), 'shard')}; ${expected}`);
  }
  if (trainers.engine === 'wasm' || trainers.engine === 'cpu') {
    const { engine, threads, gpus } = trainers;
    if (threads !== 1) at('threads', `found ${threads} with engine ${engine}, which is single-threaded; expected 1`);
    if (gpus !== 0) at('gpus', `found ${gpus} with engine ${engine}, which uses no GPU; expected 0`);
    if (trainers.products === 'bfloat16')
      at('products', `found bfloat16 with engine ${engine}, which does not support it; expected float32`);
  }
  return problems;
}

function splitProblems({ data: { split } }: Spec): Problem[] {
  const path = ['spec', 'data', 'split'];
  const fractions = Object.entries({ train: split.train, validation: split.validation, test: split.test });
  const given = fractions.flatMap(([, value]) => (value === undefined ? [] : [value]));
  const problems: Problem[] = fractions
    .filter(([, value]) => value === 0)
    .map(([set]) => ({
      path: [...path, set],
      message: 'found 0; expected more than 0, because every split needs samples',
    }));
  if (split.fold !== undefined) problems.push(...foldProblems(split.fold));
  if (split.folders) problems.push(...folderProblems(split));
  if (split.official && (given.length > 0 || split.fold !== undefined)) {
    const message =
      "found true together with fractions or a fold, which replace the dataset's splits; remove one of the two";
    problems.push({ path: [...path, 'official'], message });
  }
  if (given.length > 0 && given.length < 3) {
    problems.push({ path, message: 'found only some of train, validation and test; expected all three' });
  } else if (given.length === 3 && Math.abs(sumOf(given) - 1) > 1e-6) {
    problems.push({ path, message: `found fractions that add up to ${sumOf(given)}; expected 1` });
  }
  return problems;
}

function foldProblems(fold: string): Problem[] {
  const { number, of } = foldOf(fold);
  if (of >= 2 && number <= of) return [];
  const expected = of < 2 ? 'expected two folds or more, such as 1/5' : `expected a fold from 1/${of} to ${of}/${of}`;
  return [{ path: ['spec', 'data', 'split', 'fold'], message: `found ${fold}; ${expected}` }];
}

function folderProblems({ group, folders }: Spec['data']['split']): Problem[] {
  const path = ['spec', 'data', 'split'];
  const problems: Problem[] = [];
  if (group !== undefined) {
    const message = `found "${group}" together with folders, which already define the splits; remove group`;
    problems.push({ path: [...path, 'group'], message });
  }
  const sets = new Map<string, string>();
  for (const [set, source] of Object.entries(folders ?? {})) {
    const other = sets.get(source);
    if (other !== undefined) {
      const message = `found the same source as for ${other}; each split needs its own samples`;
      problems.push({ path: [...path, 'folders', set], message });
    }
    sets.set(source, set);
  }
  return problems;
}

function retentionProblems({ retention }: Spec): Problem[] {
  if (retention?.onExceed === undefined || retention.maxDrop !== undefined) return [];
  const path = ['spec', 'retention', 'onExceed'];
  return [{ path, message: `found ${retention.onExceed} without maxDrop; set retention.maxDrop too` }];
}

function viewProblems({ data: { augment = [], views = 1 } }: Spec): Problem[] {
  if (views <= 1 || augment.length > 0) return [];
  const message = `found ${views} without augment, so all views would be identical; expected 1`;
  return [{ path: ['spec', 'data', 'views'], message }];
}

function localStepsProblems({ train, data }: Spec): Problem[] {
  const stages: readonly { readonly localSteps?: number | undefined }[] = train.schedule?.stages ?? [{}];
  const hasLocalSteps = stages.some(({ localSteps = train.localSteps ?? 1 }) => localSteps > 1);
  if (!hasLocalSteps || baseShards(data) <= localStepsShardsMax) return [];
  const message = `found ${data.shards} with local steps; expected at most ${localStepsShardsMax}, or localSteps: 1`;
  return [{ path: ['spec', 'data', 'shards'], message }];
}

function scheduleProblems({ train, model }: Spec): Problem[] {
  const { schedule } = train;
  if (!schedule) return [];
  const path = ['spec', 'train', 'schedule'];
  const hasOnlyEpochs = !schedule.stages && schedule.epochs !== undefined;
  if ((schedule.preset === undefined) === (schedule.stages === undefined) && !hasOnlyEpochs) {
    const found = schedule.preset === undefined ? 'neither' : 'both';
    return [{ path, message: `found ${found} of preset and stages; expected exactly one` }];
  }
  const problems: Problem[] = [...adapterProblems(schedule, model)];
  if (schedule.stages && schedule.epochs !== undefined) {
    problems.push({ path: [...path, 'epochs'], message: 'applies only to a preset; give each stage its own epochs' });
  }
  const names = new Set<string>();
  for (const [index, stage] of (schedule.stages ?? []).entries()) {
    const stagePath = [...path, 'stages', index];
    if ((stage.epochs === undefined) === (stage.steps === undefined)) {
      const found = stage.epochs === undefined ? 'neither' : 'both';
      problems.push({ path: stagePath, message: `found ${found} of epochs and steps; expected exactly one` });
    }
    if (index === 0 && stage.onEnter === 'restoreBest') {
      const message = 'found restoreBest in the first stage; expected continue, because there is no stage before it';
      problems.push({ path: [...stagePath, 'onEnter'], message });
    }
    const { warmup, curve } = stage;
    if (warmup > 0 && includesWarmup(curve)) {
      const message = `found ${warmup} with the curve ${curve}, which has its own warmup; expected 0, or another curve`;
      problems.push({ path: [...stagePath, 'warmup'], message });
    }
    problems.push(...rankedProblems(stage, index, stagePath));
    const { metric, mode, baseline, minEpochs } = stage.advanceOn ?? {};
    const expectedMode = metric !== undefined && isLowerBetter(metric) ? 'min' : 'max';
    if (metric && mode && mode !== expectedMode) {
      const message = `found ${mode} for ${metric}; expected ${expectedMode}, because a ${expectedMode === 'min' ? 'smaller' : 'larger'} ${metric} is better`;
      problems.push({ path: [...stagePath, 'advanceOn', 'mode'], message });
    }
    if (baseline && (index === 0 || minEpochs !== undefined)) {
      const message = `found ${baseline} ${index === 0 ? 'in the first stage' : 'with minEpochs'}; remove it`;
      problems.push({ path: [...stagePath, 'advanceOn', 'baseline'], message });
    }
    if (names.has(stage.name))
      problems.push({
        path: [...stagePath, 'name'],
        message: `found "${stage.name}" twice; stage names must be unique`,
      });
    names.add(stage.name);
  }
  return problems;
}

function peftProblems({ model: { adapters = {} } }: Spec): Problem[] {
  const { source, ...others } = adapters;
  return Object.keys(source === undefined ? {} : others).map((key) => ({
    path: ['spec', 'model', 'adapters', key],
    message: `found ${key} together with ${source}, which has its own adapter config; remove one of the two`,
  }));
}

type Schedule = NonNullable<Spec['train']['schedule']>;

/** Checks a schedule against model.adapters. With adapters, `trainable` is optional and blocks cannot be unfrozen. */
function adapterProblems({ preset, stages = [] }: Schedule, { adapters }: Spec['model']): Problem[] {
  const path = ['spec', 'train', 'schedule'];
  if (adapters && preset && blockPresets.includes(preset)) {
    const expected = 'expected linear-probe, lp-ft, fastai or full, which train the adapters, or stages of your own';
    return [
      {
        path: [...path, 'preset'],
        message: `found ${preset}, which unfreezes blocks, together with model.adapters; ${expected}`,
      },
    ];
  }
  return stages.flatMap(({ trainable }, index): Problem[] => {
    const at = [...path, 'stages', index, 'trainable'];
    if (!adapters) return trainable ? [] : [{ path: at, message: 'found nothing; expected a list' }];
    const ranked = trainable?.findIndex((pattern) => rankedCount([pattern]) !== null) ?? -1;
    if (ranked < 0) return [];
    const expected = 'expected adapters, or a job without model.adapters';
    return [{ path: [...at, ranked], message: `found ${trainable?.[ranked]}, which unfreezes blocks; ${expected}` }];
  });
}

type Stage = NonNullable<Schedule['stages']>[number];

/** Checks a stage that uses `ranked(n)`: it must not be the first, and its batch normalization must be frozen. */
function rankedProblems({ trainable = [], batchNorm }: Stage, index: number, path: Problem['path']): Problem[] {
  const at = trainable.findIndex((pattern) => rankedCount([pattern]) !== null);
  if (at < 0) return [];
  const problems: Problem[] = [];
  if (index === 0) {
    const message = `found ${trainable[at]} in the first stage; expected an earlier stage, whose weights are used to rank the blocks`;
    problems.push({ path: [...path, 'trainable', at], message });
  }
  if (batchNorm !== 'frozen') {
    const message = `found ${batchNorm} with ${trainable[at]}; expected frozen, because the trainable layers are unknown until they are ranked`;
    problems.push({ path: [...path, 'batchNorm'], message });
  }
  return problems;
}

function builtinProblems({ model: { source, weights } }: Spec): Problem[] {
  const path = ['spec', 'model'];
  if (!source.startsWith('builtin:')) {
    const message = `found weights for ${source}, which includes its own; remove weights, or use source: builtin:NAME`;
    return weights ? [{ path: [...path, 'weights'], message }] : [];
  }
  const name = source.slice('builtin:'.length);
  if (!builtinNames.includes(name)) {
    const [near] = nearest(name, builtinNames);
    const hint = near ? ` (did you mean "builtin:${near}"?)` : '';
    const known = builtinNames.map((one) => `builtin:${one}`).join(', ');
    return [{ path: [...path, 'source'], message: `found "${source}"; expected ${known}${hint}` }];
  }
  return weights ? [] : [{ path, message: weightsMissing(source) }];
}

/** Pretrained weights to suggest for each built-in model. */
const pretrained: Readonly<Record<string, string>> = {
  'builtin:vgg16': 'weights: {source: example:vgg16-imagenet}',
  'builtin:resnet50': 'source: hf:timm/resnet50.a1_in1k',
  'builtin:mobilenetV2': 'source: example:nsfwjs-mobilenet-v2',
};

function weightsMissing(source: string): string {
  const fetched = pretrained[source] ? `${pretrained[source]} to download pretrained weights, ` : '';
  return (
    `found ${source} without weights; expected weights: {source: file:PATH} with a Keras, safetensors or tfjs file, ` +
    `${fetched}or weights: {none: {}} to start from random weights`
  );
}
