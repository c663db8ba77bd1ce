// OUT/tensorboard as Keras' TensorBoard callback writes one: runs `train` and `validation` with curves such as `epoch_loss`, and
// here `test` and `retention` too; the job's parameters are above them. Each process writes files of its own, because
// TensorBoard reads on in the newest, and adds only what the earlier ones do not have.

import { type FileHandle, mkdir, open, readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import type { JobEvent } from '@thaw/common/results/job-event.ts';
import type { Parameters } from '../job-parameters.ts';
import { type MeasuredSet, measuredSets } from '../run-points.ts';
import type { RunNews, Tracker } from '../tracker.ts';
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
  /** The job's own, by which what an earlier job has left in the folder is known, and removed. */
  readonly uid: string;
  /** Milliseconds since 1970. */
  readonly now: number;
  readonly parameters: Parameters;
}

/** The run that has no curves: TensorBoard looks for parameters above the runs that they belong to. */
const above = '.';

interface CurveFile {
  add(values: TimedValues): void;
  /** Writes what was added. */
  flush(): Promise<void>;
  close(): Promise<void>;
}

export async function openTensorboard({ folder, now, uid, parameters }: TensorboardOptions): Promise<Tracker> {
  const names: readonly (MeasuredSet | typeof above)[] = [above, ...measuredSets];
  const found = await Promise.all(names.map((name) => earlierFiles(path.join(folder, name), uid)));
  const seconds = Math.max(Math.floor(now / 1000), ...found.map(({ newest }) => newest + 1));
  const files = new Map(
    names.map((name, i) => {
      const file = path.join(folder, name, `events.out.tfevents.${seconds}.thaw.${uid}`);
      return [name, curveFile(file, name === above ? new Map() : (found[i]?.steps ?? new Map()))] as const;
    }),
  );
  const fileOf = (name: MeasuredSet | typeof above): CurveFile => files.get(name) as CurveFile;
  fileOf(above).add({
    ...{ at: now, step: 0 },
    values: [parametersValue(parameters, now), textValue('job', tableOf(parameters))],
  });
  await fileOf(above).flush();
  // Of how a run ended, TensorBoard shows the first that it finds: a run that goes on has not ended.
  for (const old of found[0]?.files ?? []) await rm(old, { force: true });
  // It is written last, because the events begin with those of earlier processes, which may have failed.
  let ending: TimedValues | null = null;

  return {
    async add({ events, losses }: RunNews) {
      for (const { event, at, points } of events) {
        for (const { set, epoch, figures } of points) {
          const values = Object.entries(figures).map(([name, value]) => ({ tag: `epoch_${name}`, simpleValue: value }));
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
      if (ending) fileOf(above).add(ending);
      await fileOf(above).flush();
      for (const file of files.values()) await file.close();
    },
  };
}

/** The parameters for people, as Markdown. */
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

/** What earlier processes of the job have written of a run. Files of earlier jobs are removed. */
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

/** A file that is made with its first value. `before`: the last step of each curve that is in an earlier one. */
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
