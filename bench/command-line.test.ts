// The command line of the benchmarks, and its agreement with the docs.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repositoryRoot } from '../packages/setup/locations.mjs';
import { textFiles } from '../test/tidy/text-files.ts';
import { benchmarks } from './catalog.ts';
import { parseCommand } from './command-line.ts';

test('benchmark options are parsed into numbers and lists', () => {
  const command = parseCommand(['time-to-result', '--sizes', '96,224', '--epochs=2', '--networks', 'vgg16']);
  assert.deepEqual('options' in command && command.options, { sizes: [96, 224], epochs: 2, networks: ['vgg16'] });
});

test('an unknown benchmark or invalid option is rejected with an error that names it', () => {
  const mistakes = {
    alreduce: /mean allreduce/,
    'time-to-result --psases 2': /--psases/,
    'time-to-result --megabits 2': /--megabits/,
    'time-to-result --epochs': /--epochs needs/,
    'time-to-result --sizes 96,x': /--sizes: /,
    'time-to-result vgg16': /"vgg16"/,
  };
  for (const [line, expected] of Object.entries(mistakes)) assert.throws(() => parseCommand(line.split(' ')), expected);
});

test('the help text of every benchmark fits in 80 columns', () => {
  for (const args of [[], ...Array.from(benchmarks.keys(), (name) => [name, '--help'])]) {
    const command = parseCommand(args);
    assert.ok('help' in command);
    assert.doesNotMatch(command.help, /.{81}/);
  }
});

test('the docs show a valid `npm run bench` command for every benchmark', async () => {
  const docs = (await textFiles(repositoryRoot, 'docs')).map(({ text }) => text).join('\n');
  const cited = Array.from(docs.matchAll(/`npm run bench -- ([a-z][^`]*)`/g), ([, line = '']) => {
    const command = parseCommand(line.match(/'[^']*'|\S+/g) ?? []);
    return 'name' in command && command.name;
  });
  assert.deepEqual(new Set(cited), new Set(benchmarks.keys()));
});
