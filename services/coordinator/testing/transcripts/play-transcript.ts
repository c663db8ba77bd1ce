// Runs the transcripts of core/testdata, which use the data-driven format of etcd-io/raft: a comment, a command, `----`
// and the resulting changes. Each command is one turn of the coordinator: decide, store the state, then run the
// effects.

import { JobDriver } from '../builders.ts';
import { commands, type Line, planOf } from './commands.ts';
import { describeChanges, stateStored } from './describe-changes.ts';
import { describeEffects } from './describe-effects.ts';

/** Returns the transcript with the actual output of its commands. Errors include the line number. */
export function playTranscript(file: string, text: string): string {
  let play: JobDriver | null = null;
  let isOutput = false;
  const lines = text.split('\n');
  const played = lines.flatMap((line, index) => {
    if (line === '') isOutput = false;
    if (isOutput) return [];
    if (line === '' || line.startsWith('#')) return [line];
    isOutput = true;
    try {
      const next = lines[index + 1] ?? '';
      if (next !== '' && next !== '----') throw new Error(`found "${next}" below; expected ---- or an empty line`);
      const command = parse(line);
      if ((play === null) !== (command.name === 'job')) throw new Error('expected one job, as the first command');
      play ??= new JobDriver(planOf(command), null);
      return [line, '----', ...turn(play, command)];
    } catch (thrown) {
      throw new Error(`${file}:${index + 1}: ${(thrown as Error).message}`, { cause: thrown });
    }
  });
  return played.join('\n');
}

function parse(text: string): Line {
  const [name = '', ...words] = text.split(' ');
  const command = commands[name];
  const known = Object.entries(commands).map(([one, { usage }]) => `  ${one} ${usage}`);
  if (!command) throw new Error(`found the command "${name}"; expected one of these:\n${known.join('\n')}`);
  const options = Object.fromEntries(words.filter((word) => word.includes('=')).map((word) => word.split('=')));
  const unknown = Object.keys(options).find((one) => one !== 'store' && !command.usage.includes(`${one}=`));
  if (unknown !== undefined) throw new Error(`found the option "${unknown}"; expected ${name} ${command.usage}`);
  return { name, words: words.filter((word) => !word.includes('=')), options };
}

/** Plays one command. With `store=refused` the decision is dropped, as it is by runtime/coordinator.ts. */
function turn(play: JobDriver, line: Line): string[] {
  const before = play.state;
  const sent = play.effects.length;
  for (const event of commands[line.name]?.events(line, play) ?? []) play.dispatch(event);
  const changes = describeChanges(line.name === 'job' ? null : before, play.state);
  const output = [...changes, ...describeEffects(play.state, play.effects.slice(sent))];
  if (line.options.store !== 'refused') return output.length > 0 ? output : ['nothing changes'];
  play.state = before;
  play.effects.splice(sent);
  const dropped = changes.filter((change) => change !== stateStored);
  return [...dropped, 'state not stored: these changes are dropped, and no effect runs'];
}
