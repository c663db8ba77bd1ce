// Fake external programs for tests: short shell scripts that record their calls.

import { readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';

export interface ShellPrograms {
  readonly folder: string;
  /** A PATH on which they are found first. */
  readonly PATH: string;
  /** Each call so far: the program's name and its arguments. */
  calls(): Promise<string[]>;
}

/** `scripts`: what each program does, by its name. */
export async function shellPrograms(
  context: TestContext,
  scripts: Readonly<Record<string, string>>,
): Promise<ShellPrograms> {
  const folder = await temporaryFolder(context);
  const log = path.join(folder, 'calls');
  await writeFile(log, '');
  for (const [name, script] of Object.entries(scripts)) {
    const text = `#!/bin/sh\nprintf '%s\\0' "${name} $*" >> '${log}'\n${script}\n`;
    await writeFile(path.join(folder, name), text, { mode: 0o755 });
  }
  return {
    folder,
    PATH: `${folder}${path.delimiter}${process.env.PATH}`,
    calls: async () => (await readFile(log, 'utf8')).split('\0').slice(0, -1),
  };
}

/** Puts fake programs on this process's PATH for the duration of the test. */
export async function programsOnPath(
  context: TestContext,
  scripts: Readonly<Record<string, string>>,
): Promise<ShellPrograms> {
  const programs = await shellPrograms(context, scripts);
  const { PATH: before } = process.env;
  process.env.PATH = programs.PATH;
  context.after(() => {
    process.env.PATH = before;
  });
  return programs;
}
