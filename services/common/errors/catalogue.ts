// The closed list of error codes. A code is a promise to users and dashboards: it is never renamed. `retryable` tells a
// supervisor whether trying again can help. docs/runbook.md has the list as a table, generated from this one.

export const errorCatalogue = {
  JobInvalid: {
    retryable: false,
    summary: 'The job file breaks a rule of the schema or of its cross-field checks.',
    remedy: 'Correct the lines that the message names; `thaw validate JOB` checks again.',
  },
  NotSupported: {
    retryable: false,
    summary: 'The job asks for something that Thaw does not support.',
    remedy: 'Take it out of the job, or use what the message offers.',
  },
  SourceNotFound: {
    retryable: false,
    summary: 'A model or data source does not exist or cannot be read.',
    remedy: 'Check the path: relative ones start at the folder of the job file.',
  },
  NotUploaded: {
    retryable: true,
    summary: 'On a cluster: files that the job names are not in the workspace yet, or not all of them.',
    remedy: '`thaw upload JOB`; the job waits for it, and begins by itself.',
  },
  ModelInvalid: {
    retryable: false,
    summary: 'A model file is truncated, malformed, or has a layer that Thaw does not know.',
    remedy: 'Fetch or export the model again.',
  },
  HeadMismatch: {
    retryable: false,
    summary: 'The head does not fit the tensor at the cut.',
    remedy: 'Put `globalAveragePooling` or `flatten` first in the head, or choose another `cut`.',
  },
  DataInvalid: {
    retryable: false,
    summary:
      'The data set is empty or has one class only, a set is left empty, or a list or folder cannot be read as it stands.',
    remedy: 'The message names file, line and what is expected.',
  },
  TooManyBadSamples: {
    retryable: false,
    summary: 'More samples were unreadable than data.maxBadSamples allows.',
    remedy: 'Repair or remove the files listed, or raise `data.maxBadSamples`.',
  },
  OutputConflict: {
    retryable: false,
    summary: 'The output folder holds another job.',
    remedy:
      'Choose another `--out`, replace a result with `--overwrite` (other files are never touched), or finish the run with `--resume`.',
  },
  NotRunning: {
    retryable: false,
    summary: 'No run is under way in the output folder, or under that name on the cluster.',
    remedy: 'The message says what became of it. After `--out` name that folder instead of the job file.',
  },
  StorageFailed: {
    retryable: true,
    summary: 'A write failed: no permission, disk full, or a torn file.',
    remedy: 'Free space, fix the permissions of the path in the message, or set what it names to another folder.',
  },
  BlobCorrupt: {
    retryable: true,
    summary: 'A blob does not have the digest it is stored under.',
    remedy:
      'Run again: the file is fetched anew. Of a snapshot the one before it is taken; without one, `--overwrite` begins after the kept stages.',
  },
  BlobNotFound: { retryable: true, summary: 'A blob is not in the store.', remedy: 'Run again.' },
  VersionUnknown: {
    retryable: false,
    summary: 'A file, frame or message carries a version that this Thaw does not know.',
    remedy: 'Use the Thaw that wrote it, or a newer one.',
  },
  EngineUnavailable: {
    retryable: false,
    summary: 'The compute engine, one of its kernels, or the wanted GPU is missing.',
    remedy: '`thaw doctor` says what is missing; without a GPU set `gpus: 0`.',
  },
  EngineClassMismatch: {
    retryable: false,
    summary: "A trainer's engine computes other bits than the job's.",
    remedy: 'Give all trainers the same engine, processor features and thread count.',
  },
  NothingLeft: {
    retryable: false,
    summary: 'Every stage was rolled back, because each cost more of the old task than retention.maxDrop allows.',
    remedy: 'Raise `retention.maxDrop`, lower the rates, or unfreeze less.',
  },
  SweepFailed: {
    retryable: false,
    summary: 'More trials of a sweep failed than failuresMax allows.',
    remedy: 'The message has the first reason. Mend it and `--resume`, or leave out the values that fail.',
  },
  NonFinite: {
    retryable: false,
    summary: 'A gradient, loss or weight became NaN or infinite.',
    remedy: 'Lower `learningRate`, set `gradientClip`, or use `onNonFinite: skipStep`.',
  },
  ExportDiffers: {
    retryable: false,
    summary: 'An exported model answers otherwise in its own program than in Thaw, or not at all.',
    remedy: 'Export it again if a file was changed; else try a newer version of the program, and report it.',
  },
  FrozenChanged: {
    retryable: false,
    summary: 'A frozen tensor differs from the source: a defect, or broken memory.',
    remedy: 'Run again; if it comes back, test the memory and report it.',
  },
  GpuOutOfMemory: {
    retryable: false,
    summary: 'The model and its activations do not fit in GPU memory.',
    remedy: 'Lower `microBatch` and raise `data.shards`, train adapters, or free the GPU and resume the run.',
  },
  OutOfMemory: {
    retryable: true,
    summary: 'A process would go over, or went over, its memory budget.',
    remedy: 'Start fewer trainers, lower `microBatch`, or give the process more memory.',
  },
  TrainerLost: {
    retryable: true,
    summary: 'A trainer ended or fell silent.',
    remedy: 'The message quotes its last words; `thaw run --resume OUT` goes on.',
  },
  CoordinatorLost: {
    retryable: true,
    summary: 'The coordinator ended or cannot be reached.',
    remedy: 'Read its log; `thaw run --resume OUT` goes on.',
  },
  BrokerLost: {
    retryable: true,
    summary: 'nats-server ended, cannot be reached, or refused a permission.',
    remedy: 'Read `OUT/logs/nats-server.log`; `thaw run --resume OUT` goes on.',
  },
  ClusterFailed: {
    retryable: true,
    summary: 'A Kubernetes cluster cannot be reached, or could not do what was asked of it.',
    remedy: "The message has kubectl's own words: ask `kubectl` the same until it answers.",
  },
  TermSuperseded: { retryable: false, summary: 'Another coordinator took over the job.', remedy: 'Nothing.' },
  StateDiverged: {
    retryable: false,
    summary: 'Members report different state digests for one step.',
    remedy: 'The member named computes other bits: take its machine out and test it.',
  },
  ProtocolViolation: {
    retryable: false,
    summary: 'A peer sent something that the protocol does not allow.',
    remedy: 'Use one version of Thaw for all processes.',
  },
  AccessDenied: {
    retryable: false,
    summary: 'The certificate, role, token or account does not allow what was asked.',
    remedy: 'The message names who asked for what; see security.md.',
  },
  Cancelled: {
    retryable: false,
    summary: 'The job was cancelled by its user.',
    remedy: 'Nothing. `thaw run --resume OUT` goes on.',
  },
  SetupMissing: {
    retryable: false,
    summary: 'A part that set-up installs is missing.',
    remedy: 'Run `thaw doctor`; where a cluster does not know Thaw, `thaw k8s install`.',
  },
  Internal: {
    retryable: false,
    summary: 'A defect in Thaw.',
    remedy: 'Please report it, with `thaw debug bundle JOB`.',
  },
} as const;

export type ErrorCode = keyof typeof errorCatalogue;

/**
 * Codes by which a trainer says that it has lost touch, or woke with an old directive; such an error would not come
 * again.
 */
export const lostTouchCodes: readonly ErrorCode[] = ['CoordinatorLost', 'TermSuperseded', 'BlobNotFound'];

/** The code that another process sent as text. Text that is not in the list counts as a defect. */
export function errorCodeOf(text: string): ErrorCode {
  return Object.hasOwn(errorCatalogue, text) ? (text as ErrorCode) : 'Internal';
}
