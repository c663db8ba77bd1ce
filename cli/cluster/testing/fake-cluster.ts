// Replaces the kubectl executable with a fake, for tests of commands that spawn kubectl. No process is started. If a
// scripted response is an error, its message becomes stderr. If a test fakes several clusters, the latest one responds.

import type { TestContext } from 'node:test';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { type CapturedWorld, capturedWorld } from '../../testing/captured-world.ts';
import { fakeKubectl, type KubectlResponses } from '../../testing/fake-kubectl.ts';
import { scriptedPrograms } from '../../testing/scripted-processes.ts';

export interface FakeKubectlCall {
  readonly args: readonly string[];
  /** The key for looking up responses: the arguments joined by spaces, without --namespace and --context. */
  readonly isRequested: string;
  /** The stdin of a short-lived call. */
  readonly input: string;
}

/** Arguments that make a call run until it is stopped. */
const longRunningArgs = ['serve', '--watch', '--follow', 'port-forward'];

/** Fakes kubectl for the duration of the test and returns its calls. `workspace` is the folder that pods mount. */
export function fakeCluster(
  context: TestContext,
  responses: KubectlResponses,
  workspace?: string,
): readonly FakeKubectlCall[] {
  const { kubectl } = fakeKubectl(responses, workspace);
  const calls: FakeKubectlCall[] = [];
  scriptedPrograms(context, async ({ args, child }) => {
    const words = args.filter((one) => !/^--(namespace|context)=/.test(one));
    const call = { args, isRequested: words.join(' '), input: '' };
    calls.push(call);
    if (!words.some((word) => longRunningArgs.includes(word))) {
      const { code, ...printed } = await kubectl.run(words).then(
        (stdout) => ({ code: 0, stdout }),
        ({ message }: Error) => ({ code: 1, stderr: message }),
      );
      call.input = child.stdin.read()?.toString() ?? '';
      return child.end(code, printed);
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

export interface FakeCluster {
  /** The working directory. */
  readonly folder: string;
  /** An environment without kubectl on PATH, so that even a call after the test cannot reach the real one. */
  readonly world: CapturedWorld;
  readonly calls: readonly FakeKubectlCall[];
}

/** Fakes kubectl for commands that run in a new temporary folder. */
export async function aFakeCluster(
  context: TestContext,
  responses: KubectlResponses,
  workspace?: string,
): Promise<FakeCluster> {
  const folder = await temporaryFolder(context);
  const world = { ...capturedWorld({ cwd: folder, cacheDirectory: `${folder}/cache` }), env: { PATH: folder } };
  return { folder, world, calls: fakeCluster(context, responses, workspace) };
}
