// The command `thaw schema`, which prints the JSON Schema of the job file for completion and validation in editors.

import { editorSchema } from '@thaw/job/schema/json-schema.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';

export function schemaCommand(world: World): Command {
  return new Command('schema')
    .description('print the JSON Schema of the job file, for editors')
    .action(() => void writeText(world.stdout, editorSchema()));
}
