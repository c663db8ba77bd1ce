// Selects the models to compare for a job, with the `--set` overrides that switch the job to each.

import path from 'node:path';
import type { TaskName } from '@thaw/common/task-names.ts';
import { sourceOfPage } from '@thaw/fetching/hub/hub-name.ts';
import { isWithin, type ParsedJob } from '@thaw/job/parse.ts';
import { valueAt } from '@thaw/job/problems.ts';
import { setField } from '@thaw/job/set-fields.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { asSource } from '@thaw/terminal/command/options.ts';
import { stringify } from 'yaml';

export interface Candidate {
  /** The source as it would appear in the job file. */
  readonly source: string;
  /** The `--set` values with which `thaw run` trains the job on this model. */
  readonly set: readonly string[];
}

export interface DefaultComparison {
  readonly sources: readonly string[];
  readonly samplesMax: number;
}

export const defaultComparisons = {
  images: {
    sources: [
      'hf:timm/mobilenetv3_large_100.ra_in1k',
      'hf:timm/resnet50.a1_in1k',
      'hf:timm/convnext_tiny.in12k_ft_in1k',
      'hf:facebook/dinov2-small',
    ],
    samplesMax: 1000,
  },
  clips: {
    sources: ['hf:timm/resnet18.a1_in1k', 'hf:microsoft/xclip-base-patch32', 'hf:facebook/vjepa2-vitl-fpc64-256'],
    samplesMax: 200,
  },
  texts: {
    sources: [
      'hf:sentence-transformers/all-MiniLM-L6-v2',
      'hf:distilbert/distilbert-base-uncased',
      'hf:FacebookAI/roberta-base',
    ],
    samplesMax: 1000,
  },
} as const satisfies Readonly<Record<string, DefaultComparison>>;

export function defaultComparison(task: TaskName): DefaultComparison {
  const modality = modalityOf(task);
  return defaultComparisons[modality.canBeInline ? 'texts' : modality === clipModality ? 'clips' : 'images'];
}

export interface CandidateOptions {
  /** Sources from the command line. If empty, the job's model is compared with the defaults. */
  readonly typed: readonly string[];
  /** The user's `--set` values, which apply to every model. */
  readonly set: readonly string[];
  readonly cwd: string;
}

/** Fields of `model.input` that control how much of a sample is read and apply to any model. */
const sharedInputFields: ReadonlySet<string> = new Set(['frames', 'framesPerSecond', 'tokens']);

/**
 * Returns the distinct models to compare. Model-specific settings, such as the cut or preprocessing, apply only to the
 * job's own model.
 */
export function candidatesFor({ job, given, fileName }: ParsedJob, { typed, set, cwd }: CandidateOptions): Candidate[] {
  const folder = path.dirname(path.resolve(cwd, fileName));
  const jobSource = relativeToJob(job.spec.model.source, { from: folder, folder });
  const sources =
    typed.length > 0
      ? typed.map((text) => relativeToJob(asSource(text), { from: cwd, folder }))
      : [jobSource, ...defaultComparison(job.spec.task).sources];
  const { source: _source, ...modelFields } = valueAt(given, ['spec', 'model']) as { source: string; input?: object };
  const sharedFields = Object.entries(modelFields.input ?? {}).filter(([field]) => sharedInputFields.has(field));
  const input = sharedFields.length > 0 ? { input: Object.fromEntries(sharedFields) } : {};
  const appliesToAll = JSON.stringify(modelFields) === JSON.stringify(input);
  const others = set.filter((field) => !isWithin(['spec', 'model', 'source'], setField(field).path));
  return [...new Set(sources)].map((source) => {
    if (source === jobSource) return { source, set };
    const model = stringify(appliesToAll ? source : { source, ...input }, oneLine).trimEnd();
    return { source, set: [`model=${model}`, ...others] };
  });
}

const oneLine = { collectionStyle: 'flow', flowCollectionPadding: false, lineWidth: 0 } as const;

/** Rewrites a source relative to the job's `folder`. Relative input paths are resolved against `from`. */
function relativeToJob(source: string, { from, folder }: { readonly from: string; readonly folder: string }): string {
  if (!source.startsWith('file:')) return sourceOfPage(source);
  const file = source.slice('file:'.length);
  return path.isAbsolute(file) ? source : `file:${path.relative(folder, path.resolve(from, file)) || '.'}`;
}
