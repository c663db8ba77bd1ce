// The played kubectl in place of the program, for tests of whole commands, which start kubectl by themselves. No
// process starts. The message of an error among the answers is what kubectl writes to stderr. Of several clusters that
// one test plays, the newest answers.

import type { TestContext } from 'node:test';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { type CapturedWorld, capturedWorld } from '../../testing/captured-world.ts';
import { type Answers, playedKubectl } from '../../testing/played-kubectl.ts';
import { scriptedPrograms } from '../../testing/scripted-processes.ts';

export interface PlayedCall {
  readonly args: readonly string[];
  /** The arguments as answers are found by them: in one line, without those that choose a place. */
  readonly asked: string;
  /** What a call that ends by itself was given on its stdin. */
  readonly input: string;
}

/** Words by which a call goes on until it is stopped. */
const staying = ['serve', '--watch', '--follow', 'port-forward'];

/** Plays kubectl until the test is over. Returns its calls. `workspace`: the folder that pods mount. */
export function playCluster(context: TestContext, answers: Answers, workspace?: string): readonly PlayedCall[] {
  const { kubectl } = playedKubectl(answers, workspace);
  const calls: PlayedCall[] = [];
  scriptedPrograms(context, async ({ args, child }) => {
    const words = args.filter((one) => !/^--(namespace|context)=/.test(one));
    const call = { args, asked: words.join(' '), input: '' };
    calls.push(call);
    if (!words.some((word) => staying.includes(word))) {
      const { code, ...said } = await kubectl.run(words).then(
        (stdout) => ({ code: 0, stdout }),
        ({ message }: Error) => ({ code: 1, stderr: message }),
      );
      call.input = child.stdin.read()?.toString() ?? '';
      return child.end(code, said);
    }
    const { input, output, ended, stop } = kubectl.start(words);
    child.stdin.pipe(input);
    output.pipe(child.stdout);
    child.once('close', stop);
    const error = await ended;
    if (error) child.stderr.emit('data', Buffer.from(error.message));
    child.emit('close', error ? 1 : 0, null);
  });
  return calls;
}

export interface PlayedCluster {
  /** The world's current folder. */
  readonly folder: string;
  /** A world on whose PATH is no kubectl, so that not even a call after the test reaches the real one. */
  readonly world: CapturedWorld;
  readonly calls: readonly PlayedCall[];
}

/** Plays kubectl for commands in a new folder. */
export async function aPlayedCluster(
  context: TestContext,
  answers: Answers,
  workspace?: string,
): Promise<PlayedCluster> {
  const folder = await temporaryFolder(context);
  const world = { ...capturedWorld({ cwd: folder, cacheDirectory: `${folder}/cache` }), env: { PATH: folder } };
  return { folder, world, calls: playCluster(context, answers, workspace) };
}
