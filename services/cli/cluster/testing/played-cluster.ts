// The played kubectl in place of the program, for tests of whole commands, which start kubectl by themselves.
import type { TestContext } from 'node:test';
import { type Answers, playedKubectl } from '../../testing/played-kubectl.ts';
import { scriptedPrograms } from '../../testing/scripted-processes.ts';

/** Plays kubectl until the test is over. Returns the arguments of every call, without those that choose a place. */
export function playCluster(context: TestContext, answers: Answers, workspace?: string): readonly string[] {
  const { kubectl, calls } = playedKubectl(answers, workspace);
  scriptedPrograms(context, ({ args, child }) => {
    const words = args.filter((one) => !/^--(namespace|context)=/.test(one));
    if (!words.includes('serve') && !words.includes('--watch')) {
      return kubectl.run(words).then(
        (stdout) => child.end(0, { stdout }),
        ({ message }: Error) => child.end(1, { stderr: message }),
      );
    }
    const { input, output, ended, stop } = kubectl.start(words);
    child.stdin.pipe(input);
    output.pipe(child.stdout);
    child.once('close', stop);
    return ended.then(() => child.emit('close', 0, null));
  });
  return calls;
}
