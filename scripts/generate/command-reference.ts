// Generates docs/commands.md from the commander definitions, with the texts that `--help` prints.

import { allCommands } from '@thaw/cli/program/all-commands.ts';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import type { Command, Option } from 'commander';

const intro = `<!-- Generated from cli/commands by \`npm run generate\`. Do not edit. -->

# Command reference

\`thaw --help\` lists the commands, and every command accepts \`--help\`. Arguments in angle brackets are required, and those
in square brackets are optional. Options that several commands accept are under [Shared options](#shared-options).
`;

/** An option is described once if this many commands have it with the same text. */
const sharedCommandsMin = 3;

export function commandReference(): string {
  const program = allCommands(capturedWorld({ cwd: '/', cacheDirectory: '/' }));
  const all = leavesOf(program).flatMap((command) => optionsOf(command));
  const shared = sharedOptions(all);
  const top = visibleCommands(program);
  const sections = [...new Set(top.map((command) => command.helpGroup()))].map((group) => {
    const commands = top.filter((command) => command.helpGroup() === group).flatMap(leavesOf);
    return `## ${group.replace(/:$/, '')}\n\n${commands.map((command) => commandText(command, shared)).join('')}`;
  });
  const sharedList = [...shared].map((line) => `- ${line}\n`).join('');
  return [intro, ...sections, `## Shared options\n\n${sharedList}`].join('\n');
}

interface Described {
  readonly option: Option;
  readonly line: string;
}

/** Returns the lines of the shared options. Only a flag's most common meaning is shared, so the list is unambiguous. */
function sharedOptions(all: readonly Described[]): Set<string> {
  const count = ({ line }: Described): number => all.filter((other) => other.line === line).length;
  const common = all.filter((one) => count(one) >= sharedCommandsMin).sort((a, b) => count(a) - count(b));
  const byFlag = new Map(common.map(({ option, line }) => [option.long ?? option.flags, line]));
  return new Set([...byFlag.keys()].sort().flatMap((flag) => byFlag.get(flag) ?? []));
}

function visibleCommands(command: Command): Command[] {
  return command
    .createHelp()
    .visibleCommands(command)
    .filter((one) => one.name() !== 'help');
}

/** The commands that do something, as opposed to those that only group others. */
function leavesOf(command: Command): Command[] {
  const inner = visibleCommands(command).flatMap(leavesOf);
  const isLeaf = inner.length === 0 || command.registeredArguments.length > 0;
  return isLeaf ? [command, ...inner] : inner;
}

function optionsOf(command: Command): Described[] {
  const help = command.createHelp();
  return help
    .visibleOptions(command)
    .filter(({ long }) => long !== '--help')
    .map((option) => ({ option, line: `\`${option.flags}\`: ${prose(help.optionDescription(option))}` }));
}

function commandText(command: Command, shared: ReadonlySet<string>): string {
  const help = command.createHelp();
  const usage = help.commandUsage(command).replace(/ \[(options|command)\]/g, '');
  const options = optionsOf(command);
  const flags = options.filter(({ line }) => shared.has(line)).map(({ option }) => `\`${option.long}\``);
  const described = command.registeredArguments.flatMap((argument) => {
    const text = help.argumentDescription(argument);
    return text === '' ? [] : [`\`${argument.name()}\`: ${prose(text)}`];
  });
  const own = options.map(({ line }) => line).filter((line) => !shared.has(line));
  const suffix = flags.length > 0 ? ` Shared options: ${flags.join(', ')}.` : '';
  const items = [...described, ...own].map((line) => `  - ${line}\n`);
  return `- **\`${usage}\`**: ${prose(command.description())}.${suffix}\n${items.join('')}`;
}

/** Escapes the characters that Markdown would interpret. */
function prose(text: string): string {
  return text.replace(/[<*]/g, '\\$&');
}
