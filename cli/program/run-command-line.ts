// Runs the command given by the arguments, prints any error that it throws, and sets the matching exit status.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { type Command, CommanderError } from 'commander';
import { errorText } from '../error-text.ts';
import { failed, stopped, usageError } from './exit-status.ts';

/** Maps command names of Keras, Ultralytics and other tools to Thaw's. */
const equivalentCommands: ReadonlyMap<string, string> = new Map([
  ...['train', 'fit', 'finetune', 'fine-tune', 'start'].map((name) => [name, 'run'] as const),
  ...['test', 'eval', 'val', 'score'].map((name) => [name, 'evaluate'] as const),
  ...['infer', 'inference', 'classify', 'detect'].map((name) => [name, 'predict'] as const),
  ...['annotate', 'autolabel', 'auto-annotate', 'prelabel'].map((name) => [name, 'label'] as const),
  ...['encode', 'features', 'embeddings', 'vectorize'].map((name) => [name, 'embed'] as const),
  ...['search', 'similar', 'knn', 'query'].map((name) => [name, 'nearest'] as const),
  ...['new', 'create'].map((name) => [name, 'init'] as const),
]);

/** `argv` has the layout of `process.argv`, with the command name at index 2. */
export async function runCommandLine(world: World, program: Command, argv: readonly string[]): Promise<void> {
  try {
    await program.parseAsync(argv);
  } catch (thrown) {
    if (thrown instanceof CommanderError) {
      const meant = thrown.code === 'commander.unknownCommand' ? equivalentCommands.get(argv[2] ?? '') : undefined;
      if (meant) writeText(world.stderr, `the equivalent command is \`${world.command} ${meant}\`\n`);
      return world.exitWith(thrown.exitCode === 0 ? 0 : usageError);
    }
    writeText(world.stderr, errorText(thrown, world.command));
    world.exitWith(toThawError(thrown).code === 'Cancelled' ? stopped : failed);
  }
}
