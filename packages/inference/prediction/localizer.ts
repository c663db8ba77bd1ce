// Maps detection and segmentation outputs to the coordinates of the original image or video, and writes annotated
// images and masks.

import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { FileRange } from '@thaw/common/data/sample-file.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { identityAffine } from '@thaw/common/labels/affine.ts';
import type { LabelRules } from '@thaw/common/labels/label-kinds.ts';
import { type TaskName, taskNames } from '@thaw/common/task-names.ts';
import { modelOutput } from '@thaw/graph/model-output.ts';
import type { Windowing } from '@thaw/tasks/modalities/modality.ts';
import { instanceIdMap } from '@thaw/tasks/objectives/instance-segmentation/instance-id-map.ts';
import type { PredictionContext } from '@thaw/tasks/objectives/objective.ts';
import { labelRulesOf, modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { requireWritableFolder } from '@thaw/terminal/command/local-paths.ts';
import { isSameDestination } from '@thaw/terminal/command/protect-inputs.ts';
import { fileOrRange, localAccess, type NamedFile, sampleBytes } from '../inputs/named-file.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import type { SampleLocation } from '../process/messages.ts';
import { classifiesRecordings } from '../process/recordings.ts';

export interface LocalizationOptions {
  /** Folder for annotated images, or for the page of action segments. */
  readonly draw?: string | undefined;
  /** Folder for masks, in which each pixel is a class or instance index. */
  readonly masks?: string | undefined;
  /** Confidence threshold. The default is the model's own. */
  readonly score?: number | undefined;
}

export interface Localizer {
  /** Returns the context needed to map these outputs to the sample's coordinates. */
  seen(file: NamedFile, outputs: Float32Array): Promise<PredictionContext>;
  /** Keeps later samples from overwriting the images that an earlier attempt wrote for this one. */
  reserveName?(file: NamedFile): void;
  /** Writes the requested images and masks. */
  write(file: NamedFile, outputs: Float32Array, seen: PredictionContext): Promise<void>;
}

interface VideoOutputs {
  readonly file: string | FileRange;
  readonly outputs: Float32Array;
  /** Confidence threshold. */
  readonly scoreMin?: number | undefined;
}

interface LongModel extends Pick<TrainedModel, 'task' | 'graph'> {
  readonly windowing: Windowing;
}

/**
 * Returns null for models with one prediction per sample. Throws ModelInvalid if an option does not apply to the model.
 */
export async function createLocalizer(
  result: TrainedModel,
  options: LocalizationOptions,
  cwd: string,
  access = localAccess,
): Promise<Localizer | null> {
  const { predictions } = objectiveOf(result.task);
  const modality = modalityOf(result.task);
  requireApplicable(options, result.task);
  const folders = { draw: options.draw, masks: options.masks };
  if (
    folders.draw &&
    folders.masks &&
    isSameDestination(path.resolve(cwd, folders.draw), path.resolve(cwd, folders.masks))
  ) {
    const expected = 'use separate folders, because the file names would collide';
    throw new ThawError('OutputConflict', `--masks: same folder as --draw; ${expected}`);
  }
  for (const folder of Object.values(folders)) {
    if (!folder) continue;
    await requireWritableFolder(path.resolve(cwd, folder), 'writing the predictions');
    await mkdir(path.resolve(cwd, folder), { recursive: true });
  }
  const scoreMin = options.score ?? result.confidenceThreshold;
  const windowing = modality.windows?.(result.preprocessing);
  if (windowing) {
    const seen: Localizer['seen'] = (sample, outputs) =>
      access.withLocal(sample, (local) =>
        timeContext({ ...result, windowing }, { file: fileOrRange(local), outputs, scoreMin }),
      );
    return { seen, write: async () => undefined };
  }
  if (!predictions.found || !modality.coordinateTransformer || !modality.sizeOf) return null;
  const { sizeOf } = modality;
  const placementOf = modality.coordinateTransformer({ settings: result.preprocessing, augment: [] });
  const model = modelOutput(result.graph);
  const nameOf = uniqueNames();
  return {
    async seen(sample) {
      const measure = async (local: SampleLocation) => sizeOf(local.piece ? await sampleBytes(local) : local.file);
      const size = (await access.withLocal(sample, measure)) ?? { width: 1, height: 1 };
      return { ...model, size, placement: placementOf(size, null), scoreMin };
    },
    reserveName: (sample) => void nameOf(sample.name),
    async write(sample, outputs, seen) {
      if (!folders.draw && !folders.masks) return;
      const regions = predictions.found?.(outputs, seen);
      if (!regions) return;
      const name = nameOf(sample.name);
      if (folders.draw && modality.drawOverlays) {
        const drawn = await modality.drawOverlays(
          await sampleBytes(sample, access),
          [{ regions, skeleton: model.skeleton }],
          result.labels,
        );
        await writeFile(path.resolve(cwd, folders.draw, name), drawn);
      }
      if (folders.masks && (regions.kind === 'mask' || regions.kind === 'boxes')) {
        const { default: sharp } = await import('sharp');
        const { width, height, classes } = regions.kind === 'mask' ? regions.mask : instanceIdMap(regions);
        const png = sharp(classes, { raw: { width, height, channels: 1 } })
          .toColourspace('b-w')
          .png();
        await png.toFile(path.resolve(cwd, folders.masks, name));
      }
    },
  };
}

const appliesTo: Readonly<Record<keyof LocalizationOptions, (rules: LabelRules) => boolean>> = {
  draw: ({ region }) => region !== undefined,
  masks: ({ hasMasks }) => hasMasks === true,
  score: ({ region }) => region === 'objects' || region === 'segments',
};

/** Whether an option applies to this task. */
export function optionApplies(option: keyof LocalizationOptions, task: TaskName): boolean {
  return appliesTo[option](labelRulesOf(task)) || (option === 'draw' && drawsSegments(task));
}

/** Whether --draw writes a page of segments instead of images. */
export function drawsSegments(task: TaskName): boolean {
  return modalityOf(task).windows !== undefined || classifiesRecordings(task);
}

function requireApplicable(options: LocalizationOptions, task: TaskName): void {
  for (const option of ['draw', 'masks', 'score'] as const) {
    if (options[option] === undefined || optionApplies(option, task)) continue;
    const tasks = taskNames.filter((name) => optionApplies(option, name));
    const expected = `expected one of ${new Intl.ListFormat('en', { type: 'disjunction' }).format(tasks)}`;
    throw new ThawError('ModelInvalid', `--${option}: found a model for ${task}; ${expected}`);
  }
}

/** Generates a unique file name for each image by numbering duplicates. */
export function uniqueNames(): (name: string) => string {
  /** Maps each used stem to its last numeric suffix. */
  const used = new Map<string, number>();
  return (name) => {
    const stem = path.basename(name, path.extname(name));
    let [free, number] = [stem, used.get(stem) ?? 1];
    while (used.has(free)) free = `${stem}-${++number}`;
    used.set(free, 1).set(stem, number);
    return `${free}.png`;
  };
}

/** Builds the context that maps a long video's outputs to times: the number of time steps and their duration. */
export async function timeContext(
  { task, graph, windowing }: LongModel,
  { file, outputs, scoreMin }: VideoOutputs,
): Promise<PredictionContext> {
  const model = modelOutput(graph);
  const timeSteps = outputs.length / model.outputs;
  const timeStepsPerWindow = (model.grid?.width ?? 1) / windowing.count;
  // A video's width is the number of seconds that its windows cover.
  const inputExtent = { width: (timeSteps / timeStepsPerWindow) * windowing.seconds, height: 1 };
  const seconds = (await modalityOf(task).secondsOf?.(file)) ?? inputExtent.width;
  return {
    ...model,
    grid: { width: timeSteps, height: 1 },
    size: { width: seconds, height: 1 },
    placement: { ...inputExtent, map: identityAffine },
    scoreMin,
  };
}
