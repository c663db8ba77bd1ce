// Plays a scene: its commands are typed into a shell as the manual has them, each as a test of its own.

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
  /** What the manual says in words that the reader does first. */
  readonly first?: string;
  /** What it prints. */
  readonly says?: RegExp;
  /** Files and folders that are there afterwards, and were not before. */
  readonly leaves?: readonly string[];
  /** It runs on once it has printed `says`, until Ctrl-C at the end of the scene, and ends with this status then. */
  readonly endsAtCtrlC?: number;
  /** A line that is typed afterwards, and what that prints. */
  readonly shownBy?: readonly [line: string, says: RegExp];
}

export interface Scene {
  readonly name: string;
  readonly write: (terminal: Terminal) => Promise<void>;
  /** Its commands name other addresses than 127.0.0.1, so they run in a network of their own or not at all. */
  readonly needsOwnNetwork?: true;
  readonly steps: readonly Step[];
}

const lines = (await readPages()).flatMap(typedLines);
/** How often a command that runs on is asked whether it has done its part. */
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
