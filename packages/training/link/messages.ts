// Messages between the compute thread and the comms thread. Bulk gradients go through the collective's shared buffers
// and progress through the board; everything here is small or transferred.

import type { MessagePort } from 'node:worker_threads';
import type { ProcessSettings } from '@thaw/common/environment/variables.ts';
import type { PackLevel } from '@thaw/common/features/pack.ts';
import type { PackStore } from '@thaw/common/features/pack-store.ts';
import type { NetworkEnvironment } from '@thaw/common/network/network-environment.ts';
import type { ClientAccess } from '@thaw/common/wire/client/connect.ts';
import type { CompileChoice } from '@thaw/job/compilation.ts';
import type { ChunkAssignment__Output } from '@thaw/proto/gen/thaw/v1/ChunkAssignment.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { SyncPoint__Output } from '@thaw/proto/gen/thaw/v1/SyncPoint.ts';
import type { TrainerMessage } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import type { DownloadRequest } from '../data/lease-channel.ts';
import type { DownloadSettings } from '../data/sample-downloads.ts';
import type { MeshSettings } from '../nats/mesh.ts';
import type { PresignRequest } from './presigned-samples.ts';

export interface CommsOptions
  extends ClientAccess,
    Pick<ProcessSettings, 'logFile' | 'logLevel' | 'cacheDirectory' | 'metricsListen'> {
  /** The coordinator's address, host:port. */
  readonly coordinator: string;
  /** Whether the process that started this trainer also keeps the coordinator running. */
  readonly launched: boolean;
  readonly name: string;
  /** The ID of this trainer process; a restarted trainer gets a new one. */
  readonly incarnation: string;
  /** Whether this trainer joins in addition to the number of trainers that the job requests. */
  readonly isGuest: boolean;
  readonly node: string;
  readonly mesh: MeshSettings;
  /** Address, host:port, at which blobs are served to other trainers. */
  readonly listen: string;
  /** Network settings for external servers: buckets and web servers. */
  readonly network: NetworkEnvironment;
  /** Memory of the progress board, see progress-board.ts. */
  readonly board: SharedArrayBuffer;
  /** The newest directive's revision as one Int32, by which the compute thread sees that its work was superseded. */
  readonly fence: SharedArrayBuffer;
}

export interface Blob {
  readonly digest: string;
  readonly bytes: number;
}

/**
 * Requests from the compute thread to the comms thread. Byte arrays are transferred, not copied, so the sender's arrays
 * are empty afterward.
 */
export interface CommsRequests {
  /**
   * Asks the coordinator to release this trainer; a finish directive follows. Returns false if the coordinator is not
   * connected or this trainer is not ready yet.
   */
  requestLeave(reason: string): Promise<boolean>;
  /** Fetches a blob from the coordinator. */
  fetch(digest: string): Promise<Uint8Array>;
  /** Returns the path of a blob in this machine's cache, downloading it if missing, preferably from other trainers. */
  fetchFile(digest: string): Promise<string>;
  /** Prepares the download of samples, once and before the first `download` message. */
  openDownloads(settings: DownloadSettings): Promise<void>;
  /** Stores bytes at the coordinator. */
  store(bytes: Uint8Array<ArrayBuffer>): Promise<Blob>;
  /** Whether the coordinator still has a stored blob, which it then keeps. */
  keep(digest: string): Promise<boolean>;
  /** The methods of the job's shared feature store. */
  readonly listFeatures: PackStore['list'];
  readonly readFeatures: PackStore['read'];
  writeFeatures(level: PackLevel, name: string, bytes: Uint8Array<ArrayBuffer>): Promise<string | null>;
  readonly reserveFeatures: PackStore['reserve'];
}

/** Builds a transfer list: the buffers of all byte arrays in `values`, including those in arrays. */
export function transferListOf(values: readonly unknown[]): ArrayBuffer[] {
  return values.flat().flatMap((value) => (value instanceof Uint8Array ? [value.buffer as ArrayBuffer] : []));
}

export type ToComms =
  | { readonly kind: 'send'; readonly message: TrainerMessage }
  | { readonly kind: 'startCollectives'; readonly ports: readonly MessagePort[]; readonly welcome: Welcome__Output }
  | {
      readonly kind: 'request';
      readonly id: number;
      readonly name: keyof CommsRequests;
      /** The arguments of the call. */
      readonly given: readonly unknown[];
    }
  | { readonly kind: 'presign'; readonly request: PresignRequest }
  | { readonly kind: 'download'; readonly request: DownloadRequest }
  | { readonly kind: 'retryBucketFor'; readonly seconds: number }
  | { readonly kind: 'observe'; readonly observation: Observation }
  | { readonly kind: 'close' };

export type FromComms =
  | { readonly kind: 'started'; readonly metricsPort: number; readonly metricsAddress: string }
  | { readonly kind: 'welcome'; readonly welcome: Welcome__Output }
  | { readonly kind: 'compilation'; readonly choice: CompileChoice }
  | { readonly kind: 'directive'; readonly directive: Directive__Output }
  | { readonly kind: 'syncPoint'; readonly syncPoint: SyncPoint__Output }
  | { readonly kind: 'chunks'; readonly chunks: ChunkAssignment__Output }
  | { readonly kind: 'answered'; readonly id: number; readonly value: unknown }
  | { readonly kind: 'refused'; readonly id: number; readonly code: string; readonly message: string }
  | { readonly kind: 'fatal'; readonly code: string; readonly message: string }
  | { readonly kind: 'closed' };

/** One finished piece of work, for the metrics. */
export type Observation =
  | {
      readonly kind: 'round';
      readonly steps: number;
      /** Steps in which the loss or a gradient held NaN or infinity. */
      readonly stepsNonFinite: number;
      readonly samples: number;
      readonly reducedBytes: number;
      /** The mean time of a step. */
      readonly seconds: Readonly<Record<StepPart, number>>;
    }
  | {
      readonly kind: 'features';
      /** Cache hits on features in memory, on disk and on another machine, and on decoded samples. */
      readonly hits: Readonly<Record<'memory' | 'disk' | 'shared' | 'pixels', number>>;
      /** Samples that ran through frozen layers, by the cache level that supplied their input. */
      readonly computed: readonly (readonly [from: string, samples: number])[];
      readonly misses: number;
      /** How many samples were decoded, and how many entries on disk were damaged. */
      readonly decoded: number;
      readonly corrupt: number;
      /** Bytes that the cache holds in memory, and bytes written to disk since the start. */
      readonly bytes: Readonly<Record<'memory' | 'written', number>>;
    }
  | { readonly kind: 'badSample'; readonly set: string }
  /** A checkpoint was taken: how long training paused for it, and its size. */
  | { readonly kind: 'checkpoint'; readonly pauseSeconds: number; readonly bytes: number }
  /** The engine has started on a GPU, which can be monitored from now on. */
  | { readonly kind: 'gpuOpened' }
  | { readonly kind: 'engine'; readonly tensors: number; readonly bytes: number };

export const stepParts = ['data', 'features', 'compute', 'exchange', 'apply'] as const;
export type StepPart = (typeof stepParts)[number];
