// File format of a cached stage: JSON with a version and a content digest, validated on read. The compiler enforces
// that every record field is in the schema. Files that lack a required field are skipped.

import { type Digest, digestOfJson } from '@thaw/common/data/digest.ts';
import { setNames } from '@thaw/common/data/manifest.ts';
import { clipPoolings } from '@thaw/graph/head-search/clip-pooling.ts';
import { migrateSchedule } from '@thaw/results/migration/job-state.ts';
import type {
  EpochRecord,
  Metrics,
  RankedBlock,
  Ranking,
  Retention,
  RolledBack,
  StageRestart,
} from '@thaw/tasks/evaluation/measurements.ts';
import { z } from 'zod';
import type { LossRecord, StageRecord, StoredState } from '../../core/state/stage-record.ts';
import type { StageResult } from '../../core/state/state.ts';

const stageFileVersion = 2;

export interface StageFile {
  readonly result: StageResult;
  /** All unreadable samples that the job had encountered by the end of the stage. */
  readonly badSamples: readonly { readonly split: string; readonly id: string; readonly reason: string }[];
}

/** A schema for each field of T, optional ones included. */
type Fields<T> = Record<keyof T, z.ZodType>;

const digest = z.custom<Digest>((value) => typeof value === 'string' && /^sha256:[0-9a-f]{64}$/.test(value));

const stored = z.strictObject({
  digest,
  bytes: z.number(),
  epoch: z.number(),
} satisfies Fields<StoredState>) satisfies z.ZodType<StoredState>;

/** Additional metrics depend on the task. */
const metrics = z.object({ loss: z.number(), count: z.number() }).catchall(z.number()) satisfies z.ZodType<Metrics>;

const retention = z.strictObject({
  accuracy: z.number(),
  loss: z.number(),
  drop: z.number(),
} satisfies Fields<Retention>) satisfies z.ZodType<Retention>;

const rolledBack = z.strictObject({
  drop: z.exactOptional(z.number()),
  maxDrop: z.exactOptional(z.number()),
  toEpoch: z.number().nullable(),
} satisfies Fields<RolledBack>) satisfies z.ZodType<RolledBack>;

const restart = z.strictObject({
  step: z.number(),
  steps: z.number(),
  initialLoss: z.number(),
  loss: z.number().optional(),
  learningRate: z.number(),
  nextLearningRate: z.number(),
} satisfies Fields<StageRestart>) satisfies z.ZodType<StageRestart>;

const losses = z.strictObject({
  step: z.number(),
  count: z.number(),
  total: z.number(),
  initial: z.number(),
  latest: z.number(),
  strikes: z.number(),
} satisfies Fields<LossRecord>) satisfies z.ZodType<LossRecord>;

const epoch = z.strictObject({
  epoch: z.number(),
  steps: z.number(),
  loss: z.number(),
  penalty: z.number(),
  accuracy: z.exactOptional(z.number()),
  learningRate: z.number(),
  stepsSkipped: z.number(),
  trainSeconds: z.number(),
  seconds: z.strictObject({
    data: z.number(),
    features: z.number(),
    compute: z.number(),
    exchange: z.number(),
    apply: z.number(),
  }),
  reducedBytes: z.number(),
  tflopsPerGpu: z.exactOptional(z.number()),
  stateDigest: z.string(),
  validation: metrics.nullable(),
  retention: z.exactOptional(retention),
} satisfies Fields<EpochRecord>) satisfies z.ZodType<EpochRecord>;

const ranking = z.strictObject({
  samples: z.number(),
  blocks: z.array(
    z.strictObject({
      block: z.string(),
      gradient: z.number(),
      weights: z.number(),
      ratio: z.number(),
    } satisfies Fields<RankedBlock>) satisfies z.ZodType<RankedBlock>,
  ),
} satisfies Fields<Ranking>) satisfies z.ZodType<Ranking>;

const candidate = z.strictObject({ cut: z.string(), pooling: z.enum(clipPoolings) });
const head = candidate.extend({ samples: z.number(), candidates: z.array(candidate.extend({ score: z.number() })) });

const fields = z.strictObject({
  stage: z.number(),
  key: digest,
  epochsKey: z.exactOptional(digest),
  reused: z.strictObject({ job: z.string(), uid: z.string() }).nullable(),
  startedAt: z.number(),
  endedAt: z.number(),
  ended: z.string(),
  firstStep: z.number(),
  steps: z.number(),
  epochsDone: z.number(),
  epochs: z.array(epoch),
  plateau: z.strictObject({ best: z.number(), stale: z.number() }).nullable(),
  subset: z.exactOptional(
    z.strictObject({ baseline: metrics, latest: metrics, step: z.number(), strikes: z.number() }),
  ),
  start: z.exactOptional(metrics),
  losses: z.exactOptional(losses),
  restarts: z.exactOptional(z.array(restart)),
  nearDuplicates: z.exactOptional(z.number()),
  divergedAt: z.exactOptional(z.number()),
  entry: z.exactOptional(stored),
  rolledBack: z.exactOptional(rolledBack),
  ranking: z.exactOptional(ranking),
  best: z.strictObject({ epoch: z.number(), value: z.number(), stored: stored.nullable() }),
} satisfies Fields<StageRecord>) satisfies z.ZodType<StageRecord>;

/** Only a stage that was rolled back has no best state. */
const record = fields.refine(({ best, rolledBack: undone }) => (best.stored === null) === (undone !== undefined));

const content = z.strictObject({
  result: z.strictObject({
    key: digest,
    job: z.strictObject({ name: z.string(), uid: z.string() }),
    stageName: z.string(),
    record,
    head: z.exactOptional(head),
    latestState: stored,
  } satisfies Fields<StageResult>) satisfies z.ZodType<StageResult>,
  badSamples: z.array(z.strictObject({ split: z.enum(setNames), id: z.string(), reason: z.string() })),
});

export function encodeStageFile(file: StageFile): string {
  return `${JSON.stringify({ version: stageFileVersion, digest: digestOfJson(file), ...file })}\n`;
}

export type ReadStage =
  | { readonly kind: 'read'; readonly file: StageFile }
  /** The file was written by a version of Thaw that this one does not know, and is left alone. */
  | { readonly kind: 'unknown'; readonly reason: string }
  | { readonly kind: 'corrupt'; readonly reason: string };

/** Parses the file of a cached stage. `key` is the key in the file name. */
export function decodeStageFile(text: string, key: string): ReadStage {
  let written: Record<string, unknown>;
  try {
    written = JSON.parse(text) as Record<string, unknown>;
  } catch {
    return { kind: 'corrupt', reason: 'the file is not valid JSON' };
  }
  const { version, digest: claimed, ...rest } = written;
  if (version !== 1 && version !== stageFileVersion) {
    return {
      kind: 'unknown',
      reason: `found format version ${version}; this Thaw supports versions 1 to ${stageFileVersion}`,
    };
  }
  const found = digestOfJson(rest);
  if (found !== claimed)
    return { kind: 'corrupt', reason: `the content has digest ${found}, but the file records ${claimed}` };
  const parsed = content.safeParse(version === 1 ? { ...rest, result: migrateSchedule(Object(rest.result)) } : rest);
  if (!parsed.success) {
    const { path, message } = parsed.error.issues[0] ?? { path: [], message: 'no reason' };
    return { kind: 'unknown', reason: `written by another Thaw version: ${path.join('.')}: ${message}` };
  }
  if (parsed.data.result.key !== key) {
    return { kind: 'corrupt', reason: `the file contains stage ${parsed.data.result.key}, but is named ${key}` };
  }
  return { kind: 'read', file: parsed.data };
}
