// A job's MLflow run. It is created when the first metrics are sent and recorded in the output folder, so that a
// resumed job continues the same run.

import { readFile } from 'node:fs/promises';
import { reasonOf } from '@thaw/common/network/fetch-failure.ts';
import { writeJsonAtomic } from '@thaw/common/system/write-file.ts';
import type { Parameters } from '../job-parameters.ts';
import { type Artifact, type KeyValue, type MlflowBatch, MlflowRefusal, type MlflowStore } from './mlflow-store.ts';
import type { MlflowUpdate } from './mlflow-updates.ts';

export interface MlflowRunOptions {
  /** Opens the tracking store without sending a request. */
  readonly open: () => Promise<MlflowStore>;
  /** The tracking URI without credentials. */
  readonly location: string;
  /** Id of an existing run, or undefined to create one. */
  readonly runId: string | undefined;
  /** The experiment of a new run, by name or id. */
  readonly experiment: { readonly id?: string | undefined; readonly name?: string | undefined };
  readonly job: { readonly uid: string; readonly name: string; readonly digest: string };
  readonly user: string;
  /** When the job started, in Unix milliseconds. */
  readonly startedAt: number;
  readonly out: string;
  /** The file that records the MLflow run id. */
  readonly record: string;
  readonly parameters: Parameters;
  /** Reads the files of a run that has succeeded. */
  readonly artifacts: () => Promise<readonly Artifact[]>;
}

export interface MlflowRun {
  /** Sequence number of the last event whose metrics were sent. */
  readonly sequence: number;
  /** Throws MlflowRefusal if MLflow rejects part of the update. The rest is still sent. */
  send(update: MlflowUpdate): Promise<void>;
}

/** The run is complete in MLflow except for its files. */
export class ArtifactsRefusal extends MlflowRefusal {}

const recordVersion = 1;

interface RunRecord {
  readonly version: typeof recordVersion;
  readonly uid: string;
  readonly place: string;
  readonly runId: string;
  /** Whether the job's parameters have been logged. */
  readonly isDescribed: boolean;
  readonly sequence: number;
}

/** Id of MLflow's default experiment. */
const defaultExperiment = '0';
const valuesInRequest = 100;
/** Maximum value length in characters. Newer servers accept more. */
const valueCharactersMax = 500;

export async function openMlflowRun(options: MlflowRunOptions): Promise<MlflowRun> {
  const { record, job, location } = options;
  let known = await readRecord(options);
  const store = await options.open();
  const saveRecord = async (changes: Partial<RunRecord>): Promise<RunRecord> => {
    const begun = {
      version: recordVersion,
      uid: job.uid,
      place: location,
      runId: '',
      isDescribed: false,
      sequence: 0,
    } as const;
    known = { ...begun, ...known, ...changes };
    await writeJsonAtomic(record, known, 'recording the MLflow run id');
    return known;
  };
  return {
    get sequence() {
      return known?.sequence ?? 0;
    },
    async send({ metrics, tags, status, sequence }) {
      const { runId, isDescribed } = known ?? (await saveRecord({ runId: await startRun(store, options) }));
      let refusal = isDescribed ? null : await logParameters(store, runId, options);
      if (!isDescribed) await saveRecord({ isDescribed: true });
      // Update the status even if the last metrics are rejected, or the run would appear to be running forever.
      if (metrics.length + tags.length > 0)
        refusal = (await refusalOf(store.logBatch(runId, { metrics, tags: tags.map(shortened) }))) ?? refusal;
      if (status) await store.updateRun(runId, status.name, status.endTime);
      if (status?.name === 'FINISHED') refusal = (await logArtifacts(store, runId, options)) ?? refusal;
      if (sequence > 0) await saveRecord({ sequence });
      if (refusal) throw refusal;
    },
  };
}

async function readRecord({ record, job, location }: MlflowRunOptions): Promise<RunRecord | null> {
  const text = await readFile(record, 'utf8').catch(() => null);
  const found = text === null ? null : (JSON.parse(text) as RunRecord);
  const isOurs = found?.version === recordVersion && found.uid === job.uid && found.place === location;
  return isOurs ? found : null;
}

async function startRun(store: MlflowStore, options: MlflowRunOptions): Promise<string> {
  const { runId, experiment, job, user, startedAt: startTime } = options;
  if (runId !== undefined) return runId;
  const experimentId =
    experiment.name === undefined ? (experiment.id ?? defaultExperiment) : await store.experimentOf(experiment.name);
  return store.createRun({ experimentId, name: job.name, user, startTime });
}

/** Logs the job's parameters and returns any rejection. A run's parameters are immutable. */
async function logParameters(
  store: MlflowStore,
  runId: string,
  options: MlflowRunOptions,
): Promise<MlflowRefusal | null> {
  const { job, user, out, parameters } = options;
  const source = { 'mlflow.source.name': 'thaw', 'mlflow.source.type': 'LOCAL', 'mlflow.user': user };
  const params = valuesOf(parameters);
  const batches: MlflowBatch[] = [
    { tags: valuesOf({ ...source, 'thaw.uid': job.uid, 'thaw.job': job.digest, 'thaw.out': out }) },
  ];
  for (let i = 0; i < params.length; i += valuesInRequest)
    batches.push({ params: params.slice(i, i + valuesInRequest) });
  let refusal: MlflowRefusal | null = null;
  for (const batch of batches) {
    refusal = (await refusalOf(store.logBatch(runId, batch))) ?? refusal;
  }
  return refusal;
}

/** Returns any failure as a rejection: the run is over, and its metrics and status must not count as unsent. */
async function logArtifacts(
  store: MlflowStore,
  runId: string,
  options: MlflowRunOptions,
): Promise<MlflowRefusal | null> {
  try {
    const artifacts = await options.artifacts();
    if (artifacts.length > 0) await store.logArtifacts(runId, artifacts);
    return null;
  } catch (thrown) {
    return new ArtifactsRefusal(`could not upload the model card and the figures: ${reasonOf(thrown)}`);
  }
}

/** Returns MLflow's permanent rejection, or null on success. Throws transient errors. */
function refusalOf(sending: Promise<void>): Promise<MlflowRefusal | null> {
  return sending.then(
    () => null,
    (thrown: unknown) => {
      if (thrown instanceof MlflowRefusal) return thrown;
      throw thrown;
    },
  );
}

/** Sanitizes values for MLflow, whose keys allow only letters, digits and a few punctuation characters. */
function valuesOf(values: Parameters): readonly KeyValue[] {
  return Object.entries(values).map(([key, value]) =>
    shortened({ key: key.replace(/[^\w./ :-]/g, '_'), value: String(value) }),
  );
}

function shortened({ key, value }: KeyValue): KeyValue {
  return { key, value: value.length > valueCharactersMax ? `${value.slice(0, valueCharactersMax - 1)}…` : value };
}
