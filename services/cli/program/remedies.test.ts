// The remedies of the error catalog name only commands, options and fields that exist, and resume only where that works.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { errorCatalogue } from '@thaw/common/errors/catalogue.ts';
import { correctableText } from '@thaw/job/corrections.ts';
import { valueAt } from '@thaw/job/problems.ts';
import { jobSchema } from '@thaw/job/schema/job.ts';
import type { Command } from 'commander';
import { z } from 'zod';
import { capturedWorld } from '../testing/captured-world.ts';
import { allCommands } from './all-commands.ts';

const program = allCommands(capturedWorld({ cwd: '/', cacheDirectory: '/' }));
const schema = z.toJSONSchema(jobSchema.shape.spec, { io: 'input' });

function requireCommand(command: Command, [word, ...rest]: readonly string[]): void {
  if (word === undefined) return;
  const inner = command.commands.find((one) => one.name() === word);
  assert.ok(inner || /^[A-Z]+$/.test(word) || command.options.some(({ long }) => long === word), word);
  requireCommand(inner ?? command, rest);
}

for (const [code, { remedy }] of Object.entries(errorCatalogue)) {
  it(`the remedy of ${code} can be followed`, () => {
    for (const [, command = ''] of remedy.replaceAll('`--', '`thaw run --').matchAll(/`thaw ([^`]+)`/g))
      requireCommand(program, command.split(' '));
    for (const sentence of remedy.split('. ')) {
      for (const [field, section = '', name = ''] of sentence.matchAll(/`([a-z]+)\.(\w+)[`:]/g)) {
        assert.ok(valueAt(schema, ['properties', section, 'properties', name]), field);
        assert.ok(correctableText.includes(name) || sentence.includes('--overwrite'), `${field} needs a new run`);
      }
    }
    // The same command refuses a folder that has an unfinished run.
    assert.doesNotMatch(remedy, /run again/i);
  });
}
