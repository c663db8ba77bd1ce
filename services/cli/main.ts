// The command line. It reads the environment, registers the commands, prints the errors that they throw, and ends with
// their status: 0 done, 1 failed, 2 not understood, 130 stopped by the user.

import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { hubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { heedNetwork } from '@thaw/common/network/outside-fetch.ts';
import { Command, CommanderError, Help, type Option } from 'commander';
import { keepOnWithoutReader } from './closed-output.ts';
import { cacheCommand } from './commands/cache.ts';
import { certsCommand } from './commands/certs.ts';
import { completionCommand } from './commands/completion.ts';
import { dataCommand } from './commands/data.ts';
import { debugCommand } from './commands/debug.ts';
import { doctorCommand } from './commands/doctor.ts';
import { embedCommand } from './commands/embed.ts';
import { evaluateCommand } from './commands/evaluate.ts';
import { generateCommand } from './commands/generate.ts';
import { initCommand } from './commands/init.ts';
import { joinCommand } from './commands/join.ts';
import { k8sCommand } from './commands/k8s/k8s.ts';
import { labelCommand } from './commands/label.ts';
import { logsCommand } from './commands/logs.ts';
import { lrFindCommand } from './commands/lr-find.ts';
import { modelCommand } from './commands/model.ts';
import { nearestCommand } from './commands/nearest.ts';
import { planCommand } from './commands/plan.ts';
import { predictCommand } from './commands/predict.ts';
import { resultsCommand } from './commands/results.ts';
import { runCommand } from './commands/run.ts';
import { runsCommand } from './commands/runs.ts';
import { schemaCommand } from './commands/schema.ts';
import { serveCommand } from './commands/serve.ts';
import { statusCommand } from './commands/status.ts';
import { cancelCommand, resumeCommand, scaleCommand, suspendCommand } from './commands/steer.ts';
import { uploadCommand } from './commands/upload.ts';
import { validateCommand } from './commands/validate.ts';
import { workspaceCommand } from './commands/workspace.ts';
import { errorText } from './error-text.ts';
import { version } from './version.ts';
import { writeText } from './view/write-text.ts';
import type { World } from './world.ts';

const failed = 1;
const misunderstood = 2;
const stopped = 130;

let status = 0;
const world: World = {
  env: process.env,
  cwd: workingFolder(),
  command: process.env.THAW_COMMAND ?? 'thaw',
  cacheDirectory: cacheDirectory(process.env),
  s3: s3Environment(process.env),
  hub: hubEnvironment(process.env),
  get stdin() {
    return process.stdin; // opened only by commands that read it: others must not wait for it
  },
  stdout: process.stdout,
  stderr: process.stderr,
  argv: [...process.execArgv, ...process.argv.slice(1)],
  underWay() {
    if (process.connected) process.send?.('underWay', () => process.disconnect());
  },
  exitWith(wanted) {
    status ||= wanted;
  },
};

heedNetwork(networkEnvironment(process.env));
for (const output of [process.stdout, process.stderr]) keepOnWithoutReader(output, endWithError);
process.on('uncaughtException', endWithError);
if (process.env.THAW_ENDS_WITH_STDIN === '1') {
  // A program has started this command, and is gone.
  process.stdin.resume().once('close', () => process.kill(process.pid, 'SIGINT'));
  (process.stdin as typeof process.stdin & { unref?(): void }).unref?.();
}

/** The folder in which the command was started. It may have been removed since the shell went there. */
function workingFolder(): string {
  try {
    return process.cwd();
  } catch {
    const message = 'the working folder is no longer there; expected one that is: `cd` to it and try again';
    writeText(process.stderr, errorText(new ThawError('SourceNotFound', message)));
    process.exit(failed);
  }
}

function endWithError(thrown: unknown): void {
  writeText(process.stderr, errorText(thrown, world.command));
  process.exit(failed);
}

/** The description of an option. A switch that is off unless it is given needs no default. */
function optionDescription(option: Option): string {
  return option.defaultValue === false ? option.description : new Help().optionDescription(option);
}

/**
 * Prepares a command with everything below it. An error shows no whole help, which would push it off the screen.
 * `above`: how the command is called.
 */
function prepared(command: Command, above = world.command): Command {
  const name = `${above} ${command.name()}`;
  for (const inner of command.commands) prepared(inner, name);
  command.configureOutput({ writeErr: (text) => writeText(process.stderr, text) });
  return command.exitOverride().showHelpAfterError(`(see ${name} --help)`).configureHelp({ optionDescription });
}

const program = new Command('thaw')
  .description('fine-tunes pretrained models in stages, on one machine or a cluster')
  .version(version)
  .showHelpAfterError('(see thaw --help)')
  .exitOverride();
for (const command of [
  runCommand,
  initCommand,
  joinCommand,
  statusCommand,
  scaleCommand,
  suspendCommand,
  resumeCommand,
  cancelCommand,
  logsCommand,
  validateCommand,
  dataCommand,
  planCommand,
  lrFindCommand,
  schemaCommand,
  predictCommand,
  labelCommand,
  embedCommand,
  nearestCommand,
  generateCommand,
  evaluateCommand,
  serveCommand,
  modelCommand,
  debugCommand,
  certsCommand,
  cacheCommand,
  uploadCommand,
  resultsCommand,
  runsCommand,
  k8sCommand,
  doctorCommand,
]) {
  program.addCommand(prepared(command(world)));
}
program.addCommand(prepared(completionCommand(world, program)));
program.addCommand(prepared(workspaceCommand(world)), { hidden: true });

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

process.exitCode = failed; // until it is known better
program
  .parseAsync(process.argv)
  .catch((thrown: unknown) => {
    if (thrown instanceof CommanderError) {
      const meant = thrown.code === 'commander.unknownCommand' ? namesElsewhere.get(process.argv[2] ?? '') : undefined;
      if (meant) writeText(process.stderr, `\`${world.command} ${meant}\` is what other tools call so\n`);
      return world.exitWith(thrown.exitCode === 0 ? 0 : misunderstood);
    }
    writeText(process.stderr, errorText(thrown, world.command));
    world.exitWith(toThawError(thrown).code === 'Cancelled' ? stopped : failed);
  })
  .finally(() => {
    // Output to a pipe may still be on its way, but an open handle of a library must not keep the command running.
    process.exitCode = status;
    setTimeout(() => process.exit(), 1000).unref();
  });
