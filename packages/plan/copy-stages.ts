// Chooses the stages of a video job that read compact copies, and sizes the copies (ADR 45). The choice affects the
// weights, so it depends only on the job. Pure.

import { packBytes } from '@thaw/common/features/pack.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { prefixComputes, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { rankedCount } from '@thaw/graph/stages/ranked.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { ClipAugmentation } from '@thaw/tasks/modalities/clips/augment-clip.ts';
import { type CopyFormat, copyFormat } from '@thaw/tasks/modalities/clips/copies/copy-layout.ts';
import { totalFrames } from '@thaw/tasks/modalities/clips/sampling.ts';
import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import { meanFileBytes } from '@thaw/tasks/modalities/loader-layout.ts';
import type { PreparedJob } from './prepared-job.ts';

/** Every stage that starts from pixels reads copies. */
export function withCopyStages(job: ResolvedJob, graph: Graph): ResolvedJob {
  // Whether a ranked stage starts from pixels may be known only at run time.
  const isOpen = job.stages.some(({ select, boundary }) => rankedCount(select) !== null && !boundary);
  if (isOpen || !formatOf(job)) return job;
  const hasPrefix = widestCuts(graph, job.stages).map(({ partition }) => prefixComputes(partition));
  return { ...job, stages: job.stages.map((stage, index) => (hasPrefix[index] ? stage : onCopies(stage))) };
}

export function onCopies(stage: ResolvedStage): ResolvedStage {
  return { ...stage, readsCopies: true };
}

/** A copy of this many times fewer pixels is no faster to read, because most of that time goes to resizing. */
const decodedPixelsRatioMax = 2;

interface OriginalFacts extends Pick<PreparedJob, 'job' | 'manifest'> {
  /** The pixels of all frames of a typical video. */
  readonly videoPixels?: number | undefined;
}

/** Whether the videos are as small and as fast to read as the copies that the job would make. */
export function areOriginalsCheaper({ job, manifest, videoPixels }: OriginalFacts): boolean {
  const [format, fileBytes] = [jobCopyFormat(job), meanFileBytes(manifest)];
  if (!format || !videoPixels || fileBytes === 0 || fileBytes > format.bytes) return false;
  // A copy with temporal crops has up to three times the frames of a clip.
  const copyPixels = format.height * format.width * totalFrames(format.clip) * (format.hasShifts ? 3 : 1);
  return videoPixels <= decodedPixelsRatioMax * copyPixels;
}

/** The stages that would read copies decode the originals instead. */
export function withOriginalStages(job: ResolvedJob): ResolvedJob {
  const stages = job.stages.map(({ readsCopies, ...stage }) => ({
    ...stage,
    ...(readsCopies && { readsOriginals: readsCopies }),
  }));
  return { ...job, stages };
}

/** Null unless a stage reads copies. */
export function jobCopyFormat(job: ResolvedJob): CopyFormat | null {
  return job.stages.some(({ readsCopies }) => readsCopies) ? formatOf(job) : null;
}

export interface CopySizes {
  readonly bytesPerSample: number;
  /** The copies of the training and validation sets. */
  readonly cacheBytes: number;
}

/** Zero for a job without copies. */
export function copySizes({ job, plan: { samples } }: Pick<PreparedJob, 'job' | 'plan'>): CopySizes {
  const rowBytes = jobCopyFormat(job)?.bytes ?? 0;
  return {
    bytesPerSample: rowBytes,
    cacheBytes: rowBytes && (samples.train + samples.validation) * packBytes({ rowBytes }, 1),
  };
}

function formatOf({ model, data }: ResolvedJob): CopyFormat | null {
  return copyFormat(model.preprocessing as ClipSettings, data.augment as readonly ClipAugmentation[], data.copyRecipe);
}
