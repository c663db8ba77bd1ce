// Writes OUT/tensorboard in the layout of Keras' TensorBoard callback: the runs `train` and `validation`, plus `test`
// and `retention`, with scalars such as `epoch_loss`. Hyperparameters are in the parent folder. TensorBoard follows
// only the newest file, so each process writes its own files and skips the points that earlier files have.

import { type FileHandle, mkdir, open, readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import type { JobEvent } from '@thaw/results/job-event.ts';
import type { Parameters } from '../job-parameters.ts';
import { type TrackedSplit, trackedSplits } from '../run-points.ts';
import type { RunUpdate, Tracker } from '../tracker.ts';
import {
  endingValue,
  firstRecord,
  parametersValue,
  type TimedValues,
  textValue,
  valuesIn,
  valuesRecord,
} from './event-messages.ts';

export interface TensorboardOptions {
  readonly folder: string;
  /** The job's uid. Event files of other jobs in the folder are removed. */
  readonly uid: string;
  /** Unix time in milliseconds. */
  readonly now: number;
  readonly parameters: Parameters;
}

/** The root run, which has no scalars. TensorBoard expects hyperparameters in the parent of their runs. */
const rootRun = '.';

interface CurveFile {
  add(values: TimedValues): void;
  /** Writes what was added. */
  flush(): Promise<void>;
  close(): Promise<void>;
}

export async function openTensorboard({ folder, now, uid, parameters }: TensorboardOptions): Promise<Tracker> {
  const names: readonly (TrackedSplit | typeof rootRun)[] = [rootRun, ...trackedSplits];
  const found = await Promise.all(names.map((name) => earlierFiles(path.join(folder, name), uid)));
  const seconds = Math.max(Math.floor(now / 1000), ...found.map(({ newest }) => newest + 1));
  const files = new Map(
    names.map((name, i) => {
      const file = path.join(folder, name, `events.out.tfevents.${seconds}.thaw.${uid}`);
      return [name, curveFile(file, name === rootRun ? new Map() : (found[i]?.steps ?? new Map()))] as const;
    }),
  );
  const fileOf = (name: TrackedSplit | typeof rootRun): CurveFile => files.get(name) as CurveFile;
  fileOf(rootRun).add({
    at: now,
    step: 0,
    values: [parametersValue(parameters, now), textValue('job', tableOf(parameters))],
  });
  await fileOf(rootRun).flush();
  // TensorBoard shows the first end status that it finds, so a resumed run must remove the old one.
  for (const old of found[0]?.files ?? []) await rm(old, { force: true });
  // The end status is written last, because the replayed events can include the failure of an earlier process.
  let ending: TimedValues | null = null;

  return {
    async add({ events, losses }: RunUpdate) {
      for (const { event, at, points } of events) {
        for (const { set, epoch, metrics } of points) {
          const values = Object.entries(metrics).map(([name, value]) => ({ tag: `epoch_${name}`, simpleValue: value }));
          fileOf(set).add({ at, step: epoch, values });
        }
        const hasSucceeded = endings[event.kind];
        if (hasSucceeded !== undefined) ending = { at, step: 0, values: [endingValue(hasSucceeded, at)] };
        if (event.kind === 'jobResumed') ending = null;
      }
      for (const { at, step, loss } of losses)
        fileOf('train').add({ at, step, values: [{ tag: 'batch_loss', simpleValue: loss }] });
      for (const file of files.values()) await file.flush();
    },
    async close() {
      if (ending) fileOf(rootRun).add(ending);
      await fileOf(rootRun).flush();
      for (const file of files.values()) await file.close();
    },
  };
}

/** Formats the parameters as a Markdown table. */
function tableOf(parameters: Parameters): string {
  const rows = Object.entries(parameters).map(
    ([name, value]) => `| ${name} | ${String(value).replaceAll('|', '\\|')} |`,
  );
  return ['| | |', '| --- | --- |', ...rows].join('\n');
}

/** Events that end a run, with whether it has succeeded. */
const endings: Readonly<Partial<Record<JobEvent['kind'], boolean>>> = { jobSucceeded: true, jobFailed: false };

interface EarlierFiles {
  readonly files: readonly string[];
  /** The last step of each curve. */
  readonly steps: ReadonlyMap<string, number>;
  /** The number in the newest file's name: seconds since 1970. */
  readonly newest: number;
}

/** Reads the event files of the job's earlier processes, and removes those of other jobs. */
async function earlierFiles(folder: string, uid: string): Promise<EarlierFiles> {
  const entries = await readdir(folder).catch(() => []);
  const steps = new Map<string, number>();
  const files: string[] = [];
  let newest = 0;
  for (const entry of entries.sort()) {
    const [, seconds, owner] = /^events\.out\.tfevents\.(\d+)\.thaw\.(.+)$/.exec(entry) ?? [];
    if (owner === undefined) continue;
    const file = path.join(folder, entry);
    if (owner !== uid) {
      await rm(file, { force: true });
      continue;
    }
    files.push(file);
    newest = Math.max(newest, Number(seconds));
    for (const { tag, step } of valuesIn(await readFile(file))) steps.set(tag, step);
  }
  return { files, steps, newest };
}

/** An event file that is created on its first value. `before` has each tag's last step in earlier files. */
function curveFile(file: string, before: ReadonlyMap<string, number>): CurveFile {
  const steps = new Map(before);
  let waiting: Buffer[] = [];
  let handle: FileHandle | null = null;
  return {
    add({ at, step, values }) {
      const fresh = values.filter(({ tag }) => step > (steps.get(tag) ?? -1));
      if (fresh.length === 0) return;
      for (const { tag } of fresh) steps.set(tag, step);
      if (handle === null && waiting.length === 0) waiting.push(firstRecord(at));
      waiting.push(valuesRecord({ at, step, values: fresh }));
    },
    async flush() {
      if (waiting.length === 0) return;
      if (handle === null) {
        await mkdir(path.dirname(file), { recursive: true });
        handle = await open(file, 'wx');
      }
      const bytes = Buffer.concat(waiting);
      waiting = [];
      await handle.writeFile(bytes);
    },
    async close() {
      await handle?.close();
    },
  };
}
