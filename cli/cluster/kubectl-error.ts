// Converts kubectl errors to ThawErrors with a remedy. The original text is kept, because cluster administrators
// recognize it.

import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';

interface KnownError {
  readonly pattern: RegExp;
  readonly code: ErrorCode;
  /** Empty if kubectl's own message contains the remedy. */
  readonly remedy: string;
}

/** Known errors. The first match wins. */
const knownErrors: readonly KnownError[] = [
  {
    pattern: /no matches for kind "FineTuneJob"|doesn't have a resource type "finetunejobs/,
    code: 'SetupMissing',
    remedy: 'Thaw is not installed on the cluster; run `thaw k8s install`',
  },
  {
    pattern: /no matches for kind "FineTuneSweep"|doesn't have a resource type "finetunesweeps/,
    code: 'SetupMissing',
    remedy: 'the cluster has no FineTuneSweep CRD; upgrade Thaw with `thaw k8s install`',
  },
  {
    pattern: /\(Forbidden\)|is forbidden/,
    code: 'AccessDenied',
    remedy: 'ask your cluster administrator for this permission',
  },
  {
    pattern: /Unauthorized|asked for the client to provide credentials|must be logged in/,
    code: 'AccessDenied',
    remedy: 'log in to the cluster again',
  },
  {
    pattern: /getting credentials|executable \S+ (not found|failed)/,
    code: 'AccessDenied',
    remedy: 'authentication failed for this context; make sure that `kubectl get pods` works',
  },
  {
    pattern: /context "?[^"]*"? does not exist|no context exists/,
    code: 'ClusterFailed',
    remedy: '`kubectl config get-contexts` lists the available contexts',
  },
  {
    pattern:
      /connection to the server .* was refused|Unable to connect to the server|dial tcp|i\/o timeout|no configuration has been provided/,
    code: 'ClusterFailed',
    remedy: 'the cluster is unreachable; check `kubectl config current-context`',
  },
  {
    pattern: /namespaces? "[^"]*" not found/,
    code: 'ClusterFailed',
    remedy: 'create it with `kubectl create namespace`',
  },
  { pattern: /\(Invalid\)|is invalid:|strict decoding error|ValidationError/, code: 'JobInvalid', remedy: '' },
];

const prefixes = /^(error: |Error from server( \(\w+\))?: |error when \w+ "[^"]*": )+/;
const linesShownMax = 5;

/**
 * Builds the error for a failed call. `exitReason` is the exit code or signal, used if stderr is empty. If the API server
 * rejected the call, `data.reason` contains its reason, such as NotFound.
 */
export function kubectlError(stderr: string, exitReason: string): ThawError {
  const lines = stderr.split('\n').filter((line) => isErrorLine(line));
  const errorText = lines
    .slice(-linesShownMax)
    .map((line) => line.replace(prefixes, '').trim())
    .join('\n');
  const { code, remedy } = knownErrors.find(({ pattern }) => pattern.test(stderr)) ?? {
    code: 'ClusterFailed',
    remedy: '',
  };
  const message = `kubectl: ${errorText || `failed with ${exitReason}`}${remedy === '' ? '' : `; ${remedy}`}`;
  const [, reason] = /^Error from server \((\w+)\)/m.exec(stderr) ?? [];
  return new ThawError(code, message, { data: { reason } });
}

/** Filters out warnings and kubectl's client log lines, which only repeat its final error. */
function isErrorLine(line: string): boolean {
  return line.trim() !== '' && !/^[EIW]\d{4} |^Warning: /.test(line);
}
