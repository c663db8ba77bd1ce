// Generates docs/commands.md from the commander definitions, with the texts that `--help` prints.

import { allCommands } from '@thaw/cli/program/all-commands.ts';
import { capturedWorld } from '@thaw/cli/testing/captured-world.ts';
import { taskNames } from '@thaw/common/task-names.ts';
import type { Command } from 'commander';

const intro = `<!-- Generated from cli/commands by \`npm run generate\`. Do not edit. -->

# Command reference

\`thaw --help\` lists the commands, and every command accepts \`--help\`. Arguments in angle brackets are required, and those
in square brackets are optional. An argument or option that is only named has its description under [Shared options](#shared-options),
or at the top of its section.
`;

/** An option is described once if this many commands have it with the same text. */
const sharedCommandsMin = 2;
/** An argument or option with another meaning elsewhere is described once for this many commands of a section. */
const sectionCommandsMin = 3;

export function commandReference(): string {
  const program = allCommands(capturedWorld({ cwd: '/', cacheDirectory: '/' }));
  const all = leavesOf(program).flatMap((command) => optionsOf(command));
  const shared = sharedLines(all, sharedCommandsMin);
  const top = visibleCommands(program);
  const sections = [...new Set(top.map((command) => command.helpGroup()))].map((group) => {
    const commands = top.filter((command) => command.helpGroup() === group).flatMap(leavesOf);
    const others = commands.flatMap((command) => [...argumentsOf(command), ...optionsOf(command)]);
    const common = sharedLines(
      others.filter(({ line }) => !shared.has(line)),
      sectionCommandsMin,
    );
    const lead = common.size > 0 ? `In this section:\n\n${listOf(common)}\nCommands:\n\n` : '';
    const texts = commands.map((command) => commandText(command, new Set([...shared, ...common])));
    return `## ${group.replace(/:$/, '')}\n\n${lead}${texts.join('')}`;
  });
  return [intro, ...sections, `## Shared options\n\n${listOf(shared)}`].join('\n');
}

const listOf = (lines: Iterable<string>): string => Array.from(lines, (line) => `- ${line}\n`).join('');

interface Described {
  /** The argument's name, or the option's long flag. */
  readonly name: string;
  readonly line: string;
}

/** Returns the lines that occur often enough. Only a name's most common meaning is shared, so the list is unambiguous. */
function sharedLines(all: readonly Described[], commandsMin: number): Set<string> {
  const count = ({ line }: Described): number => all.filter((other) => other.line === line).length;
  const common = all.filter((one) => count(one) >= commandsMin).sort((a, b) => count(a) - count(b));
  const byName = new Map(common.map(({ name, line }) => [name, line]));
  return new Set([...byName.keys()].sort().flatMap((name) => byName.get(name) ?? []));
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
    .map((option) => ({
      name: option.long ?? option.flags,
      line: `\`${option.flags}\`: ${prose(help.optionDescription(option))}`,
    }));
}

function argumentsOf(command: Command): Described[] {
  return command.registeredArguments.flatMap((argument) => {
    const text = command.createHelp().argumentDescription(argument);
    return text === '' ? [] : [{ name: argument.name(), line: `\`${argument.name()}\`: ${prose(text)}` }];
  });
}

function commandText(command: Command, shared: ReadonlySet<string>): string {
  const usage = command
    .createHelp()
    .commandUsage(command)
    .replace(/ \[(options|command)\]/g, '');
  const options = optionsOf(command);
  const flags = options.filter(({ line }) => shared.has(line)).map(({ name }) => `\`${name}\``);
  const own = [...argumentsOf(command), ...options].filter(({ line }) => !shared.has(line));
  const suffix = flags.length > 0 ? ` Accepts ${flags.join(', ')}.` : '';
  const items = own.map(({ line }) => `  - ${line}\n`);
  return `- **\`${usage}\`**: ${prose(command.description())}.${suffix}\n${items.join('')}`;
}

const allTasks = `choices: ${taskNames.map((name) => `"${name}"`).join(', ')}`;

/** Escapes the characters that Markdown would interpret, and links to the list of tasks instead of repeating it. */
function prose(text: string): string {
  return text.replace(/[<*]/g, '\\$&').replace(allTasks, '[a `task`](job-file.md#spec)');
}
