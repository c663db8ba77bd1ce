// The command reference omits nothing that `--help` shows.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { allCommands } from '@thaw/cli/program/all-commands.ts';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import type { Command } from 'commander';
import { commandReference } from './command-reference.ts';

test('the generated command reference lists every public command with all its options', () => {
  const entries = commandReference().split('\n- ');
  const check = (command: Command, parent: string): void => {
    const name = `${parent} ${command.name()}`;
    const flags = command.options.flatMap(({ hidden, long }) => (hidden ? [] : (long ?? [])));
    const entry = entries.find((text) => new RegExp(`^\\*\\*\`${name}(\`| [<[])`).test(text));
    assert.ok(entry !== undefined || (command.commands.length > 0 && flags.length === 0), name);
    for (const flag of flags) assert.match(entry ?? '', new RegExp(`${flag}[\` ]`), name);
    for (const inner of command.commands) check(inner, name);
  };
  const { commands } = allCommands(capturedWorld({ cwd: '/', cacheDirectory: '/' }));
  for (const command of commands.filter((one) => one.name() !== 'workspace')) check(command, 'thaw');
});
