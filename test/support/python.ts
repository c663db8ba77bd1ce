// Python packages for parity tests, installed in their own cache folder and never in the user's Python. Without python3
// or pip, tests are skipped with a warning, or fail in CI.

import { type ChildProcessByStdio, execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import path from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { promisify } from 'node:util';
import { cacheDirectory } from '../../packages/setup/locations.mjs';
import { withLock } from '../../packages/setup/lock.mjs';

const execute = promisify(execFile);
const outputBytesMax = 256 * 1024 * 1024;

export interface Python {
  /** The environment in which python3 finds the packages. */
  readonly env: NodeJS.ProcessEnv;
  /** Runs a script file (or `-c` and a program as the first argument) and returns what it wrote to stdout. */
  run(script: string, args: readonly string[]): Promise<string>;
  /** Starts a long-running script, which prints its own errors. */
  start(script: string, args: readonly string[]): ChildProcessByStdio<Writable, Readable, null>;
}

/**
 * `requirements` are pip specifiers. `onTop` packages are installed without dependencies, so that large base packages
 * are shared. A returned string is the reason to skip.
 */
export async function pythonWith(
  requirements: readonly string[],
  onTop: readonly string[] = [],
): Promise<Python | string> {
  try {
    const version = await execute('python3', ['-m', 'pip', '--version']);
    const folders = [await installed(requirements, version.stdout)];
    if (onTop.length > 0) folders.push(await installed(['--no-deps', ...onTop], version.stdout));
    const packages = folders.join(path.delimiter);
    const env = { ...process.env, PYTHONPATH: packages, PYTHONDONTWRITEBYTECODE: '' };
    return {
      env,
      start: (script, args) => spawn('python3', [script, ...args], { env, stdio: ['pipe', 'pipe', 'inherit'] }),
      async run(script, args) {
        return (await execute('python3', [script, ...args], { env, maxBuffer: outputBytesMax })).stdout;
      },
    };
  } catch (thrown) {
    if (process.env.CI) throw thrown;
    const reason = `python3 with ${requirements.join(', ')} is unavailable: ${(thrown as Error).message.split('\n')[0]}`;
    console.error(`\nNOT TESTED against Python: ${reason}\n`);
    return reason;
  }
}

/** Installs the packages atomically and returns their folder. If two tests need it at once, only one installs. */
async function installed(requirements: readonly string[], pythonVersion: string): Promise<string> {
  const key = createHash('sha256')
    .update(JSON.stringify([requirements, pythonVersion]))
    .digest('hex')
    .slice(0, 16);
  const all = path.join(cacheDirectory(process.env), 'test-python');
  const folder = path.join(all, key);
  if (existsSync(folder)) return folder;
  await withLock(all, async () => {
    if (existsSync(folder)) return;
    const part = `${folder}.part`;
    await rm(part, { recursive: true, force: true });
    // Python compiles what is imported, a small part of Keras and TensorFlow.
    const quiet = ['--quiet', '--disable-pip-version-check', '--only-binary=:all:', '--no-compile'];
    await execute('python3', ['-m', 'pip', 'install', ...quiet, '--target', part, ...requirements]);
    await rename(part, folder);
  });
  return folder;
}
