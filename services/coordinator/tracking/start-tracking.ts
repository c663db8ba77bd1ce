// Starts experiment tracking: TensorBoard files in the output folder, and MLflow if the environment configures it.

import os from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import type { MlflowEnvironment } from '@thaw/common/environment/mlflow-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { reasonOf } from '@thaw/common/network/fetch-failure.ts';
import type { Clock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { figuresPage } from '@thaw/pages/report/page/figures-page.ts';
import { runHistory } from '@thaw/pages/run-history.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readOptional, readReport, readRunSummary } from '@thaw/results/run-files.ts';
import { jobParameters, withoutCredentials } from './job-parameters.ts';
import { mlflowFolder } from './mlflow/mlflow-folder.ts';
import { mlflowServer } from './mlflow/mlflow-server.ts';
import type { Artifact, MlflowStore } from './mlflow/mlflow-store.ts';
import { openMlflowTracker } from './mlflow/mlflow-tracker.ts';
import { openTensorboard } from './tensorboard/tensorboard-folder.ts';
import { type TrackedJob, type TrackedRun, trackRun } from './track-run.ts';

export interface TrackingOptions {
  readonly job: TrackedJob;
  readonly prepared: Pick<PreparedJob, 'job' | 'jobDigest'>;
  readonly out: string;
  readonly uid: string;
  readonly mlflow: MlflowEnvironment | null;
  readonly clock: Clock;
  readonly log: Logger;
  /** Shows a warning to the user. */
  readonly warn: (message: string) => void;
}

const flushMilliseconds = 1000;

export function startTracking(options: TrackingOptions): Pick<TrackedRun, 'close'> {
  const { job, prepared, out, uid, mlflow, clock, log, warn } = options;
  const files = resultFiles(out);
  const parameters = jobParameters(prepared.job);
  const now = clock.wall();
  const logWarning = (message: string, error?: unknown): void => {
    log.warn({ err: error }, message);
    warn(error === undefined ? message : `${message}: ${reasonOf(error)}`);
  };
  const tracked = trackRun({
    job,
    clock,
    eventsFile: files.events,
    warn: logWarning,
    trackers: {
      TensorBoard: () => openTensorboard({ folder: files.tensorboard, uid, now, parameters }),
      ...(mlflow && {
        MLflow: () =>
          openMlflowTracker({
            out,
            parameters,
            artifacts: () => runArtifacts(out),
            user: userName(),
            startedAt: now,
            record: files.mlflow,
            open: () => openStore(mlflow, clock),
            location: withoutCredentials(mlflow.trackingUri),
            runId: mlflow.runId,
            experiment: { id: mlflow.experimentId, name: mlflow.experimentName },
            job: { uid, name: prepared.job.name, digest: prepared.jobDigest },
            warn: logWarning,
          }),
      }),
    },
  });
  const timer = setInterval(() => void tracked.flush(), flushMilliseconds).unref();
  return {
    close() {
      clearInterval(timer);
      return tracked.close();
    },
  };
}

/** Opens the MLflow store. Throws SettingInvalid if the URI is neither a server nor a folder. */
export async function openStore(mlflow: MlflowEnvironment, { wall }: Clock): Promise<MlflowStore> {
  const { trackingUri } = mlflow;
  if (/^https?:/.test(trackingUri)) return mlflowServer(mlflow);
  if (trackingUri.startsWith('file:')) return mlflowFolder(path.resolve(fileURLToPath(trackingUri)), wall);
  // `databricks`, with or without a profile, refers to a Databricks workspace rather than a folder.
  const isFolder = !/^[a-z][a-z0-9+.-]*:/i.test(trackingUri) && trackingUri !== 'databricks';
  if (isFolder) return mlflowFolder(path.resolve(trackingUri), wall);
  throw new ThawError(
    'SettingInvalid',
    `MLFLOW_TRACKING_URI: found ${withoutCredentials(trackingUri)}; expected a server URL (http:, https:) or a folder. ` +
      'To use a database, start a server: mlflow server --backend-store-uri …',
  );
}

/** The name of the user who runs this; in a pod there may be none. */
function userName(): string {
  try {
    return os.userInfo().username;
  } catch {
    return 'thaw';
  }
}

/**
 * Returns the model card and the report's charts, or nothing if the run has exported no model. Others can read a
 * tracker, so these files have no samples or file names.
 */
async function runArtifacts(out: string): Promise<Artifact[]> {
  const files = resultFiles(out);
  const card = await readOptional(files.card, 'reading the model card');
  if (card === null) return [];
  const report = await readReport(out);
  const history = runHistory(report.stages, await readRunSummary(files.events));
  return [
    { name: 'model-card.md', text: card },
    { name: 'figures.html', text: figuresPage({ report, history }) },
  ];
}
