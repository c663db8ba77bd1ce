// Checks every command's path arguments before it runs. They are recognized by their placeholders, so a new option is
// covered without further code. An option that also takes an s3:// address has the placeholder <file|url>.

import path from 'node:path';
import { requireLocalPath, requireWritableFile } from '@thaw/terminal/command/local-paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import type { Command } from 'commander';

/** The options that name a single file to write. */
const outputFiles = new Set(['--list', '--preview', '--output', '--page']);

/** Throws NotSupported or StorageFailed. */
export async function checkPaths({ cwd }: World, command: Command): Promise<void> {
  for (const option of command.options.filter(({ flags }) => /<(file|folder|path)>/.test(flags))) {
    const [value, name] = [command.getOptionValue(option.attributeName()) as unknown, `--${option.name()}`];
    if (typeof value !== 'string') continue;
    requireLocalPath(value, name);
    if (outputFiles.has(name)) await requireWritableFile(path.resolve(cwd, value), `writing ${name}`);
  }
  for (const [index, argument] of command.registeredArguments.entries()) {
    if (['out', 'folder'].includes(argument.name()))
      requireLocalPath(command.args[index] ?? '', argument.name().toUpperCase());
  }
}
