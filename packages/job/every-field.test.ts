// No job file field is ignored: changing it changes the resolved job or is rejected by name. The job digest depends on
// exactly the fields that affect the trained model, and a stage's cache key on those that affect its weights.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { digestOf } from '@thaw/common/data/digest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { storedName } from '@thaw/common/schema/aliases.ts';
import type { z } from 'zod';
import { resolvedTinyJob } from '../../test/support/fixtures/resolved-tiny-job.ts';
import type { Fields } from '../../test/support/fixtures/tiny-job.ts';
import { jobDigest } from './job-digest.ts';
import type { ResolvedJob } from './resolved-job.ts';
import { jobSchema } from './schema/job.ts';
import { jobSettingsDigest, stageSettingsDigest } from './settings-digests.ts';

/**
 * `result`: affects the trained model, so it is in the digest. `place`: location or scale only, so it is not.
 * `refused`: unsupported, or has only one valid value. `kubernetes`: used only to start processes.
 * `plan`: read only after the stages are planned, which packages/plan tests.
 */
type Effect = 'result' | 'place' | 'refused' | 'kubernetes' | 'plan';

interface Flip {
  readonly effect: Effect;
  /** Laid over the tiny job, before and after. */
  readonly context?: Fields;
  readonly value: unknown;
}

const flip = (effect: Effect, value: unknown, context: Fields = {}): Flip => ({ effect, value, context });
const spec = (changes: Fields): Fields => ({ spec: changes });
const optimizer = (name: string): Fields =>
  spec({ train: { optimizer: { adam: undefined, [name]: { learningRate: 0.1 } } } });
const stage = { name: 'head', trainable: ['head/**'], epochs: 3, advanceOn: { metric: 'loss' } };
const stages = spec({ train: { schedule: { stages: [stage, { ...stage, name: 'again' }] } } });
const head = (layer: Fields): Fields => spec({ model: { head: [{ flatten: {} }, layer] } });
const augment = (...list: Fields[]): Fields => spec({ data: { augment: list } });
const input = spec({ model: { input: { preset: undefined, range: [0, 1] } } });
const clip = spec({ task: 'videoClassification', model: { input: { frames: 8, framesPerSecond: 10 } } });
const varied = spec({ ...(clip.spec as Fields), data: { augment: [{ moment: {} }] } });
const builtin = (weights: Fields): Fields => spec({ model: { source: 'builtin:vgg16', input: { size: 32 }, weights } });
const fractionsGone = { train: undefined, validation: undefined, test: undefined };
const folders = spec({
  data: { split: { ...fractionsGone, folders: { train: 'file:a', validation: 'file:b', test: 'file:c' } } },
});
const nightly = spec({ repeat: { schedule: '@daily' } });
const preset = spec({ train: { schedule: { stages: undefined, preset: 'lp-ft' } } });
const videoLora = spec({ ...(clip.spec as Fields), train: { schedule: { stages: undefined, preset: 'lp-lora' } } });
const boxes = (loss: string) =>
  spec({
    task: 'objectDetection',
    model: { head: undefined },
    train: { loss: { [loss]: {} } },
    output: { metric: undefined },
  });
const masks = spec({
  task: 'semanticSegmentation',
  model: { head: undefined },
  train: { loss: { crossEntropyDice: {} } },
  output: { metric: undefined },
});
const moments = spec({
  task: 'actionDetection',
  model: { head: undefined },
  train: { loss: { focalMoments: {} } },
  output: { metric: undefined },
});
const tagging = spec({
  task: 'imageTagging',
  train: { loss: { binaryCrossEntropy: {} } },
  output: { metric: undefined },
});
const losses = (name: string): Fields => spec({ train: { loss: { [name]: {} } } });

const podFlips = (pod: 'coordinator' | 'preprocessing') => ({
  [`spec.${pod}.resources.requests`]: flip('kubernetes', { cpu: 2 }),
  [`spec.${pod}.resources.limits`]: flip('kubernetes', { memory: '4Gi' }),
  [`spec.${pod}.nodeSelector`]: flip('kubernetes', { zone: 'a' }),
  [`spec.${pod}.tolerations[].key`]: flip('kubernetes', 'gpu', spec({ [pod]: { tolerations: [{}] } })),
  [`spec.${pod}.tolerations[].operator`]: flip('kubernetes', 'Exists', spec({ [pod]: { tolerations: [{}] } })),
  [`spec.${pod}.tolerations[].value`]: flip('kubernetes', 'a', spec({ [pod]: { tolerations: [{}] } })),
  [`spec.${pod}.tolerations[].effect`]: flip('kubernetes', 'NoSchedule', spec({ [pod]: { tolerations: [{}] } })),
  [`spec.${pod}.tolerations[].tolerationSeconds`]: flip('kubernetes', 30, spec({ [pod]: { tolerations: [{}] } })),
  [`spec.${pod}.priorityClassName`]: flip('kubernetes', 'high'),
  [`spec.${pod}.serviceAccountName`]: flip('kubernetes', 'reader'),
  [`spec.${pod}.envFrom[].secretRef.name`]: flip(
    'kubernetes',
    'aws',
    spec({ [pod]: { envFrom: [{ secretRef: { name: 'other' } }] } }),
  ),
  [`spec.${pod}.envFrom[].secretRef.optional`]: flip(
    'kubernetes',
    true,
    spec({ [pod]: { envFrom: [{ secretRef: { name: 'other' } }] } }),
  ),
  [`spec.${pod}.envFrom[].configMapRef.name`]: flip(
    'kubernetes',
    'proxy',
    spec({ [pod]: { envFrom: [{ configMapRef: { name: 'other' } }] } }),
  ),
  [`spec.${pod}.envFrom[].configMapRef.optional`]: flip(
    'kubernetes',
    true,
    spec({ [pod]: { envFrom: [{ configMapRef: { name: 'other' } }] } }),
  ),
  [`spec.${pod}.template`]: flip('kubernetes', { spec: { hostNetwork: true } }),
});

/** By path, with `[]` for the last item of a list. */
const flips: Readonly<Record<string, Flip>> = {
  apiVersion: flip('refused', 'thaw.dev/v2'),
  kind: flip('refused', 'Other'),
  'metadata.name': flip('place', 'other'),
  'metadata.namespace': flip('kubernetes', 'team'),
  'metadata.labels': flip('kubernetes', { a: 'b' }),
  'metadata.annotations': flip('kubernetes', { a: 'b' }),
  'spec.defaults': flip('plan', 1, preset),
  'spec.task': flip('refused', 'other'),
  'spec.model.source': flip('place', 'file:elsewhere'),
  'spec.model.weights.source': flip('place', 'file:elsewhere.h5', builtin({ source: 'file:vgg16.h5' })),
  'spec.model.weights.none': flip('refused', {}), // the model file has its own
  // Not applicable to images.
  'spec.model.input.tokens': flip('refused', 64),
  // Only long videos are seen in windows.
  'spec.model.input.windows': flip('refused', 16),
  'spec.model.input.size': flip('result', 32),
  'spec.model.input.height': flip('result', 32, spec({ model: { input: { height: 24, width: 24 } } })),
  'spec.model.input.width': flip('result', 32, spec({ model: { input: { height: 24, width: 24 } } })),
  'spec.model.input.resize': flip('result', 'pad'),
  'spec.model.input.preset': flip('result', 'tf'),
  'spec.model.input.range': flip('result', [-1, 1], input),
  'spec.model.input.mean': flip('result', [0.5, 0.5, 0.5], input),
  'spec.model.input.std': flip('result', [0.5, 0.5, 0.5], input),
  'spec.model.input.channels': flip('result', 'bgr', input),
  'spec.model.input.frames': flip('result', 9, clip),
  'spec.model.input.framesPerSecond': flip('result', 5, clip),
  'spec.model.input.sampling': flip('result', 'dense', clip),
  'spec.model.input.segments': flip('result', 2, clip),
  'spec.model.features.grid': flip('result', 2, clip),
  'spec.model.features.precision': flip('result', 'float16', clip),
  // The tiny job classifies images. video-defaults.slow.test.ts covers this field's effect.
  'spec.model.pooling': flip('refused', 'motion'),
  'spec.model.cut': flip('result', 'block2_relu'),
  'spec.model.head[].globalAveragePooling': flip('result', {}, head({})),
  'spec.model.head[].globalMaxPooling': flip('result', {}, head({})),
  'spec.model.head[].flatten': flip('result', {}, head({})),
  'spec.model.head[].dense.units': flip('result', 9, head({ dense: { units: 8 } })),
  'spec.model.head[].dense.activation': flip('result', 'relu', head({ dense: { units: 8 } })),
  'spec.model.head[].dense.useBias': flip('result', false, head({ dense: { units: 8 } })),
  'spec.model.head[].attentivePooling.heads': flip('result', 4, head({ attentivePooling: { heads: 8 } })),
  'spec.model.head[].convolution.filters': flip('result', 9, head({ convolution: { filters: 8 } })),
  'spec.model.head[].convolution.size': flip('result', 5, head({ convolution: { filters: 8 } })),
  'spec.model.head[].convolution.activation': flip('result', 'elu', head({ convolution: { filters: 8 } })),
  'spec.model.head[].featurePyramid.filters': flip('result', 16, head({ featurePyramid: {} })),
  'spec.model.head[].dropout.rate': flip('result', 0.3, head({ dropout: { rate: 0.2 } })),
  'spec.model.head[].batchNormalization.momentum': flip('result', 0.9, head({ batchNormalization: {} })),
  'spec.model.head[].batchNormalization.epsilon': flip('result', 0.01, head({ batchNormalization: {} })),
  'spec.model.head[].activation.function': flip('result', 'elu', head({ activation: { function: 'relu' } })),
  'spec.model.adapters.rank': flip('result', 4, spec({ model: { adapters: { rank: 2 } } })),
  'spec.model.adapters.alpha': flip('result', 8, spec({ model: { adapters: { rank: 2 } } })),
  'spec.model.adapters.layers': flip('result', ['last(1)'], spec({ model: { adapters: { rank: 2 } } })),
  'spec.model.adapters.source': flip('place', 'file:b', spec({ model: { adapters: { source: 'file:a' } } })),
  'spec.data.source': flip('place', 'file:elsewhere'),
  'spec.data.format': flip('place', 'csv'),
  'spec.data.columns.text': flip('place', 'other'),
  'spec.data.columns.textPair': flip('place', 'other'),
  'spec.model.dropout.source': flip('result', {}),
  'spec.model.dropout.rate': flip('result', 0.2),
  'spec.data.ignore': flip('place', ['notes']),
  'spec.data.encoding': flip('place', 'windows-1252'),
  'spec.data.columns.path': flip('place', 'other'),
  'spec.data.columns.label': flip('place', 'other'),
  'spec.data.columns.labels': flip('place', ['a', 'b'], tagging),
  'spec.data.columns.separator': flip('place', '|', tagging),
  'spec.data.columns.split': flip('place', 'other'),
  'spec.data.columns.start': flip('place', 'other'),
  'spec.data.columns.end': flip('place', 'other'),
  'spec.data.split.train': flip('result', 0.7, spec({ data: { split: { train: 0.7 + 1e-7, validation: 0.2 } } })),
  'spec.data.split.validation': flip('result', 0.1 + 1e-7),
  'spec.data.split.test': flip('result', 0.1 + 1e-7),
  'spec.data.split.group': flip('result', 'patient'),
  'spec.data.split.fold': flip('result', '2/3'),
  'spec.data.split.official': flip('result', true, folders),
  'spec.data.split.folders.train': flip('place', 'file:d', folders),
  'spec.data.split.folders.validation': flip('place', 'file:d', folders),
  'spec.data.split.folders.test': flip('place', 'file:d', folders),
  'spec.data.shards': flip('result', 9),
  'spec.data.augment[].flip.axis': flip('result', 'vertical', augment({ flip: {} })),
  'spec.data.augment[].crop.area': flip('result', [0.5, 1], augment({ crop: {} })),
  'spec.data.augment[].crop.aspect': flip('result', [1, 1], augment({ crop: {} })),
  'spec.data.augment[].moment': flip('refused', 'later', varied), // the one value there is
  'spec.data.augment[].rotate.degrees': flip('result', 20, augment({ rotate: { degrees: 10 } })),
  'spec.data.augment[].brightness.amount': flip('result', 0.2, augment({ brightness: { amount: 0.1 } })),
  'spec.data.augment[].contrast.amount': flip('result', 0.2, augment({ contrast: { amount: 0.1 } })),
  'spec.data.augment[].randAugment.operations': flip('result', 3, augment({ randAugment: {} })),
  'spec.data.augment[].randAugment.magnitude': flip('result', 5, augment({ randAugment: {} })),
  'spec.data.views': flip('result', 2, augment({ flip: {} })),
  'spec.data.testViews.clips': flip('result', 5, clip),
  'spec.data.testViews.crops': flip('result', 3, spec({ model: { input: { resize: 'crop' } } })),
  'spec.data.maxBadSamples': flip('result', 0.5),
  'spec.train.seed': flip('result', 8),
  'spec.train.localSteps': flip('result', 8),
  'spec.train.gradientPrecision': flip('result', 'int16'),
  'spec.train.microBatch': flip('result', 5),
  'spec.train.loss.crossEntropy.labelSmoothing': flip('result', 0.1, losses('crossEntropy')),
  'spec.train.loss.binaryCrossEntropy.labelSmoothing': flip('result', 0.1, losses('binaryCrossEntropy')),
  'spec.train.loss.focal.gamma': flip('result', 3, losses('focal')),
  'spec.train.loss.focalBoxes.gamma': flip('result', 1, boxes('focalBoxes')),
  'spec.train.loss.qualityBoxes.giou': flip('result', 1, boxes('qualityBoxes')),
  'spec.train.loss.crossEntropyDice.dice': flip('result', 2, masks),
  'spec.train.loss.setPrediction.l1': flip('result', 1, boxes('setPrediction')),
  'spec.train.loss.setPrediction.giou': flip('result', 1, boxes('setPrediction')),
  'spec.train.loss.setPrediction.noObject': flip('result', 1, boxes('setPrediction')),
  'spec.train.loss.focalMoments.gamma': flip('result', 1, moments),
  'spec.train.loss.focal.alpha': flip('result', 0.5, losses('focal')),
  'spec.train.loss.focal.labelSmoothing': flip('result', 0.1, losses('focal')),
  'spec.train.loss.mse': flip('result', {}),
  'spec.train.loss.nextToken': flip('refused', {}),
  'spec.train.loss.mae': flip('result', {}),
  'spec.train.loss.huber.delta': flip('result', 2, losses('huber')),
  'spec.train.optimizer.sgd.learningRate': flip('result', 0.2, optimizer('sgd')),
  'spec.train.optimizer.momentum.learningRate': flip('result', 0.2, optimizer('momentum')),
  'spec.train.optimizer.momentum.momentum': flip('result', 0.8, optimizer('momentum')),
  'spec.train.optimizer.momentum.nesterov': flip('result', true, optimizer('momentum')),
  'spec.train.optimizer.adam.learningRate': flip('result', 0.3),
  'spec.train.optimizer.adam.beta1': flip('result', 0.8),
  'spec.train.optimizer.adam.beta2': flip('result', 0.99),
  'spec.train.optimizer.adam.epsilon': flip('result', 1e-6),
  'spec.train.optimizer.adamw.learningRate': flip('result', 0.2, optimizer('adamw')),
  'spec.train.optimizer.adamw.beta1': flip('result', 0.8, optimizer('adamw')),
  'spec.train.optimizer.adamw.beta2': flip('result', 0.99, optimizer('adamw')),
  'spec.train.optimizer.adamw.epsilon': flip('result', 1e-6, optimizer('adamw')),
  'spec.train.optimizer.adamw.weightDecay': flip('result', 0.1, optimizer('adamw')),
  'spec.train.optimizer.rmsprop.learningRate': flip('result', 0.2, optimizer('rmsprop')),
  'spec.train.optimizer.rmsprop.rho': flip('result', 0.8, optimizer('rmsprop')),
  'spec.train.optimizer.rmsprop.epsilon': flip('result', 1e-6, optimizer('rmsprop')),
  'spec.train.optimizer.rmsprop.momentum': flip('result', 0.5, optimizer('rmsprop')),
  'spec.train.gradientClip.norm': flip('result', 1),
  'spec.train.l2': flip('result', 0.01),
  'spec.train.onNonFinite': flip('result', 'skipStep'),
  'spec.train.classWeights.balanced': flip('result', {}),
  'spec.train.classWeights.perClass': flip('result', { circle: 1, square: 2, stripes: 3 }),
  'spec.train.mixup.alpha': flip('result', 0.4, spec({ train: { mixup: {} } })),
  'spec.train.mixup.at': flip('result', 'boundary', spec({ train: { mixup: {} } })),
  'spec.train.cutmix.alpha': flip('result', 0.4, spec({ train: { cutmix: {} } })),
  'spec.train.cutmix.at': flip('result', 'boundary', spec({ train: { cutmix: {} } })),
  'spec.train.ema.decay': flip('result', 0.9, spec({ train: { ema: {} } })),
  'spec.train.schedule.preset': flip('result', 'full', preset),
  'spec.train.schedule.epochs': flip('result', 2, preset),
  'spec.train.schedule.headSamples': flip('result', 30, videoLora),
  'spec.train.schedule.validationInterval': flip('result', 6, videoLora),
  'spec.train.schedule.stages[].name': flip('result', 'renamed'),
  'spec.train.schedule.stages[].trainable': flip('result', ['head/**', 'last(2)']),
  'spec.train.schedule.stages[].epochs': flip('result', 4, stages),
  'spec.train.schedule.stages[].steps': flip(
    'result',
    4,
    spec({ train: { schedule: { stages: [{ ...stage, epochs: undefined, steps: 3 }] } } }),
  ),
  'spec.train.schedule.stages[].advanceOn.metric': flip('result', 'accuracy', stages),
  'spec.train.schedule.stages[].advanceOn.mode': flip('refused', 'max', stages), // contradicts the metric
  'spec.train.schedule.stages[].advanceOn.minEpochs': flip('result', 2, stages),
  'spec.train.schedule.stages[].advanceOn.baseline': flip('result', 'previousStage', stages),
  'spec.train.schedule.stages[].advanceOn.patience': flip('result', 4, stages),
  'spec.train.schedule.stages[].advanceOn.minDelta': flip('result', 0.1, stages),
  'spec.train.schedule.stages[].learningRate': flip('result', 0.5),
  'spec.train.schedule.stages[].warmup': flip('result', 3),
  'spec.train.schedule.stages[].curve': flip('result', 'cosine'),
  'spec.train.schedule.stages[].layerDecay': flip('result', 0.5),
  'spec.train.schedule.stages[].batchNorm': flip('result', 'train'),
  'spec.train.schedule.stages[].optimizerState': flip('result', 'reset'),
  'spec.train.schedule.stages[].onEnter': flip('result', 'restoreBest'),
  'spec.train.schedule.stages[].onWorse': flip('result', 'keep', stages),
  'spec.train.schedule.stages[].l2sp': flip('result', 0.1),
  'spec.train.schedule.stages[].microBatch': flip('result', 5),
  'spec.train.schedule.stages[].localSteps': flip('result', 8),
  'spec.train.schedule.stages[].ema': flip('result', 0.9),
  'spec.trainers.replicas': flip('place', 2),
  'spec.trainers.min': flip('place', 2, spec({ trainers: { replicas: 2 } })),
  'spec.trainers.max': flip('place', 5),
  'spec.trainers.autoscale': flip('kubernetes', {}),
  'spec.trainers.threads': flip('result', 2),
  'spec.trainers.engine': flip('result', 'cpu'),
  'spec.trainers.products': flip('result', 'bfloat16'),
  'spec.trainers.cache.memory': flip('place', '1Gi', spec({ trainers: { cache: { memory: '2Gi' } } })),
  'spec.trainers.cache.alsoFor': flip(
    'place',
    [['last(1)']],
    spec({ trainers: { cache: { alsoFor: [['last(2)']] } } }),
  ),
  'spec.trainers.cache.disk': flip('place', '0', spec({ trainers: { cache: { disk: '2Gi' } } })),
  'spec.trainers.cache.shared': flip('place', 'file:b', spec({ trainers: { cache: { shared: 'file:a' } } })),
  'spec.trainers.gpus': flip('place', 1),
  // Like the device, the compile mode reaches the cache keys through the engine class.
  'spec.trainers.compile': flip('plan', true, spec({ trainers: { gpus: 1 } })),
  'spec.trainers.resources.requests': flip('kubernetes', { cpu: 2 }),
  'spec.trainers.resources.limits': flip('kubernetes', { memory: '4Gi' }),
  'spec.trainers.nodeSelector': flip('kubernetes', { zone: 'a' }),
  'spec.trainers.tolerations[].key': flip('kubernetes', 'gpu', spec({ trainers: { tolerations: [{}] } })),
  'spec.trainers.tolerations[].operator': flip('kubernetes', 'Exists', spec({ trainers: { tolerations: [{}] } })),
  'spec.trainers.tolerations[].value': flip('kubernetes', 'a', spec({ trainers: { tolerations: [{}] } })),
  'spec.trainers.tolerations[].effect': flip('kubernetes', 'NoSchedule', spec({ trainers: { tolerations: [{}] } })),
  'spec.trainers.tolerations[].tolerationSeconds': flip('kubernetes', 30, spec({ trainers: { tolerations: [{}] } })),
  'spec.trainers.priorityClassName': flip('kubernetes', 'high'),
  'spec.trainers.serviceAccountName': flip('kubernetes', 'reader'),
  'spec.trainers.envFrom[].secretRef.name': flip(
    'kubernetes',
    'aws',
    spec({ trainers: { envFrom: [{ secretRef: { name: 'other' } }] } }),
  ),
  'spec.trainers.envFrom[].secretRef.optional': flip(
    'kubernetes',
    true,
    spec({ trainers: { envFrom: [{ secretRef: { name: 'other' } }] } }),
  ),
  'spec.trainers.envFrom[].configMapRef.name': flip(
    'kubernetes',
    'proxy',
    spec({ trainers: { envFrom: [{ configMapRef: { name: 'other' } }] } }),
  ),
  'spec.trainers.envFrom[].configMapRef.optional': flip(
    'kubernetes',
    true,
    spec({ trainers: { envFrom: [{ configMapRef: { name: 'other' } }] } }),
  ),
  'spec.trainers.template': flip('kubernetes', { spec: { hostNetwork: true } }),
  ...podFlips('coordinator'),
  ...podFlips('preprocessing'),
  'spec.preprocessing.replicas': flip('kubernetes', 4),
  'spec.preprocessing.timeoutSeconds': flip('kubernetes', 60),
  'spec.workspace.pvc': flip('kubernetes', 'results'),
  'spec.suspend': flip('kubernetes', true),
  'spec.activeDeadlineSeconds': flip('kubernetes', 3600),
  'spec.ttlSecondsAfterFinished': flip('kubernetes', 0),
  'spec.output.uri': flip('place', 'file:elsewhere'),
  'spec.output.modelUri': flip('place', 'gs://models/a'),
  'spec.output.formats': flip('place', ['tfjs']),
  'spec.output.weights': flip('result', 'last'),
  'spec.output.metric': flip('result', 'loss'),
  'spec.output.calibrate': flip('result', 'temperature'),
  'spec.snapshot.everySeconds': flip('place', 30),
  'spec.bucket.retrySeconds': flip('place', 30),
  'spec.repeat.schedule': flip('kubernetes', '@weekly', nightly),
  'spec.repeat.timeZone': flip('kubernetes', 'Asia/Tokyo', nightly),
  'spec.repeat.serve': flip('place', 'always', nightly),
  'spec.repeat.keep': flip('place', 2, nightly),
  'spec.retention.source': flip('result', 'file:old'),
  'spec.retention.maxDrop': flip('result', 0.1, spec({ retention: { source: 'file:old' } })),
  'spec.retention.onExceed': flip('result', 'rollback', spec({ retention: { source: 'file:old', maxDrop: 0.1 } })),
};

/**
 * The only `result` fields outside stage keys. They name a stage, select among its outputs or set a limit, but do not
 * affect its weights.
 */
const outsideStageKeys: readonly string[] = [
  'spec.data.testViews.clips',
  'spec.data.testViews.crops',
  'spec.data.maxBadSamples',
  'spec.train.schedule.stages[].name',
  'spec.output.weights',
  'spec.output.calibrate',
];

/** What stage keys hold of the job. */
function factsOf(job: ResolvedJob): string[] {
  return [jobSettingsDigest(job, ''), ...job.stages.map((one) => stageSettingsDigest(one, job.output.metric))];
}

/** Paths of everything in the schema that holds a value: no object with keys, no list of objects. */
function fieldsOf(schema: z.ZodType, path = ''): string[] {
  let inner = schema as z.ZodType & { shape?: Record<string, z.ZodType>; element?: z.ZodType };
  while (!inner.shape && !inner.element && 'innerType' in inner.def) inner = inner.def.innerType as typeof inner;
  const { shape, element } = inner;
  if (element && (element as typeof inner).shape) return fieldsOf(element, `${path}[]`);
  const keys = Object.entries(shape ?? {});
  if (keys.length === 0) return [path];
  return keys.flatMap(([key, type]) => fieldsOf(type, path ? `${path}.${key}` : key));
}

/** `fields` with one value set; `[]` is the last item of a list. */
function withValue(fields: unknown, path: readonly string[], value: unknown): unknown {
  const [key, ...rest] = path;
  if (key === undefined) return value;
  if (key === '[]') {
    const list = [...(fields as unknown[])];
    list[list.length - 1] = withValue(list.at(-1), rest, value);
    return list;
  }
  const object = (fields ?? {}) as Fields;
  return { ...object, [key]: withValue(object[key], rest, value) };
}

const tinyStages = [
  { name: 'head', trainable: ['head/**'], epochs: 3 },
  { name: 'last-block', trainable: ['head/**', 'last(1)'], epochs: 2 },
];

function changesFor(path: string, flipped: Flip): Fields {
  return withValue(contextOf(path, flipped), path.replaceAll('[]', '.[]').split('.'), flipped.value) as Fields;
}

function contextOf(path: string, { context = {} }: Flip): Fields {
  if (Object.keys(context).length > 0 || !path.includes('stages[]')) return context;
  return spec({ train: { schedule: { stages: tinyStages } } });
}

const digests = { model: digestOf('model'), data: digestOf('data') };

test('every field of the job schema has a test of whether it affects the job hash', () => {
  assert.deepEqual(
    Object.keys(flips).sort(),
    [...new Set(fieldsOf(jobSchema).map((field) => field.replace(/\w+/g, storedName)))].sort(),
  );
});

for (const [path, flipped] of Object.entries(flips)) {
  test(`changing ${path} ${flipped.effect === 'refused' ? 'is rejected' : 'changes the job hash only if it affects the trained model'}`, () => {
    const changed = changesFor(path, flipped);
    if (flipped.effect === 'refused') {
      assert.throws(
        () => resolvedTinyJob(changed),
        (thrown) => {
          const named = /^job\.yaml:\d+:\d+: ([^ ]+): /.exec((thrown as ThawError).message)?.[1];
          const refused = named?.replaceAll(/\[\d+\]/g, '[]');
          assert.ok(path === refused || path.startsWith(`${refused}.`), `${named} is named`);
          return thrown instanceof ThawError;
        },
      );
      return;
    }
    const isSet = /head\[\]\.(global|flatten)/.test(path);
    const before = resolvedTinyJob(isSet ? head({ dense: { units: 3 } }) : contextOf(path, flipped));
    const after = resolvedTinyJob(changed);
    if (flipped.effect === 'kubernetes' || flipped.effect === 'plan') assert.deepEqual(after, before);
    else assert.notDeepEqual(after, before);
    const isSame = jobDigest(after, digests) === jobDigest(before, digests);
    assert.equal(isSame, flipped.effect !== 'result', 'the digest follows what decides the result');
    const isInKeys = flipped.effect === 'result' && !outsideStageKeys.includes(path);
    assert.equal(factsOf(after).join() !== factsOf(before).join(), isInKeys, 'the keys follow what decides a stage');
  });
}

test('some settings change the job hash without invalidating cached training stages', () => {
  assert.deepEqual(
    outsideStageKeys.filter((path) => flips[path]?.effect !== 'result'),
    [],
  );
});

test("the job's hash depends on the model and dataset hashes", () => {
  const job = resolvedTinyJob();
  const other = { model: digestOf('other model'), data: digestOf('other data') };
  assert.notEqual(jobDigest(job, { ...digests, model: other.model }), jobDigest(job, digests));
  assert.notEqual(jobDigest(job, { ...digests, data: other.data }), jobDigest(job, digests));
});
