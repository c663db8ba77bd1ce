// The closed list of error codes. Users and dashboards depend on the codes, so they are never renamed. `retryable`
// indicates whether a retry can help. The table in docs/runbook.md is generated from this file.

export const errorCatalogue = {
  JobInvalid: {
    retryable: false,
    summary: 'The job file fails schema validation or a cross-field check.',
    remedy: 'Fix the lines listed in the message, then check with `thaw validate JOB`.',
  },
  NotSupported: {
    retryable: false,
    summary: 'The job uses a feature that Thaw does not support.',
    remedy: 'Remove it from the job, or use the alternative that the message suggests.',
  },
  SourceNotFound: {
    retryable: false,
    summary: 'A model or data source does not exist or cannot be read.',
    remedy: "Check the path or URL. Relative paths are resolved from the job file's folder.",
  },
  BucketUnavailable: {
    retryable: true,
    summary: 'A bucket or web server kept failing for longer than `bucket.retrySeconds`.',
    remedy: 'Check the server and the network, then resume with `thaw run --resume OUT`.',
  },
  SampleUnavailable: {
    retryable: false,
    summary: "A sample's object is archived, deleted, replaced or denied. Training skips it as a bad sample.",
    remedy: 'Restore the object or its permissions. To train on a replaced object, restart with `--overwrite`.',
  },
  NotUploaded: {
    retryable: true,
    summary: "Some of the job's files have not been uploaded to the cluster's workspace yet.",
    remedy: 'Run `thaw upload JOB`. The job starts automatically when the upload is complete.',
  },
  ModelInvalid: {
    retryable: false,
    summary: 'A model file is truncated or malformed, or contains an unsupported layer.',
    remedy: 'Download or export the model again.',
  },
  HeadMismatch: {
    retryable: false,
    summary: "The head does not match the shape of the backbone's output at `cut`.",
    remedy: 'Put `globalAveragePooling` or `flatten` first in the head, or choose another `cut`.',
  },
  DataInvalid: {
    retryable: false,
    summary: 'The dataset is empty or has only one class, a split is empty, or a data file or folder is malformed.',
    remedy: 'Fix the data. The message gives the file, the line and the expected content.',
  },
  TooManyBadSamples: {
    retryable: false,
    summary: 'More samples were unreadable than data.maxBadSamples allows, or most samples of a class were.',
    remedy:
      'Raise `data.maxBadSamples` and run `thaw run --resume OUT`, or repair the files listed and restart with `--overwrite`.',
  },
  OutputConflict: {
    retryable: false,
    summary: 'The destination contains another job, or an input of the command.',
    remedy:
      'Choose another `--out`, replace the trained model with `--overwrite` (other files are never touched), ' +
      'or finish the run with `thaw run --resume OUT`. If the message names an input, choose another destination.',
  },
  NotRunning: {
    retryable: false,
    summary: 'No run is in progress in the output folder, or under that name on the cluster.',
    remedy: "The message reports the run's state. If the run used `--out`, pass that folder instead of the job file.",
  },
  StorageFailed: {
    retryable: true,
    summary: 'A write failed: permission denied, disk full, or a partially written file.',
    remedy: 'Free disk space, fix the permissions of the path, or point the setting in the message to another folder.',
  },
  BlobCorrupt: {
    retryable: true,
    summary: 'A stored file (blob) does not match its digest.',
    remedy:
      '`thaw run --resume OUT` downloads the file again. A corrupt checkpoint falls back to the previous one; ' +
      'if there is none, `--overwrite` restarts after the cached stages.',
  },
  BlobNotFound: {
    retryable: true,
    summary: 'A stored file (blob) is missing.',
    remedy: 'Run `thaw run --resume OUT`.',
  },
  VersionUnknown: {
    retryable: false,
    summary: 'A file or network message has a format version that this version of Thaw does not support.',
    remedy:
      'For a file, use the version of Thaw that wrote it, or a newer one. Trainers need the release of their ' +
      'coordinator; see upgrading.md.',
  },
  EngineUnavailable: {
    retryable: false,
    summary:
      'The compute engine, one of its kernels, or the requested GPU is missing, or the GPU of an inference command hangs.',
    remedy: 'Run `thaw doctor` to see what is missing. To train on the CPU, restart with `--gpus 0 --overwrite`.',
  },
  EngineClassMismatch: {
    retryable: false,
    summary: "A trainer's engine would not produce results bitwise identical to the job's.",
    remedy:
      'Give all trainers the same CPU or GPU type and thread count. To resume a run on other hardware, add ' +
      '`--allow-engine-change`, or on Kubernetes the annotation `thaw.dev/allow-engine-change`.',
  },
  NothingLeft: {
    retryable: false,
    summary:
      'There are no trained weights to export: every stage exceeded `retention.maxDrop` and was rolled back, ' +
      'or `--finish` was used before any epoch was stored.',
    remedy:
      'After rollbacks, raise `retention.maxDrop`, lower the learning rates, or unfreeze fewer layers, and restart with `--overwrite`. ' +
      'Otherwise, resume without `--finish`.',
  },
  WorseThanBefore: {
    retryable: false,
    summary:
      "A language model's validation loss is higher after training than before it, so the model is not exported.",
    remedy:
      'Lower the learning rate or add data, and restart with `--overwrite`. To export the model anyway, resume with `--finish`.',
  },
  SweepFailed: {
    retryable: false,
    summary: 'More trials of a sweep failed than failuresMax allows.',
    remedy:
      'The message reports the first failure. Fix its cause and run `thaw run --resume OUT`, or remove the failing values and restart with `--overwrite`.',
  },
  NonFinite: {
    retryable: false,
    summary: 'A gradient, loss or weight became NaN or infinite.',
    remedy:
      'Lower the `learningRate` that the message names, and run `thaw run --resume OUT`. For a rare bad step, set `train.gradientClip.norm` or `train.onNonFinite: skipStep` instead.',
  },
  ExportDiffers: {
    retryable: false,
    summary: "An exported model fails in its target runtime, or its predictions there differ from Thaw's.",
    remedy: 'Export again if a file was modified. Otherwise, try a newer version of the runtime and report a bug.',
  },
  FrozenChanged: {
    retryable: false,
    summary: 'A frozen tensor differs from the pretrained model, because of a bug or faulty memory.',
    remedy: "Run `thaw run --resume OUT`. If the error recurs, test the machine's memory and report a bug.",
  },
  GpuOutOfMemory: {
    retryable: false,
    summary: 'The model and its activations do not fit in GPU memory.',
    remedy:
      'Free the GPU and run `thaw run --resume OUT`. Otherwise, lower `train.microBatch` or `data.shards`, or train LoRA adapters, and restart with `--overwrite`.',
  },
  OutOfMemory: {
    retryable: true,
    summary: 'A process exceeded, or would exceed, its memory limit.',
    remedy:
      'Resume with fewer trainers or more memory. Otherwise, lower `train.microBatch` and restart with `--overwrite`.',
  },
  TrainerLost: {
    retryable: true,
    summary: 'A trainer exited or stopped responding.',
    remedy: 'Check its last log lines in the message, then resume with `thaw run --resume OUT`.',
  },
  TrainerHung: {
    retryable: true,
    summary: "A trainer's computation or GPU stopped responding.",
    remedy:
      "Look for `Xid` errors in the machine's `dmesg`, and reset or replace the GPU. Then run `thaw run --resume OUT`.",
  },
  CoordinatorLost: {
    retryable: true,
    summary: 'The coordinator exited or is unreachable.',
    remedy: 'Read its log, then resume with `thaw run --resume OUT`.',
  },
  BrokerLost: {
    retryable: true,
    summary: 'nats-server exited, is unreachable, or denied permission.',
    remedy: 'Read `OUT/logs/nats-server.log`, then resume with `thaw run --resume OUT`.',
  },
  ClusterFailed: {
    retryable: true,
    summary: 'The Kubernetes cluster is unreachable, or a request to it failed.',
    remedy: "The message includes kubectl's error. Debug the same request with `kubectl`.",
  },
  TermSuperseded: {
    retryable: false,
    summary: 'Another coordinator took over the job.',
    remedy: 'No action is needed.',
  },
  StateDiverged: {
    retryable: false,
    summary: 'Trainers report different state digests for the same step.',
    remedy:
      'The trainer named in the message computes different results. Remove its machine, test the hardware, and run `thaw run --resume OUT`.',
  },
  ProtocolViolation: {
    retryable: false,
    summary: 'A peer sent something that the protocol does not allow.',
    remedy: 'Use one version of Thaw for all processes; see upgrading.md.',
  },
  AccessDenied: {
    retryable: false,
    summary: 'The certificate, role, token or account does not permit the request.',
    remedy: 'The message identifies the caller and the request; see security.md.',
  },
  Cancelled: {
    retryable: false,
    summary: 'The user canceled the job.',
    remedy: 'No action is needed. To resume, run `thaw run --resume OUT`.',
  },
  SetupMissing: {
    retryable: false,
    summary: 'A required component is not installed.',
    remedy: 'Run `thaw doctor`. If Thaw is not installed on the cluster, run `thaw k8s install`.',
  },
  SettingInvalid: {
    retryable: false,
    summary: 'An environment variable or other setting (proxy, log level) is missing or invalid, or a port is in use.',
    remedy: 'Correct the setting named in the message, or choose a free port; see environment.md.',
  },
  Internal: {
    retryable: false,
    summary: 'A bug in Thaw.',
    remedy: 'Please report it, and attach the output of `thaw debug bundle JOB`.',
  },
} as const;

export type ErrorCode = keyof typeof errorCatalogue;

/** Parses an error code sent by another process. An unknown code becomes Internal. */
export function errorCodeOf(text: string): ErrorCode {
  return Object.hasOwn(errorCatalogue, text) ? (text as ErrorCode) : 'Internal';
}
