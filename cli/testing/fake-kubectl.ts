// An in-process fake `Kubectl` with canned responses. Its `exec` into a workspace pod runs the real workspace server on
// a test folder. For whole commands, which spawn kubectl themselves, cluster/testing/fake-cluster.ts serves the same
// responses. Only tests of the real process need scripted-kubectl.ts.

import path from 'node:path';
import { PassThrough } from 'node:stream';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Kubectl, KubectlProcess } from '../cluster/kubectl.ts';
import { kubectlError } from '../cluster/kubectl-error.ts';
import { openChannel } from '../cluster/workspace/channel.ts';
import { serveWorkspace } from '../cluster/workspace/serve-workspace.ts';

/** Output after which a started call exits, like a watch that the API server closes. */
export class FinalOutput {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** kubectl's output, or the error that it fails with. */
type KubectlResponse = string | object | FinalOutput | ThawError;

/** Responses by argument prefix. An array lists the responses to successive calls. */
export type KubectlResponses = Readonly<Record<string, KubectlResponse | readonly KubectlResponse[]>>;

export interface FakeKubectl {
  readonly kubectl: Kubectl;
  /** The arguments of every call. */
  readonly calls: readonly string[];
}

/**
 * A started call prints its response and keeps running, unless the response is an error or `FinalOutput`. `workspace` is
 * the folder that pods mount.
 */
export function fakeKubectl(responses: KubectlResponses, workspace?: string): FakeKubectl {
  const calls: string[] = [];
  const respondTo = (words: readonly string[]): string | FinalOutput | ThawError => {
    const args = words.join(' ');
    const key = Object.keys(responses).find((start) => args.startsWith(start));
    const turn = calls.filter((call) => call.startsWith(key ?? '')).length;
    calls.push(args);
    if (key === undefined) return new ThawError('ClusterFailed', `the test has no answer for ${args}`);
    const all = [responses[key]].flat();
    const response = all[Math.min(turn, all.length - 1)];
    if (typeof response === 'string' || response instanceof FinalOutput || response instanceof ThawError)
      return response;
    return `${JSON.stringify(response)}\n`;
  };
  const kubectl: Kubectl = {
    flags: ' -n team',
    async run(words) {
      const response = respondTo(words);
      if (response instanceof ThawError) throw response;
      return response instanceof FinalOutput ? response.text : response;
    },
    start(words) {
      const { started, end } = aCall();
      const response = respondTo(words);
      if (workspace !== undefined && words.includes('serve')) {
        const folders = { root: workspace, cacheDirectory: path.join(workspace, 'cache') };
        void serveWorkspace(openChannel(started.input, started.output), folders).then(started.stop);
      } else if (response instanceof ThawError) end(response);
      else if (response instanceof FinalOutput) {
        started.output.write(response.text);
        end(null);
      } else started.output.write(response);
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
  return { started: { input, output, ended, stop: () => end(null) } satisfies KubectlProcess, end };
}

/** kubectl's error message for an API that the cluster does not have. */
export const noSuchApi = 'Error from server (NotFound): the server could not find the requested resource';

/**
 * The response of a cluster that is not OpenShift, with kubectl's own message for fake-cluster.ts to write to stderr.
 */
export const noOpenShift: KubectlResponses = {
  'get --raw': Object.assign(kubectlError(noSuchApi, ''), { message: noSuchApi }),
};

/** The responses of a cluster whose namespace `team` has a workspace, and whose transfer pod starts immediately. */
export const workspaceResponses: KubectlResponses = {
  ...noOpenShift,
  'get persistentvolumeclaims': { metadata: { namespace: 'team' } },
  'get configmap thaw-operator': { data: { image: 'thaw:7' } },
  'create --filename=-': '',
  'get pod thaw-workspace': { metadata: {}, status: { containerStatuses: [{ state: { running: {} } }] } },
  'delete pods': '',
};
