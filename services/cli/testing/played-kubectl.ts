// An in-process fake `Kubectl` with canned responses. Its `exec` into a workspace pod runs the real workspace server on
// a test folder. For whole commands, which spawn kubectl themselves, cluster/testing/played-cluster.ts serves the same
// responses. Only tests of the real process need scripted-kubectl.ts.

import path from 'node:path';
import { PassThrough } from 'node:stream';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Kubectl, Started } from '../cluster/kubectl.ts';
import { kubectlError } from '../cluster/kubectl-error.ts';
import { openChannel } from '../cluster/workspace/channel.ts';
import { serveWorkspace } from '../cluster/workspace/serve-workspace.ts';

/** Output after which a started call exits, like a watch that the API server closes. */
export class LastWords {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** kubectl's output, or the error that it fails with. */
type Answer = string | object | LastWords | ThawError;

/** Responses by argument prefix. An array lists the responses to successive calls. */
export type Answers = Readonly<Record<string, Answer | readonly Answer[]>>;

export interface PlayedKubectl {
  readonly kubectl: Kubectl;
  /** The arguments of every call. */
  readonly calls: readonly string[];
}

/**
 * A started call prints its response and keeps running, unless the response is an error or `LastWords`. `workspace` is
 * the folder that pods mount.
 */
export function playedKubectl(answers: Answers, workspace?: string): PlayedKubectl {
  const calls: string[] = [];
  const answerTo = (words: readonly string[]): string | LastWords | ThawError => {
    const args = words.join(' ');
    const key = Object.keys(answers).find((start) => args.startsWith(start));
    const turn = calls.filter((call) => call.startsWith(key ?? '')).length;
    calls.push(args);
    if (key === undefined) return new ThawError('ClusterFailed', `the test has no answer for ${args}`);
    const all = [answers[key]].flat();
    const answer = all[Math.min(turn, all.length - 1)];
    if (typeof answer === 'string' || answer instanceof LastWords || answer instanceof ThawError) return answer;
    return `${JSON.stringify(answer)}\n`;
  };
  const kubectl: Kubectl = {
    flags: ' -n team',
    async run(words) {
      const answer = answerTo(words);
      if (answer instanceof ThawError) throw answer;
      return answer instanceof LastWords ? answer.text : answer;
    },
    start(words) {
      const { started, end } = aCall();
      const answer = answerTo(words);
      if (workspace !== undefined && words.includes('serve')) {
        const place = { root: workspace, cacheDirectory: path.join(workspace, 'cache') };
        void serveWorkspace(openChannel(started.input, started.output), place).then(started.stop);
      } else if (answer instanceof ThawError) end(answer);
      else if (answer instanceof LastWords) {
        started.output.write(answer.text);
        end(null);
      } else started.output.write(answer);
      return started;
    },
    close: () => undefined,
  };
  return { kubectl, calls };
}

function aCall() {
  const [input, output] = [new PassThrough(), new PassThrough()];
  let end = (_error: ThawError | null): void => undefined;
  const ended = new Promise<ThawError | null>((resolve) => {
    end = (error) => {
      for (const stream of [input, output]) stream.end();
      resolve(error);
    };
  });
  return { started: { input, output, ended, stop: () => end(null) } satisfies Started, end };
}

/** kubectl's error message for an API that the cluster does not have. */
export const noSuchApi = 'Error from server (NotFound): the server could not find the requested resource';

/**
 * The response of a cluster that is not OpenShift, with kubectl's own message for played-cluster.ts to write to stderr.
 */
export const noOpenShift: Answers = { 'get --raw': Object.assign(kubectlError(noSuchApi, ''), { message: noSuchApi }) };

/** The responses of a cluster whose namespace `team` has a workspace, and whose transfer pod starts immediately. */
export const workspaceAnswers: Answers = {
  ...noOpenShift,
  'get persistentvolumeclaims': { metadata: { namespace: 'team' } },
  'get configmap thaw-operator': { data: { image: 'thaw:7' } },
  'create --filename=-': '',
  'get pod thaw-workspace': { metadata: {}, status: { containerStatuses: [{ state: { running: {} } }] } },
  'delete pods': '',
};
