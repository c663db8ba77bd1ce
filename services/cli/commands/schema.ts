// The command `thaw schema`, which prints the JSON Schema of the job file for completion and validation in editors.

import { editorSchema } from '@thaw/common/job/schema/json-schema.ts';
import { Command } from 'commander';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

export function schemaCommand(world: World): Command {
  return new Command('schema')
    .description('print the JSON Schema of the job file, for editors')
    .action(() => void writeText(world.stdout, editorSchema()));
}
