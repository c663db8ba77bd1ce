// Registers the commands of `thaw`, in the order in which its help lists them.

import { Command, Help, type Option } from 'commander';
import { cacheCommand } from '../commands/cache.ts';
import { certsCommand } from '../commands/certs.ts';
import { completionCommand } from '../commands/completion.ts';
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
import { cancelCommand, resumeCommand, scaleCommand, suspendCommand } from '../commands/steer.ts';
import { uploadCommand } from '../commands/upload.ts';
import { validateCommand } from '../commands/validate.ts';
import { workspaceCommand } from '../commands/workspace.ts';
import { version } from '../version.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

const listed = [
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
];

export function allCommands(world: World): Command {
  const program = new Command('thaw')
    .description('fine-tunes pretrained models in stages, on one machine or a cluster')
    .version(version)
    .showHelpAfterError('(see thaw --help)')
    .exitOverride();
  for (const command of listed) program.addCommand(prepared(world, command(world)));
  program.addCommand(prepared(world, completionCommand(world, program)));
  return program.addCommand(prepared(world, workspaceCommand(world)), { hidden: true });
}

/** The description of an option. A switch that is off unless it is given needs no default. */
function optionDescription(option: Option): string {
  return option.defaultValue === false ? option.description : new Help().optionDescription(option);
}

/**
 * Prepares a command with everything below it. An error shows no whole help, which would push it off the screen.
 * `above`: how the command is called.
 */
function prepared(world: World, command: Command, above = world.command): Command {
  const name = `${above} ${command.name()}`;
  for (const inner of command.commands) prepared(world, inner, name);
  command.configureOutput({ writeErr: (text) => writeText(world.stderr, text) });
  return command.exitOverride().showHelpAfterError(`(see ${name} --help)`).configureHelp({ optionDescription });
}
