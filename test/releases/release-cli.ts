// Runs the CLI of a release's checkout in an empty project folder with an empty cache.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';

/** Runs store their absolute paths, so this one must tell nothing about the machine. */
export const project = '/tmp/thaw-fixture';

export interface ReleaseCli {
  /** Runs a command that must succeed, and returns its stdout. */
  run(args: readonly string[], env?: NodeJS.ProcessEnv): Promise<string>;
  /** Runs a command until `isDue`, and stops it as Ctrl-C does. */
  interrupt(args: readonly string[], isDue: () => Promise<boolean>, env?: NodeJS.ProcessEnv): Promise<void>;
}

const pollMilliseconds = 50;

export async function openProject(checkout: string): Promise<ReleaseCli> {
  await rm(project, { recursive: true, force: true });
  const [cache, temporary] = [path.join(project, 'cache'), path.join(project, 'tmp')];
  for (const folder of [cache, temporary]) await mkdir(folder, { recursive: true });
  // The releases share their downloads with each other. Their setup must not change the current build's.
  for (const part of ['engine', 'nats-server', 'ffmpeg']) {
    const downloads = path.join(tmpdir(), 'thaw-release-downloads', part);
    await mkdir(downloads, { recursive: true });
    await symlink(downloads, path.join(cache, part));
  }
  const start = (args: readonly string[], added: NodeJS.ProcessEnv = {}) => {
    const own = { THAW_CACHE: cache, THAW_COMMAND: 'thaw', TMPDIR: temporary, AWS_EC2_METADATA_DISABLED: 'true' };
    const env = { ...process.env, ...own, ...added };
    const child = spawn(path.join(checkout, 'thaw'), args, { cwd: project, env, stdio: ['ignore', 'pipe', 'pipe'] });
    return { child, ended: Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]) };
  };
  return {
    async run(args, env) {
      const [stdout, stderr, [status]] = await start(args, env).ended;
      assert.equal(status, 0, `thaw ${args.join(' ')}: ${stderr}${stdout}`);
      return stdout;
    },
    async interrupt(args, isDue, env) {
      const { child, ended } = start(args, env);
      while (child.exitCode === null && child.signalCode === null && !(await isDue())) await delay(pollMilliseconds);
      const wasRunning = child.kill('SIGINT');
      const [stdout, stderr] = await ended;
      assert.ok(wasRunning, `thaw ${args.join(' ')} ended before it was interrupted: ${stderr}${stdout}`);
    },
  };
}
