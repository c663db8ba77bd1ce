// Workspace client: sends requests to `thaw workspace serve` in a pod over a single `kubectl exec`.

import { buffer } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { manualPage } from '@thaw/common/environment/manual-page.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Kubectl } from '../kubectl.ts';
import { openChannel } from './channel.ts';
import { type Receiver, receiveFiles } from './receive-files.ts';
import { type FileToSend, type Progress, sendFiles, type TransferTotals } from './send-files.ts';
import { type Received, type StoredResult, type WorkspaceRequest, workspaceVersion } from './serve-workspace.ts';

export interface Workspace {
  readonly namespace: string;
  /** The text of a file. Throws SourceNotFound. */
  read(file: string): Promise<string>;
  /** Uploads the files of one source. Paths are relative to the workspace root. */
  upload(source: UploadedSource, files: readonly FileToSend[], progress?: Progress): Promise<Received>;
  /** Downloads a folder, skipping files that are already present. */
  download(folder: string, withBlobs: boolean, receiver: Receiver): Promise<TransferTotals>;
  results(folder: string): Promise<StoredResult[]>;
  deleteResult(folder: string): Promise<unknown>;
  close(): void;
}

export type UploadedSource = Omit<Extract<WorkspaceRequest, { readonly do: 'receive' }>, 'do'>;

const exitWaitMilliseconds = 1000;
const upgradeAdvice = `install this version of the operator (${manualPage('upgrading.md')}), or pass a matching --image`;

function explainOldImage(error: ThawError): ThawError {
  if (!error.message.includes("unknown command 'workspace'")) return error;
  return new ThawError('VersionUnknown', `the workspace's image is older than this command; ${upgradeAdvice}`);
}

/**
 * Opens the workspace. `exec` contains kubectl's arguments before `--`. Throws VersionUnknown if the image is too old
 * or too new.
 */
export async function openWorkspace(kubectl: Kubectl, namespace: string, exec: readonly string[]): Promise<Workspace> {
  const running = kubectl.start([...exec, '--', 'thaw', 'workspace', 'serve']);
  const channel = openChannel(running.output, running.input);
  const withKubectlError = <T>(work: Promise<T>): Promise<T> =>
    work.catch(async (thrown: unknown) => {
      // Prefer kubectl's error, which explains why the connection was lost.
      const error = await Promise.race([running.ended, delay(exitWaitMilliseconds, null, { ref: false })]);
      throw error ? explainOldImage(error) : thrown;
    });
  const sendRequest = (request: WorkspaceRequest): Promise<void> => channel.send(request);
  const { version } = await withKubectlError(channel.receive<{ readonly version: number }>());
  if (version !== workspaceVersion) {
    const expected = `this command uses ${workspaceVersion}; ${upgradeAdvice}`;
    throw new ThawError('VersionUnknown', `the workspace's image uses protocol version ${version}, but ${expected}`);
  }
  return {
    namespace,
    read: (file) =>
      withKubectlError(
        (async () => {
          await sendRequest({ do: 'read', path: file });
          const { bytes } = await channel.receive<{ readonly bytes: number }>();
          return (await buffer(channel.bytes(bytes))).toString('utf8');
        })(),
      ),
    upload: (source, files, progress) =>
      withKubectlError(
        sendRequest({ do: 'receive', ...source }).then(() => sendFiles<Received>(channel, files, progress)),
      ),
    download: (folder, withBlobs, receiver) =>
      withKubectlError(
        (async () => {
          await sendRequest({ do: 'send', folder, withBlobs });
          const exchanged = await receiveFiles(channel, receiver);
          await channel.send(exchanged);
          return exchanged;
        })(),
      ),
    results: (folder) =>
      withKubectlError(sendRequest({ do: 'results', folder }).then(() => channel.receiveAll<StoredResult>())),
    deleteResult: (folder) => withKubectlError(sendRequest({ do: 'delete', folder }).then(() => channel.receive())),
    close: () => running.stop(),
  };
}
