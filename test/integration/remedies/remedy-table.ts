// For each error code, how the error comes about, and every way to follow its remedy.

import { cp, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import type { CoreEvent } from '@thaw/coordinator/core/state/events.ts';
import { aHello, aReady, incarnationOf } from '@thaw/coordinator/testing/builders.ts';
import { writeTinyModel } from '../../support/fixtures/tiny-model.ts';
import type { Project } from './project.ts';

export interface Way {
  /** A `FIELD=VALUE` of the job before the error. */
  readonly given?: string;
  /** Set if the error prevents the start. Otherwise, `fault` or a report of the error's code ends the running job. */
  readonly isRefused?: true;
  readonly fault?: CoreEvent;
  /** Changes files: before a refused start, or else after the run has stopped. */
  readonly damage?: (project: Project) => Promise<unknown>;
  /** A command that then fails with the error. */
  readonly failing?: string;
  readonly repair?: (project: Project) => Promise<unknown>;
  /** The `FIELD=VALUE` that the user writes into the job file, which may depend on the error's message. */
  readonly edit?: string | ((message: string) => string);
  /** Commands that are only parsed, because they need a cluster or examine the whole machine. */
  readonly parsed?: readonly string[];
  /** A command that must succeed before the last one. */
  readonly check?: string;
  readonly command: string;
  /** The checkpoint that the job continues from. A rewound job is resumed at its first step. */
  readonly from: 'newest' | 'older' | 'rewound' | 'scratch';
  /** The events that the job must then survive. */
  readonly survives?: readonly CoreEvent[];
}

const resume: Way = { command: 'thaw run --resume OUT', from: 'newest' };
const restart: Way = { command: 'thaw run JOB --overwrite', from: 'scratch' };
const start: Way = { isRefused: true, command: 'thaw run JOB', from: 'scratch' };

const unreadable: CoreEvent = {
  kind: 'badSamples',
  from: incarnationOf(0),
  samples: ['a', 'b', 'c'].map((id) => ({ split: 'train', id, reason: 'is truncated' })),
};
const badSamples = { given: 'data.maxBadSamples=0', fault: unreadable };
const otherEngine: readonly CoreEvent[] = [
  { kind: 'hello', hello: aHello(0) },
  { kind: 'ready', from: incarnationOf(0), ready: aReady({ probeDigest: 'other' }) },
];
const cancelled = { fault: { kind: 'cancel', reason: 'SIGINT' } } as const;
const occupied = { ...cancelled, failing: 'thaw run JOB' };
const forgetting = { given: 'retention={source: "file:old", maxDrop: 0.01}' };
const dense = '{dense: {units: 4}}';
const unpooled = { given: `model.head=[${dense}]` };

const addImages = ({ cwd }: Project) =>
  cp(path.join(cwd, 'old/0'), path.join(cwd, 'images/circle'), { recursive: true });

/** The test follows the remedy of SweepFailed with a sweep instead of a job. */
export const ways: Readonly<Record<Exclude<ErrorCode, 'SweepFailed'>, readonly [Way, ...Way[]]>> = {
  JobInvalid: [{ ...start, given: 'train.seed=-1', edit: 'train.seed=1', check: 'thaw validate JOB' }],
  NotSupported: [{ ...start, given: 'output.uri=s3://models/out', edit: 'output.uri=file:out' }],
  SourceNotFound: [{ ...start, given: 'data.source=file:typo', edit: 'data.source=file:images' }, resume],
  BucketUnavailable: [resume],
  SampleUnavailable: [resume, { ...restart, repair: addImages }],
  NotUploaded: [{ ...resume, parsed: ['thaw upload JOB'] }],
  ModelInvalid: [
    {
      ...start,
      damage: ({ cwd }) => writeFile(path.join(cwd, 'model/model.json'), '{'),
      repair: ({ cwd }) => writeTinyModel(path.join(cwd, 'model')),
    },
  ],
  HeadMismatch: [
    { ...start, ...unpooled, edit: `model.head=[{globalAveragePooling: {}}, ${dense}]` },
    { ...start, ...unpooled, edit: `model.head=[{flatten: {}}, ${dense}]` },
    { ...start, ...unpooled, edit: 'model.cut=avg_pool' },
  ],
  DataInvalid: [
    { ...start, damage: ({ cwd }) => rm(path.join(cwd, 'images/circle'), { recursive: true }), repair: addImages },
  ],
  TooManyBadSamples: [
    { ...resume, ...badSamples, edit: 'data.maxBadSamples=0.5', survives: [unreadable] },
    { ...restart, ...badSamples, repair: addImages },
  ],
  OutputConflict: [
    { ...occupied, command: 'thaw run JOB --out other', from: 'scratch' },
    { ...occupied, ...restart },
    { ...occupied, ...resume },
  ],
  NotRunning: [{ ...resume, ...cancelled, failing: 'thaw scale OUT 2', parsed: ['thaw run JOB --out other'] }],
  StorageFailed: [resume],
  BlobCorrupt: [
    resume,
    { ...resume, damage: ({ states }) => writeFile(states[1] as string, 'corrupt'), from: 'older' },
    {
      ...restart,
      damage: ({ states }) => Promise.all(states.map((file) => writeFile(file, 'corrupt'))),
      failing: resume.command,
    },
  ],
  BlobNotFound: [{ ...resume, damage: ({ states }) => rm(states[1] as string), from: 'older' }],
  VersionUnknown: [resume],
  EngineUnavailable: [
    { ...resume, parsed: ['thaw doctor'] },
    { ...restart, edit: 'trainers.gpus=1', command: 'thaw run JOB --gpus 0 --overwrite' },
    { ...restart, command: 'thaw run JOB --gpus 1 --gpus 0 --overwrite' },
  ],
  EngineClassMismatch: [
    resume,
    { ...resume, command: `${resume.command} --allow-engine-change`, survives: otherEngine },
  ],
  NothingLeft: [
    { ...restart, ...forgetting, edit: 'retention.maxDrop=0.5' },
    { ...restart, ...forgetting, edit: 'train.optimizer.adam.learningRate=0.00001' },
    { ...restart, ...forgetting, edit: 'train.schedule.preset=linear-probe' },
    { ...resume, parsed: [`${resume.command} --finish`] },
  ],
  WorseThanBefore: [
    { ...restart, edit: 'train.optimizer.adam.learningRate=0.00001' },
    { ...resume, parsed: [`${resume.command} --finish`] },
  ],
  NonFinite: [
    {
      ...resume,
      edit: (message) => message.replace(/.* set (\S+) to (\S+) in the job file/, '$1=$2'),
      from: 'rewound',
    },
    { ...resume, edit: 'train.gradientClip.norm=1', from: 'rewound' },
    { ...resume, edit: 'train.onNonFinite=skipStep' },
  ],
  ExportDiffers: [resume],
  FrozenChanged: [resume],
  GpuOutOfMemory: [
    resume,
    { ...restart, edit: 'train.microBatch=2' },
    { ...restart, edit: 'data.shards=1' },
    { ...restart, edit: 'model.adapters.rank=2' },
  ],
  OutOfMemory: [
    { ...resume, command: `${resume.command} --trainers 1` },
    { ...restart, edit: 'train.microBatch=2' },
  ],
  TrainerLost: [resume],
  TrainerHung: [resume],
  CoordinatorLost: [resume],
  BrokerLost: [resume],
  ClusterFailed: [resume],
  TermSuperseded: [resume],
  StateDiverged: [resume],
  ProtocolViolation: [resume],
  AccessDenied: [resume],
  Cancelled: [{ ...resume, ...cancelled }],
  SetupMissing: [{ ...resume, parsed: ['thaw doctor', 'thaw k8s install'] }],
  SettingInvalid: [resume],
  Internal: [{ ...resume, parsed: ['thaw debug bundle JOB'] }],
};
