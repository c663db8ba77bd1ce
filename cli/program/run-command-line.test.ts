import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { Command } from 'commander';
import { capturedWorld } from '../testing/captured-world.ts';
import { runCommandLine } from './run-command-line.ts';

/** The exit status and stderr of a program whose only command, `work`, throws this. */
async function ending(args: readonly string[], thrown?: Error) {
  const world = { ...capturedWorld({ cwd: '/nowhere', cacheDirectory: '/nowhere' }), command: './thaw' };
  const program = new Command('thaw').exitOverride().configureOutput({ writeOut() {}, writeErr() {} });
  program.command('work').action(() => (thrown ? Promise.reject(thrown) : undefined));
  await runCommandLine(world, program, ['node', 'main.ts', ...args]);
  return [world.status(), world.stderrText()];
}

test('the exit status is 0 for success and help, and 2 for usage errors', async () => {
  for (const [args, status] of [
    [['work'], 0],
    [['--help'], 0],
    [['rest'], 2],
    [['work', '--hard'], 2],
  ] as const) {
    assert.deepEqual(await ending(args), [status, '']);
  }
});

test('an error is printed with exit status 1, or 130 if the user cancelled the command', async () => {
  for (const [code, status] of [
    ['JobInvalid', 1],
    ['Cancelled', 130],
  ] as const) {
    const thrown = new ThawError(code, 'see `thaw logs`');
    assert.deepEqual(await ending(['work'], thrown), [status, `error [${code}] see \`./thaw logs\`\n`]);
  }
});

test('an unknown command such as "thaw train" suggests the equivalent command, "thaw run"', async () => {
  for (const [meant, names] of Object.entries({
    run: ['train', 'fit', 'finetune', 'fine-tune', 'start'],
    evaluate: ['test', 'eval', 'val', 'score'],
    predict: ['infer', 'inference', 'classify', 'detect'],
    label: ['annotate', 'autolabel', 'auto-annotate', 'prelabel'],
    embed: ['encode', 'features', 'embeddings', 'vectorize'],
    nearest: ['search', 'similar', 'knn', 'query'],
    init: ['new', 'create'],
  })) {
    for (const name of names) {
      assert.deepEqual(await ending([name, 'job.yaml']), [2, `the equivalent command is \`./thaw ${meant}\`\n`], name);
    }
  }
});
