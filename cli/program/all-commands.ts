// Registers the commands of `thaw`, grouped by purpose for `thaw --help`.

import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { version } from '@thaw/common/system/version.ts';
import { requireLocalPath, requireWritableFile } from '@thaw/terminal/command/local-paths.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command, Help, type Option } from 'commander';
import { cacheCommand } from '../commands/cache.ts';
import { certsCommand } from '../commands/certs.ts';
import { completionCommand } from '../commands/completion.ts';
import { cancelCommand, resumeCommand, scaleCommand, suspendCommand } from '../commands/control.ts';
import { dataCommand } from '../commands/data.ts';
import { debugCommand } from '../commands/debug.ts';
import { doctorCommand } from '../commands/doctor.ts';
import { embedCommand } from '../commands/embed.ts';
import { evaluateCommand } from '../commands/evaluate.ts';
import { generateCommand } from '../commands/generate.ts';
import { initCommand } from '../commands/init.ts';
import { joinCommand } from '../commands/join.ts';
import { k8sCommand } from '../commands/k8s/k8s.ts';
import { labelCommand } from '../commands/label.ts';
import { logsCommand } from '../commands/logs.ts';
import { lrFindCommand } from '../commands/lr-find.ts';
import { modelCommand } from '../commands/model.ts';
import { nearestCommand } from '../commands/nearest.ts';
import { planCommand } from '../commands/plan.ts';
import { predictCommand } from '../commands/predict.ts';
import { resultsCommand } from '../commands/results.ts';
import { runCommand } from '../commands/run.ts';
import { runsCommand } from '../commands/runs.ts';
import { schemaCommand } from '../commands/schema.ts';
import { serveCommand } from '../commands/serve.ts';
import { statusCommand } from '../commands/status.ts';
import { uploadCommand } from '../commands/upload.ts';
import { validateCommand } from '../commands/validate.ts';
import { workspaceCommand } from '../commands/workspace.ts';

const groups: Readonly<Record<string, readonly ((world: World, program: Command) => Command)[]>> = {
  'Training:': [runCommand, initCommand, validateCommand, dataCommand, planCommand, lrFindCommand],
  'Managing runs:': [
    statusCommand,
    logsCommand,
    scaleCommand,
    joinCommand,
    suspendCommand,
    resumeCommand,
    cancelCommand,
    runsCommand,
  ],
  'Models and inference:': [
    predictCommand,
    generateCommand,
    evaluateCommand,
    serveCommand,
    labelCommand,
    embedCommand,
    nearestCommand,
    modelCommand,
  ],
  'Clusters:': [k8sCommand, uploadCommand, resultsCommand, certsCommand],
  'Setup and troubleshooting:': [doctorCommand, debugCommand, cacheCommand, schemaCommand, completionCommand],
};

/** The options that name a single file to write. */
const outputFiles = new Set(['--list', '--preview', '--output', '--page']);

export function allCommands(world: World): Command {
  const program = new Command('thaw')
    .description(
      'Fine-tune pretrained image, video and language models on CPUs or GPUs, on one machine or a Kubernetes cluster.',
    )
    .version(version)
    // Listing only the names leaves room for the descriptions in 80 columns.
    .configureHelp({ subcommandTerm: (command) => command.name() })
    .showHelpAfterError('(see thaw --help)')
    .hook('preAction', (_, command) => checkPaths(world, command))
    .exitOverride();
  for (const [heading, commands] of Object.entries(groups)) {
    program.commandsGroup(heading);
    for (const command of commands) program.addCommand(configured(world, command(world, program)));
  }
  program.helpCommand(true); // adds `help` to the last group
  return program.addCommand(configured(world, workspaceCommand(world)), { hidden: true });
}

/** Describes an option, omitting the default of a flag that is off and of an empty list. */
function optionDescription(option: Option): string {
  const { defaultValue } = option;
  const isUnset = defaultValue === false || (Array.isArray(defaultValue) && defaultValue.length === 0);
  return isUnset ? option.description : new Help().optionDescription(option);
}

/**
 * Configures a command and its subcommands. A usage error only points to --help, because the full help would scroll the
 * error off the screen. `parent` is the parent command's invocation.
 */
function configured(world: World, command: Command, parent = world.command): Command {
  const name = `${parent} ${command.name()}`;
  for (const inner of command.commands) configured(world, inner, name);
  command.configureOutput({ writeErr: (text) => writeText(world.stderr, text) });
  return command.exitOverride().showHelpAfterError(`(see ${name} --help)`).configureHelp({ optionDescription });
}

/**
 * Checks every command's path arguments before it runs. They are recognized by their placeholders, so a new option is
 * covered without further code. An option that also takes a bucket's address has the placeholder <file|url>, and
 * the description of such an argument says "in a bucket". Throws NotSupported or StorageFailed.
 */
async function checkPaths({ cwd }: World, command: Command): Promise<void> {
  for (const option of command.options.filter(({ flags }) => /<(file|folder|path)>/.test(flags))) {
    const [value, name] = [command.getOptionValue(option.attributeName()) as unknown, `--${option.name()}`];
    if (typeof value !== 'string') continue;
    requireLocalPath(value, name);
    if (outputFiles.has(name)) await requireWritableFile(path.resolve(cwd, value), `writing ${name}`);
  }
  for (const [index, argument] of command.registeredArguments.entries()) {
    const value = command.args[index] ?? '';
    if (isBucketAddress(value) && argument.description.includes('in a bucket')) continue;
    if (['out', 'folder'].includes(argument.name())) requireLocalPath(value, argument.name().toUpperCase());
  }
}
