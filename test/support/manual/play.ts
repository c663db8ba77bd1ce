// Runs a scene, which is a sequence of the manual's commands. Each runs verbatim in a shell, as its own subtest.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { temporaryFolder } from '../fixtures/temporary-folder.ts';
import { type ThawProcess, until } from '../thaw-process.ts';
import { readPages, typedLines } from './pages.ts';
import { openTerminal, type Surroundings, type Terminal } from './terminal.ts';

export interface Step {
  /** The line of the manual, without its comment. */
  readonly command: string;
  /** A setup command for a prerequisite that the manual describes only in prose. */
  readonly first?: string;
  /** The expected output. */
  readonly says?: RegExp;
  /** Files and folders that the command must create. */
  readonly leaves?: readonly string[];
  /** For a command that keeps running after it prints `says`: its exit status after Ctrl-C at the end of the scene. */
  readonly endsAtCtrlC?: number;
  /** A follow-up command that verifies the effect, and its expected output. */
  readonly shownBy?: readonly [line: string, says: RegExp];
}

export interface Scene {
  readonly name: string;
  readonly write: (terminal: Terminal) => Promise<void>;
  /** The commands use addresses other than 127.0.0.1, so they run only in an isolated network namespace. */
  readonly needsOwnNetwork?: true;
  readonly steps: readonly Step[];
}

const lines = (await readPages()).flatMap(typedLines);
/** Maximum attempts to verify the effect of a long-running command. */
const asksMax = 60;

export async function play(context: TestContext, { write, steps }: Scene, around?: Surroundings): Promise<void> {
  const terminal = await openTerminal(await temporaryFolder(context), around);
  try {
    await write(terminal);
    const typed: (readonly [Step, ThawProcess])[] = [];
    for (const step of steps)
      await context.test(step.command, async () => void typed.push([step, await take(step, terminal)]));
    for (const [step, process] of typed.reverse()) await stop(step, process);
  } finally {
    await terminal.close();
  }
}

async function take(step: Step, terminal: Terminal): Promise<ThawProcess> {
  const { command, first, says, leaves = [], endsAtCtrlC, shownBy } = step;
  const line = lines.find((one) => one.command === command);
  assert.ok(line, 'the manual has no such command');
  if (first !== undefined) await terminal.run(first);
  const left = (): string[] => leaves.filter((name) => existsSync(path.join(terminal.folder, name)));
  assert.deepEqual(left(), []);

  const typed = await terminal.type(line.text);
  if (endsAtCtrlC === undefined) {
    const { status, stdout, said } = await typed.ended;
    assert.equal(status, 0, `${line.page}: ${said}`);
    if (says) assert.match(stdout, says);
  } else {
    await until(typed, () => says?.test(typed.stdout() + typed.stderr()));
  }
  assert.deepEqual(left(), leaves);
  if (shownBy) await ask(terminal, shownBy, endsAtCtrlC === undefined ? 1 : asksMax);
  return typed;
}

async function ask(terminal: Terminal, [line, says]: NonNullable<Step['shownBy']>, times: number): Promise<void> {
  for (let asked = 1; ; asked++) {
    const { stdout, stderr } = await (await terminal.type(line)).ended;
    if (says.test(stdout)) return;
    assert.ok(asked < times, `${line}: found ${stdout}${stderr}; expected ${says}`);
    await delay(1000);
  }
}

async function stop({ command, endsAtCtrlC }: Step, typed: ThawProcess): Promise<void> {
  if (endsAtCtrlC === undefined) return;
  typed.kill('SIGINT');
  const { status, said } = await typed.ended;
  assert.equal(status, endsAtCtrlC, `${command}: ${said}`);
  assert.deepEqual(await typed.family(), [], command);
}
