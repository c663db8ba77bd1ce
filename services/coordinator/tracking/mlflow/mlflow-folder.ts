// Writes MLflow's file store format (`mlruns`) when MLFLOW_TRACKING_URI is a path. Recent MLflow versions read it only
// with MLFLOW_ALLOW_FILE_STORE=true, or after `mlflow migrate-filestore`.

import { randomBytes, randomInt } from 'node:crypto';
import { appendFile, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { parse, stringify } from 'yaml';
import type { KeyValue, MlflowStatus, MlflowStore } from './mlflow-store.ts';

/** Numeric status codes of the file store. */
const statusNumbers: Readonly<Record<MlflowStatus, number>> = { RUNNING: 1, FINISHED: 3, FAILED: 4, KILLED: 5 };
/** MLflow's `SourceType.LOCAL`. */
const localSource = 4;

/** `now`: Unix milliseconds. */
export function mlflowFolder(root: string, now: () => number): MlflowStore {
  const folderOf = async (runId: string): Promise<string> => {
    for (const experiment of await readdir(root)) {
      const runs = await namesIn(path.join(root, experiment));
      if (runs.includes(runId)) return path.join(root, experiment, runId);
    }
    throw new Error(`${root} contains no run ${runId}`);
  };
  const makeExperiment = async (id: string, name: string): Promise<void> => {
    const times = { creation_time: now(), last_update_time: now() };
    const folder = path.join(root, id);
    await writeMeta(folder, {
      artifact_location: folder,
      experiment_id: id,
      lifecycle_stage: 'active',
      name,
      ...times,
    });
  };
  return {
    async experimentOf(name) {
      const ids = await namesIn(root);
      for (const id of ids) {
        const meta = await readMeta(path.join(root, id)).catch(() => null);
        if (meta?.name === name && meta.experiment_id !== undefined) return String(meta.experiment_id);
      }
      // MLflow requires experiment 0 to exist.
      if (!ids.includes('0')) await makeExperiment('0', 'Default');
      if (name === 'Default') return '0';
      const id = `${randomInt(1e8, 1e9)}${randomInt(1e8, 1e9)}`;
      await makeExperiment(id, name);
      return id;
    },
    async createRun({ experimentId, name, user, startTime }) {
      const id = randomBytes(16).toString('hex');
      const folder = path.join(root, experimentId, id);
      for (const subfolder of ['artifacts', 'metrics', 'params', 'tags'])
        await mkdir(path.join(folder, subfolder), { recursive: true });
      await writeMeta(folder, {
        artifact_uri: path.join(folder, 'artifacts'),
        experiment_id: experimentId,
        lifecycle_stage: 'active',
        run_id: id,
        run_uuid: id,
        run_name: name,
        user_id: user,
        start_time: startTime,
        end_time: null,
        status: statusNumbers.RUNNING,
        tags: [],
        entry_point_name: '',
        source_name: '',
        source_type: localSource,
        source_version: '',
      });
      await writeValues(path.join(folder, 'tags'), [{ key: 'mlflow.runName', value: name }]);
      return id;
    },
    async logBatch(runId, { metrics = [], params = [], tags = [] }) {
      const folder = await folderOf(runId);
      const lines = new Map<string, string>();
      for (const { key, value, timestamp, step } of metrics)
        lines.set(key, `${lines.get(key) ?? ''}${timestamp} ${value} ${step}\n`);
      for (const [key, text] of lines) await appendFile(path.join(folder, 'metrics', key), text);
      await writeValues(path.join(folder, 'params'), params);
      await writeValues(path.join(folder, 'tags'), tags);
    },
    async updateRun(runId, status, endTime) {
      const folder = await folderOf(runId);
      const meta = await readMeta(folder);
      await writeMeta(folder, { ...meta, status: statusNumbers[status], end_time: endTime });
    },
    async logArtifacts(runId, artifacts) {
      const folder = path.join(await folderOf(runId), 'artifacts');
      for (const { name, text } of artifacts) await writeFileAtomic(path.join(folder, name), text, 'logging to MLflow');
    },
  };
}

function namesIn(folder: string): Promise<readonly string[]> {
  return readdir(folder).catch((): string[] => []);
}

type Meta = Readonly<Record<string, unknown>>;

async function readMeta(folder: string): Promise<Meta> {
  return parse(await readFile(path.join(folder, 'meta.yaml'), 'utf8')) as Meta;
}

async function writeMeta(folder: string, meta: Meta): Promise<void> {
  // MLflow reads YAML 1.1 and expects the numeric ids as strings.
  const text = stringify(meta, { version: '1.1', defaultStringType: 'QUOTE_DOUBLE', defaultKeyType: 'PLAIN' });
  await writeFileAtomic(path.join(folder, 'meta.yaml'), text, 'logging to MLflow');
}

async function writeValues(folder: string, values: readonly KeyValue[]): Promise<void> {
  for (const { key, value } of values) await writeFile(path.join(folder, key), value);
}
