import assert from 'node:assert/strict';
import { test } from 'node:test';
import { capturedWorld } from '../testing/captured-world.ts';
import { version } from '../version.ts';
import { allCommands } from './all-commands.ts';

const world = { ...capturedWorld({ cwd: '/nowhere', cacheDirectory: '/nowhere' }), command: './thaw' };
const program = allCommands(world);

test('the help lists every command but that for pods, those of a run first', () => {
  const listed = program
    .createHelp()
    .visibleCommands(program)
    .map((command) => command.name());
  assert.deepEqual(listed, [
    ...['run', 'init', 'join', 'status', 'scale', 'suspend', 'resume', 'cancel', 'logs', 'validate', 'data', 'plan'],
    ...['lr-find', 'schema', 'predict', 'label', 'embed', 'nearest', 'generate', 'evaluate', 'serve', 'model'],
    ...['debug', 'certs', 'cache', 'upload', 'results', 'runs', 'k8s', 'doctor', 'completion', 'help'],
  ]);
  assert.deepEqual(
    [program.name(), program.version(), program.commands.at(-1)?.name()],
    ['thaw', version, 'workspace'],
  );
});

test('the help names defaults, but not that of a switch which is off', () => {
  const [ls, gc] = program.commands.find((command) => command.name() === 'cache')?.commands ?? [];
  assert.match(ls?.helpInformation() ?? '', /--json +as JSON\n/);
  assert.match(gc?.helpInformation() ?? '', /\(default:\s+30d\)/);
});

test('a mistake in an inner command is thrown, and leads to its help as it can be typed', async () => {
  await assert.rejects(program.parseAsync(['cache', 'ls', '--\x07'], { from: 'user' }), {
    code: 'commander.unknownOption',
  });
  assert.equal(world.complaints(), "error: unknown option '--\\u0007'\n(see ./thaw cache ls --help)\n");
});
