// Turns kubectl's complaints into one sentence with a remedy. Its own words stay in the sentence: people who administer
// the cluster know them.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';

interface Complaint {
  readonly said: RegExp;
  readonly code: ErrorCode;
  /** What to do; empty where kubectl itself says it. */
  readonly remedy: string;
}

/** Known complaints. The first that fits counts. */
const complaints: readonly Complaint[] = [
  {
    said: /no matches for kind "FineTuneJob"|doesn't have a resource type "finetunejobs/,
    code: 'SetupMissing',
    remedy: 'the cluster does not know Thaw yet; `thaw k8s install` installs it',
  },
  {
    said: /no matches for kind "FineTuneSweep"|doesn't have a resource type "finetunesweeps/,
    code: 'SetupMissing',
    remedy: 'the cluster knows no sweeps yet; `thaw k8s install` installs a Thaw that does',
  },
  {
    said: /\(Forbidden\)|is forbidden/,
    code: 'AccessDenied',
    remedy: 'ask who administers the cluster for that right',
  },
  {
    said: /Unauthorized|asked for the client to provide credentials|must be logged in/,
    code: 'AccessDenied',
    remedy: 'log in to the cluster again',
  },
  {
    said: /getting credentials|executable \S+ (not found|failed)/,
    code: 'AccessDenied',
    remedy: 'the login of this context failed; `kubectl get pods` has to work first',
  },
  {
    said: /context "?[^"]*"? does not exist|no context exists/,
    code: 'ClusterFailed',
    remedy: '`kubectl config get-contexts` lists those that there are',
  },
  {
    said: /connection to the server .* was refused|Unable to connect to the server|dial tcp|i\/o timeout|no configuration has been provided/,
    code: 'ClusterFailed',
    remedy: 'the cluster cannot be reached; `kubectl config current-context` says which one is meant',
  },
  { said: /namespaces? "[^"]*" not found/, code: 'ClusterFailed', remedy: '`kubectl create namespace` makes one' },
  { said: /\(Invalid\)|is invalid:|strict decoding error|ValidationError/, code: 'JobInvalid', remedy: '' },
];

const prefixes = /^(error: |Error from server( \(\w+\))?: |error when \w+ "[^"]*": )+/;
const linesShownMax = 5;

/**
 * The error for a failed call. `how`: exit code or signal, for a call that wrote nothing. Where the API server has
 * refused the call, `data.reason` is its word for why, such as NotFound.
 */
export function kubectlError(stderr: string, how: string): ThawError {
  const lines = stderr.split('\n').filter((line) => isNews(line));
  const words = lines
    .slice(-linesShownMax)
    .map((line) => line.replace(prefixes, '').trim())
    .join('\n');
  const { code, remedy } = complaints.find(({ said }) => said.test(stderr)) ?? { code: 'ClusterFailed', remedy: '' };
  const message = `kubectl: ${words || `ended with ${how}`}${remedy === '' ? '' : `; ${remedy}`}`;
  const [, reason] = /^Error from server \((\w+)\)/m.exec(stderr) ?? [];
  return new ThawError(code, message, { data: { reason } });
}

/**
 * Whether a line says something of its own: log lines of kubectl's client repeat what its last line says, and warnings
 * end nothing.
 */
function isNews(line: string): boolean {
  return line.trim() !== '' && !/^[EIW]\d{4} |^Warning: /.test(line);
}
