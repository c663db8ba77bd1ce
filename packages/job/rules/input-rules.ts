// The rules for `model.input`. There are three lists, because the model is built between them. The runs of a recurring job
// are compared with each other, so its input does not depend on the dataset.

import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { annotatedSize } from '@thaw/common/labels/annotations.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import type { ClipInput } from '@thaw/tasks/modalities/clips/input-fields.ts';
import type { StatedSampling } from '@thaw/tasks/modalities/clips/settings.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { JobSpec } from '../schema/job.ts';
import type { Rule, RuleContext } from './rule.ts';

type Input = NonNullable<JobSpec['model']['input']>;

export function hasClips({ task }: Pick<JobSpec, 'task'>): boolean {
  return modalityOf(task) === clipModality;
}

/** The job file's own fields take precedence. */
function withInput(spec: JobSpec, defaults: object): JobSpec {
  return { ...spec, model: { ...spec.model, input: { ...defaults, ...spec.model.input } as Input } };
}

export const gridRules: readonly Rule<JobSpec, RuleContext & { readonly manifest: DataManifest }>[] = [
  {
    name: 'annotated-input',
    when: 'images have boxes, masks or keypoints',
    sets: 'the input size, from the sizes of the training images',
    why: 'A crop would lose annotations.',
    apply(spec, { manifest }) {
      const sizes = Array.from(manifest.sets.train.regions ?? [], annotatedSize);
      const input = modalityOf(spec.task).gridInput?.(spec.model.input ?? {}, sizes);
      return input ? { ...spec, model: { ...spec.model, input: { ...input } } } : spec;
    },
  },
];

interface FrameFacts extends RuleContext {
  /** A model that Thaw has trained keeps its own input. */
  readonly isTrained: boolean;
  readonly largeDatasetSize: number | undefined;
  readonly keepsCrop: true | undefined;
  readonly trainClips: number;
}

/** Only for tasks on clips, like the sampling rules. */
export const frameRules: readonly Rule<JobSpec, FrameFacts>[] = [
  {
    name: 'undistorted-frames',
    when: 'the model is X-CLIP',
    sets: '`resize: crop`',
    why: 'It is less accurate on squashed frames.',
    apply: (spec, { isTrained, keepsCrop }) => (keepsCrop && !isTrained ? withInput(spec, { resize: 'crop' }) : spec),
  },
  {
    name: 'whole-frames',
    when: 'video classification and tagging, without test crops',
    sets: '`resize: squash`',
    why: 'A center crop can miss the action.',
    apply: (spec, { isTrained }) =>
      isTrained || (spec.data.testViews?.crops ?? 1) > 1 ? spec : withInput(spec, { resize: 'squash' }),
  },
  {
    name: 'large-input',
    when: 'V-JEPA 2 has 20,000 training clips or more',
    sets: '224 x 224 pixels',
    why: 'Accuracy grows with the resolution.',
    yieldsTo: ['repeat'],
    apply(spec, { isTrained, largeDatasetSize: size, trainClips }) {
      const given: ClipInput = spec.model.input ?? {};
      const isOpen = !isTrained && (given.size ?? given.height ?? given.width) === undefined;
      return size && isOpen && trainClips >= 20_000 ? withInput(spec, { size }) : spec;
    },
  },
];

interface SamplingFacts extends RuleContext {
  /** The sampling for the model and the videos' durations, or the one that a resumed run started with. */
  readonly fitted: StatedSampling;
}

export const samplingRules: readonly Rule<JobSpec, SamplingFacts>[] = [
  {
    name: 'whole-video',
    when: 'video classification and tagging',
    sets: 'up to four segments across the video, and denser sampling of short clips',
    why: 'One clip in the middle can miss the action.',
    apply: (spec, { fitted: { sampling, segments } }) => (sampling ? withInput(spec, { sampling, segments }) : spec),
  },
];
