// Runs external programs for setup. Their output is shown only on failure.

import { spawn } from 'node:child_process';

/** An error that the user must fix. Only its message is shown. */
export class SetupError extends Error {}

const outputLinesShown = 10;

/** Running programs. Each leads a process group, so that its children are killed with it. */
const running = new Set();

const signals = { SIGINT: 130, SIGTERM: 143, SIGHUP: 129 };

/** @param {NodeJS.Signals} signal */
function endAtOnce(signal) {
  process.exit(signals[signal]);
}

function endAll() {
  for (const child of running) endGroup(child);
}

/**
 * Installs handlers for unhandled signals before the program starts. Otherwise a signal would kill only this process
 * and orphan the program.
 */
function handleSignals() {
  if (running.size > 0) return;
  process.on('exit', endAll);
  for (const signal of Object.keys(signals)) {
    if (process.listenerCount(signal) === 0) process.on(signal, endAtOnce);
  }
}

/** @param {import('node:child_process').ChildProcess} child */
function ended(child) {
  running.delete(child);
  if (running.size > 0) return;
  process.off('exit', endAll);
  for (const signal of Object.keys(signals)) process.off(signal, endAtOnce);
}

/** @param {import('node:child_process').ChildProcess} child */
function endGroup(child) {
  try {
    if (child.pid !== undefined) process.kill(-child.pid, 'SIGTERM');
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

/**
 * Runs a program.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {{ cwd?: string, env?: NodeJS.ProcessEnv, missing?: string, secondsMax?: number }} options `missing` is the
 *   message when there is no such program
 * @returns {Promise<string>} what it wrote to stdout
 */
export function run(command, args, { cwd, env, missing, secondsMax } = {}) {
  return new Promise((resolve, reject) => {
    const stdio = ['ignore', 'pipe', 'pipe'];
    handleSignals();
    const child = spawn(command, args, { cwd, env: env ?? process.env, stdio, detached: true });
    running.add(child);
    const timer = secondsMax === undefined ? undefined : setTimeout(endGroup, secondsMax * 1000, child);
    let stdout = '';
    let all = '';
    child.stdout.on('data', (data) => {
      stdout += data;
      all += data;
    });
    child.stderr.on('data', (data) => {
      all += data;
    });
    child.on('error', (error) => {
      clearTimeout(timer);
      ended(child);
      reject(new SetupError(missing ?? `${command} could not be started: ${error.message}`));
    });
    child.on('close', (code, signal) => {
      clearTimeout(timer);
      ended(child);
      if (code === 0) return resolve(stdout);
      const lines = all.trim().split('\n');
      const cut = lines.length > 2 * outputLinesShown;
      const shown = cut ? [...lines.slice(0, outputLinesShown), '…', ...lines.slice(-outputLinesShown)] : lines;
      reject(new SetupError(`${command} ${args[0] ?? ''} failed (${signal ?? `exit ${code}`}):\n${shown.join('\n')}`));
    });
  });
}

/** Whether a program can be started at all. @param {string} command @param {string[]} args */
export async function runs(command, args) {
  return run(command, args).then(
    () => true,
    () => false,
  );
}

/**
 * Runs one setup step and reports its duration.
 * @param {string} what @param {() => Promise<void>} work
 */
export async function timed(what, work) {
  const start = performance.now();
  process.stderr.write(`thaw setup: ${what} …\n`);
  await work();
  process.stderr.write(`thaw setup: ${what}: done in ${((performance.now() - start) / 1000).toFixed(1)} s\n`);
}

const silentMilliseconds = 3000;

/**
 * Runs a setup step that is usually fast, and announces it only if it is slow.
 * @param {string} what @param {() => Promise<void>} work
 */
export async function announceIfSlow(what, work) {
  const timer = setTimeout(() => process.stderr.write(`thaw setup: ${what} …\n`), silentMilliseconds);
  try {
    await work();
  } finally {
    clearTimeout(timer);
  }
}
