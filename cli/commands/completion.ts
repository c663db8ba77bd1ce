// The command `thaw completion SHELL`, which prints a shell completion script. The script is generated from the
// registered commands and options, so it is always complete.

import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Argument, Command, Help } from 'commander';

/** The subcommands and options that may follow a command. */
interface Completions {
  /** The command path without the program name, such as `k8s install`. Empty for the root command. */
  readonly after: string;
  readonly words: readonly string[];
}

/** `program` is the root command. */
export function completionCommand(world: World, program: Command): Command {
  return new Command('completion')
    .description('print a shell completion script')
    .addArgument(new Argument('<shell>').choices(Object.keys(scripts)))
    .addHelpText('after', "\nTo enable it in bash: echo 'source <(thaw completion bash)' >> ~/.bashrc")
    .action((shell: keyof typeof scripts) => writeText(world.stdout, scripts[shell](completionsOf(program))));
}

/** Returns the completions of every command, subcommands before their parents. */
function completionsOf(command: Command, after = ''): Completions[] {
  const help = new Help();
  const subcommands = help.visibleCommands(command).filter((one) => one.name() !== 'help');
  const options = help.visibleOptions(command).flatMap(({ long }) => long ?? []);
  return [
    ...subcommands.flatMap((one) => completionsOf(one, `${after} ${one.name()}`.trim())),
    { after, words: [...subcommands.map((one) => one.name()), ...options] },
  ];
}

const scripts = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;

/** Options are offered only after a dash, so that file names are completed everywhere else. */
function bashScript(all: readonly Completions[]): string {
  return `_thaw() {
  local line=\${COMP_LINE:0:$COMP_POINT} words=
  local typed=\${line##* }
  line=\${line% *}
  case "\${line#* } " in
${all.map(({ after, words }) => `    ${after === '' ? '' : `'${after} '`}*) words='${words.join(' ')}' ;;`).join('\n')}
  esac
  [[ $typed == -* ]] || words=" $words" words=\${words%% --*}
  COMPREPLY=($(compgen -W "$words" -- "$typed"))
}
complete -o default -F _thaw thaw
`;
}

function zshScript(all: readonly Completions[]): string {
  return `autoload -U +X compinit && compinit\nautoload -U +X bashcompinit && bashcompinit\n${bashScript(all)}`;
}

function fishScript(all: readonly Completions[]): string {
  const lines = all.flatMap(({ after, words }) => {
    const seen = after.split(' ').map((name) => `__fish_seen_subcommand_from ${name}`);
    const when = after === '' ? '__fish_use_subcommand' : seen.join('; and ');
    return words.map(
      (word) => `complete -c thaw -n '${when}' ${word.replace(/^--|^/, (start) => (start ? '-l ' : '-a '))}`,
    );
  });
  return `${lines.join('\n')}\n`;
}
