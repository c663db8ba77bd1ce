// Prepares a resumed job exactly as it was started. Values that can drift, such as a hub branch, the dataset's listing
// or a default of an older Thaw version, are pinned to their original values.

import { earlierRules } from '@thaw/common/data/earlier-rules.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { ChangedSample } from '@thaw/datasets/changed-sample.ts';
import { isRemoteData } from '@thaw/datasets/remote/remote-files.ts';
import type { TrainedSoFar } from '@thaw/job/corrected-stages.ts';
import { latestDefaults } from '@thaw/job/defaults-version.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { valueAt } from '@thaw/job/problems.ts';
import { type PrepareOptions, prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { isSameJob, type SavedJob } from './output/saved-job.ts';
import { openStoredDataset, openUnlistedDataset, type ResumeOptions, requireSameSamples } from './resumed-dataset.ts';

/** These settings are part of the engine class instead of the job digest. */
export const engineFields = ['gpus', 'products', 'compile'] as const;

/**
 * Prepares the job again. Throws what prepareJob() throws, or OutputConflict if a sample has changed. Whether it is
 * still the same job is checked by requireSameJob(). Without `trained`, no stage is corrected.
 */
export async function prepareAgain(
  given: ResumeOptions,
  saved: SavedJob,
  trained?: TrainedSoFar,
): Promise<PreparedJob> {
  const { resolved, dataDigest } = saved;
  const options = pinnedOptions(given, saved, trained);
  const unlisted = options.isFailover ? await openUnlistedDataset(options, saved) : null;
  const takenOver = unlisted && (await prepareJob({ ...options, stored: unlisted }));
  if (takenOver && isSameJob(saved, takenOver)) return takenOver;
  // Reading the dataset again shows whether it has changed, which the user needs to know.
  const attempt = await prepareJob(options).catch((thrown: unknown) => ({ thrown }));
  const isRemote = isRemoteData(resolved.data.source);
  if ('thrown' in attempt && isRemote && isAccessError(attempt.thrown)) throw attempt.thrown;
  const current = 'thrown' in attempt ? null : attempt;
  if (current && isSameJob(saved, current)) return current;
  if (current && given.isImplicit) await requireSameSamples(current, saved, given.out);
  let withSameData = current?.manifest.digest === dataDigest ? current : undefined;
  const opened = withSameData ? null : await openStoredDataset(options, saved, current);
  // No earlier rules can restore an object, and trying them would list the bucket each time.
  if (opened && 'change' in opened && isRemoteData(opened.file)) throw sampleChanged(saved, opened, current);
  const stored = opened && 'data' in opened ? opened : undefined;
  // The rules also affect the model. If no version gives the same job, one with the same data shows what has changed.
  for (const dataRules of stored ? [undefined, ...earlierRules] : earlierRules) {
    // If the older rules reject the dataset, it has changed anyway.
    const earlier = await prepareJob({ ...options, stored, dataRules }).catch(() => null);
    if (earlier && isSameJob(saved, earlier)) {
      for (const warning of stored?.data.warnings ?? []) options.warn?.(warning);
      return { ...earlier, unavailable: stored?.unavailable };
    }
    if (earlier?.manifest.digest === dataDigest) withSameData ??= earlier;
  }
  if (withSameData) return withSameData;
  if ('thrown' in attempt) throw attempt.thrown;
  if (opened && 'change' in opened) throw sampleChanged(saved, opened, attempt);
  return attempt;
}

/** Adds the run's original values to the options of its preparation. */
export function pinnedOptions<Options extends PrepareOptions>(
  given: Options,
  saved: SavedJob,
  trained?: TrainedSoFar,
): Options {
  const { resolved, modelCommit: commit, defaults = 1 } = saved;
  const specOf = ({ jobText, fileName, set }: PrepareOptions | SavedJob) =>
    parseJobFile(jobText, fileName, set).job.spec;
  const [before, now] = [specOf(saved), specOf(given)];
  // A field that the user has removed from the job file gets its default, not its earlier value.
  const isRemoved = (...field: string[]) => valueAt(before, field) !== undefined && valueAt(now, field) === undefined;
  const hasFewerInputs = Object.keys(before.model.input ?? {}).some((key) => isRemoved('model', 'input', key));
  const version = now.defaults ?? (isRemoved('defaults') ? latestDefaults : defaults);
  // Compilation is the default for long jobs, so a correction of the epochs could change the engine.
  const keepsCompilation =
    now.trainers.gpus > 0 && engineFields.every((one) => before.trainers[one] === now.trainers[one]);
  return {
    ...given,
    defaults: version,
    ...(keepsCompilation && { set: [...(given.set ?? []), `trainers.compile=${resolved.trainers.compile === true}`] }),
    overrides: {
      ...given.overrides,
      views: isRemoved('data', 'views') ? undefined : resolved.data.views,
      preprocessing: hasFewerInputs ? undefined : resolved.model.preprocessing,
      microBatch: isRemoved('train', 'microBatch') ? undefined : resolved.train.microBatch,
      shards: isRemoved('data', 'shards') ? undefined : resolved.data.shards,
      layerDecays: resolved.stages.map(({ layerDecay }) => layerDecay),
      resumed: {
        ...(trained ?? { endedStages: resolved.stages.length }),
        stored: resolved.stages,
        before: { ...before, defaults },
        now: { ...now, defaults: version },
      },
    },
    // The wasm engine is always available, even if TensorFlow has been installed since.
    ...(resolved.trainers.engine === 'wasm' && { hasTensorflow: false }),
    ...(commit !== undefined && { begunWith: { source: resolved.model.source, commit } }),
  };
}

/** Whether a source could not be read at all, which does not show that the dataset has changed. */
function isAccessError(thrown: unknown): boolean {
  return thrown instanceof ThawError && ['SourceNotFound', 'BucketUnavailable', 'SettingInvalid'].includes(thrown.code);
}

function sampleChanged(
  { resolved, jobDigest }: SavedJob,
  sample: ChangedSample,
  current: PreparedJob | null,
): ThawError {
  const found = `the dataset ${resolved.data.source} has changed: ${sample.file} ${sample.change}`;
  return new ThawError('OutputConflict', `${found}; restore the file to resume the run, or start a new run`, {
    data: { found: jobDigest, wanted: current?.jobDigest },
  });
}
