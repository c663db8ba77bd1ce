import assert from 'node:assert/strict';
import { test } from 'node:test';
import { version } from '@thaw/common/system/version.ts';
import type { Command } from 'commander';
import { goldenFile } from '../../test/support/golden.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { allCommands } from './all-commands.ts';

const world = { ...capturedWorld({ cwd: '/nowhere', cacheDirectory: '/nowhere' }), command: './thaw' };
const program = allCommands(world);

const golden = goldenFile(import.meta.url);

test('the help of every command matches the golden file', () => {
  const compare = (command: Command, name: string): void => {
    let help = '';
    const writeOut = (text: string): void => {
      help += text;
    };
    command.configureOutput({ writeOut, getOutHelpWidth: () => 80 }).outputHelp();
    golden(`${name} --help`, help);
    for (const inner of command.commands) compare(inner, `${name} ${inner.name()}`);
  };
  compare(allCommands(world), 'thaw');
});

test('the help lists all public commands under group headings', () => {
  const help = program.helpInformation();
  const names = program.commands.map((command) => command.name());
  assert.deepEqual(
    names.filter((name) => !help.includes(`\n  ${name} `)),
    ['workspace'],
  );
  assert.doesNotMatch(help, /^Commands:/m);
  assert.deepEqual(
    [program.name(), program.version(), program.commands.at(-1)?.name()],
    ['thaw', version, 'workspace'],
  );
});

test('the help shows option defaults, except for flags that are off by default', () => {
  const [ls, gc] = program.commands.find((command) => command.name() === 'cache')?.commands ?? [];
  assert.match(ls?.helpInformation() ?? '', /--json +print JSON\n/);
  assert.match(gc?.helpInformation() ?? '', /\(default:\s+30d\)/);
});

test("a subcommand's usage error points to that subcommand's --help", async () => {
  await assert.rejects(program.parseAsync(['cache', 'ls', '--\x07'], { from: 'user' }), {
    code: 'commander.unknownOption',
  });
  assert.equal(world.stderrText(), "error: unknown option '--\\u0007'\n(see ./thaw cache ls --help)\n");
});
