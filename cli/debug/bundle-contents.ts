// Collects a debug bundle: a run's diagnostics as text with secrets redacted, plus a list of unavailable items and the
// reasons. Works for a run in any state; missing items are never fatal. Symlinks in the output folder are not followed,
// and only the tail of a long file is read.

import { constants } from 'node:fs';
import { open, readdir, realpath } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '@thaw/common/errors/thaw-error.ts';
import { versions } from '@thaw/common/system/version.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { checkAll } from '../commands/doctor.ts';
import { connectToRun, type FoundRun, readLiveness } from '../job-control/running-job.ts';
import { readStoppedRun } from '../job-control/stopped-run.ts';
import { type Redact, secretValues, withoutSecrets } from './without-secrets.ts';

/** Number of bytes included from the end of each log. */
export const logBytesMax = 4 * 2 ** 20;
export const eventsBytesMax = 16 * 2 ** 20;
const otherBytesMax = 2 ** 20;
/** Maximum number of logs. A restarted process has a separate log only if its name changed. */
export const logFilesMax = 100;
const metricsMilliseconds = 2000;

export interface BundleContents {
  /** The files' texts, by their names in the bundle. */
  readonly files: ReadonlyMap<string, string>;
  readonly missing: readonly Missing[];
}

interface Missing {
  readonly file: string;
  readonly why: string;
}

interface BundleContext {
  readonly world: World;
  readonly run: FoundRun;
  /** The output folder's real path, with symlinks resolved. */
  readonly root: string;
  readonly redact: Redact;
  readonly files: Map<string, string>;
  readonly missing: Missing[];
}

export async function bundleContents(world: World, run: FoundRun): Promise<BundleContents> {
  const root = await realpath(run.out);
  const files = new Map<string, string>();
  const missing: Missing[] = [];
  const unredacted: BundleContext = { world, run, root, redact: (text) => text, files, missing };
  const { token, ...paths } = resultFiles(run.out);
  const jobToken = await tailOf(unredacted, token, otherBytesMax).catch(() => '');
  const context = { ...unredacted, redact: withoutSecrets([jobToken.trim(), ...secretValues(world.env)]) };
  await Promise.all([
    add(context, 'versions.json', async () => json(versions())),
    add(context, 'doctor.json', async () => json(await checkAll(world))),
    add(context, 'status.json', () => statusText(context)),
    add(context, 'job.yaml', async () => {
      const { jobText } = JSON.parse(await tailOf(context, paths.givenJob, otherBytesMax)) as { jobText: string };
      return jobText;
    }),
    add(context, 'job-resolved.json', () => tailOf(context, paths.givenJob, otherBytesMax)),
    add(context, 'report.json', () => tailOf(context, paths.report, eventsBytesMax)),
    add(context, 'events.jsonl', () => tailOf(context, paths.events, eventsBytesMax)),
    add(context, 'generations.jsonl', async () => membership(await tailOf(context, paths.events, eventsBytesMax))),
  ]);
  await addLogs(context, paths.logs);
  await addMetrics(context);
  files.set('missing.json', json(missing));
  return { files, missing };
}

async function add(
  { files, missing, redact }: BundleContext,
  name: string,
  read: () => Promise<string>,
): Promise<void> {
  try {
    files.set(name, redact(await read()));
  } catch (thrown) {
    missing.push({ file: name, why: redact(messageOf(thrown)) });
  }
}

/**
 * Reads the tail of a file in the output folder, starting at a line boundary. Throws for symlinks and non-regular
 * files.
 */
async function tailOf({ root, run }: BundleContext, file: string, bytesMax: number): Promise<string> {
  const inside = path.join(root, path.relative(run.out, file));
  if ((await realpath(inside)) !== inside)
    throw new Error(`${inside} is a symlink or is inside one; symlinks are not followed`);
  const handle = await open(inside, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
  try {
    const found = await handle.stat();
    if (!found.isFile()) throw new Error(`${inside} is not a file`);
    const from = Math.max(0, found.size - bytesMax);
    const buffer = Buffer.alloc(found.size - from);
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, from);
    const text = buffer.toString('utf8', 0, bytesRead);
    return from === 0 ? text : text.slice(text.indexOf('\n') + 1);
  } finally {
    await handle.close();
  }
}

async function statusText({ run }: BundleContext): Promise<string> {
  const connection = await connectToRun(run);
  connection?.jobs.close();
  if (connection) return json({ running: true, mark: run.mark, ...connection.status });
  const { mark, isUnderWay } = await readLiveness(run);
  if (isUnderWay) return json({ running: true, mark, state: 'StartingOrEnding' });
  return json({ running: false, mark, ...(await readStoppedRun(run.out, mark)) });
}

const membershipKinds = /"kind":"(generationStarted|trainer\w+|trainersScaled|training\w+|job\w+)"/;

/** Selects the events about trainers joining, leaving and training. */
function membership(events: string): string {
  const lines = events.split('\n').filter((line) => membershipKinds.test(line));
  return lines.map((line) => `${line}\n`).join('');
}

async function addLogs(context: BundleContext, folder: string): Promise<void> {
  const names = await readdir(folder).catch((error: Error) => {
    context.missing.push({ file: 'logs', why: error.message });
    return [];
  });
  const skipped = names.sort().slice(logFilesMax);
  if (skipped.length > 0)
    context.missing.push({ file: 'logs', why: `skipped ${skipped.length} beyond the limit of ${logFilesMax} files` });
  for (const name of names.slice(0, logFilesMax)) {
    await add(context, `logs/${name}`, () => tailOf(context, path.join(folder, name), logBytesMax));
  }
}

/** Adds the metrics of running processes, using the addresses in their logs. */
async function addMetrics(context: BundleContext): Promise<void> {
  const logs = [...context.files].filter(([name]) => name.startsWith('logs/') && name.endsWith('.jsonl'));
  await Promise.all(
    logs.map(([name, text]) => {
      const process = path.basename(name, '.jsonl');
      const address = [...text.matchAll(/"metricsAddress":"([^"]+)"/g)].at(-1)?.[1];
      return add(context, `metrics/${process}.txt`, async () => {
        if (address === undefined) throw new Error('the log contains no metrics address');
        return metricsAt(address);
      });
    }),
  );
}

/** Scrapes the metrics at an address, which another program may be using by now. */
async function metricsAt(address: string): Promise<string> {
  const signal = AbortSignal.timeout(metricsMilliseconds);
  const response = await fetch(`http://${address}/metrics`, { signal }).catch((error: unknown) => {
    throw new Error(`no metrics server at ${address}: ${error instanceof Error ? error.message : error}`);
  });
  const text = await response.text();
  if (!/^# HELP thaw_/m.test(text)) throw new Error(`${address} does not serve Thaw metrics`);
  return text;
}

function json(value: unknown): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}
