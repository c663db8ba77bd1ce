// The interface to MLflow, implemented by both the REST client and the file store.

export interface MlflowMetric {
  readonly key: string;
  readonly value: number;
  /** Unix time in milliseconds. */
  readonly timestamp: number;
  readonly step: number;
}

export interface KeyValue {
  readonly key: string;
  readonly value: string;
}

export interface MlflowBatch {
  readonly metrics?: readonly MlflowMetric[];
  readonly params?: readonly KeyValue[];
  readonly tags?: readonly KeyValue[];
}

export type MlflowStatus = 'RUNNING' | 'FINISHED' | 'FAILED' | 'KILLED';

export interface NewRun {
  readonly experimentId: string;
  readonly name: string;
  readonly user: string;
  readonly startTime: number;
}

export interface Artifact {
  /** A file name without folders. */
  readonly name: string;
  readonly text: string;
}

export interface MlflowStore {
  /** Returns the experiment's id, creating the experiment if necessary. */
  experimentOf(name: string): Promise<string>;
  /** Returns the run's id. */
  createRun(run: NewRun): Promise<string>;
  /** Throws MlflowRefusal for permanent errors. */
  logBatch(runId: string, batch: MlflowBatch): Promise<void>;
  updateRun(runId: string, status: MlflowStatus, endTime: number | null): Promise<void>;
  /** Replaces artifacts with the same names. */
  logArtifacts(runId: string, artifacts: readonly Artifact[]): Promise<void>;
}

/** A permanent rejection by MLflow. All other errors count as transient. */
export class MlflowRefusal extends Error {}
