// Runs the command that the arguments name, prints the error that it throws, and asks for the status that goes with it.

import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Command, CommanderError } from 'commander';
import { errorText } from '../error-text.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';
import { failed, misunderstood, stopped } from './exit-status.ts';

/** Names that Keras, Ultralytics and others have for a command. */
const namesElsewhere: ReadonlyMap<string, string> = new Map([
  ...['train', 'fit', 'finetune', 'fine-tune', 'start'].map((name) => [name, 'run'] as const),
  ...['test', 'eval', 'val', 'score'].map((name) => [name, 'evaluate'] as const),
  ...['infer', 'inference', 'classify', 'detect'].map((name) => [name, 'predict'] as const),
  ...['annotate', 'autolabel', 'auto-annotate', 'prelabel'].map((name) => [name, 'label'] as const),
  ...['encode', 'features', 'embeddings', 'vectorize'].map((name) => [name, 'embed'] as const),
  ...['search', 'similar', 'knn', 'query'].map((name) => [name, 'nearest'] as const),
  ...['new', 'create'].map((name) => [name, 'init'] as const),
]);

/** `argv`: as Node has it, with the command's name in the third place. */
export async function runCommandLine(world: World, program: Command, argv: readonly string[]): Promise<void> {
  try {
    await program.parseAsync(argv);
  } catch (thrown) {
    if (thrown instanceof CommanderError) {
      const meant = thrown.code === 'commander.unknownCommand' ? namesElsewhere.get(argv[2] ?? '') : undefined;
      if (meant) writeText(world.stderr, `\`${world.command} ${meant}\` is what other tools call so\n`);
      return world.exitWith(thrown.exitCode === 0 ? 0 : misunderstood);
    }
    writeText(world.stderr, errorText(thrown, world.command));
    world.exitWith(toThawError(thrown).code === 'Cancelled' ? stopped : failed);
  }
}
