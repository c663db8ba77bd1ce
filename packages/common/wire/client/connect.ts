// gRPC clients for the coordinator and for trainers that serve blobs. They connect lazily, reconnect within a second,
// allow large messages (evaluation reports are not chunked), and widen the flow-control window for bulk downloads.
// Certificates enable mutual TLS, and every call carries the job's token.

import {
  type ChannelCredentials,
  type ClientOptions,
  credentials,
  InterceptingCall,
  type Interceptor,
} from '@grpc/grpc-js';
import type { BlobsClient } from '@thaw/proto/gen/thaw/v1/Blobs.ts';
import type { FeaturesClient } from '@thaw/proto/gen/thaw/v1/Features.ts';
import type { JobsClient } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import type { PreprocessingClient } from '@thaw/proto/gen/thaw/v1/Preprocessing.ts';
import type { SamplesClient } from '@thaw/proto/gen/thaw/v1/Samples.ts';
import type { SessionClient } from '@thaw/proto/gen/thaw/v1/Session.ts';
import { thawProto } from '@thaw/proto/load.ts';
import type { Certificates } from '../../certificates/read-certificates.ts';
import { expectRole, type Role } from '../../certificates/role.ts';
import { requireSecret } from '../../network/header-text.ts';
import { messageBytesMax } from '../message-size.ts';

const windowBytes = 4 * 1024 * 1024;

/** Name of the metadata entry that carries the job's token. */
export const tokenKey = 'thaw-token';

/** A client's credentials. */
export interface ClientAccess {
  /** The client's certificates; null: the connection is not encrypted. */
  readonly certificates: Certificates | null;
  /** The job's token; null: none. */
  readonly token: string | null;
}

/** Calls of one client to one address share a connection, and so do clients made with these options. */
export const channelOptions: ClientOptions = {
  'grpc.max_receive_message_length': messageBytesMax,
  'grpc.max_send_message_length': messageBytesMax,
  'grpc-node.flow_control_window': windowBytes,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  // Keepalive detects a peer that vanished without closing the connection, such as a stopped process.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5000,
  // A proxy named in the environment is not for traffic between our own processes.
  'grpc.enable_http_proxy': 0,
};

const openAccess: ClientAccess = { certificates: null, token: null };

/** Connects to a coordinator. `client.open()` is the bidirectional control stream. `address`: host:port. */
export function connectSession(address: string, access = openAccess): SessionClient {
  return new (thawProto().Session)(address, channelCredentials(access), optionsFor(access));
}

export function connectBlobs(address: string, access = openAccess): BlobsClient {
  return new (thawProto().Blobs)(address, channelCredentials(access), optionsFor(access));
}

export function connectSamples(address: string, access = openAccess): SamplesClient {
  return new (thawProto().Samples)(address, channelCredentials(access), optionsFor(access));
}

export function connectFeatures(address: string, access = openAccess): FeaturesClient {
  return new (thawProto().Features)(address, channelCredentials(access), optionsFor(access));
}

export function connectPreprocessing(address: string, access = openAccess): PreprocessingClient {
  return new (thawProto().Preprocessing)(address, channelCredentials(access), optionsFor(access));
}

/** Connects to another trainer, for its blobs. */
export function connectPeerBlobs(address: string, access: ClientAccess): BlobsClient {
  return new (thawProto().Blobs)(address, channelCredentials(access, 'trainer'), optionsFor(access));
}

/** Each of these clients has its own connection, because a shared one would report another client's last failure. */
export function connectJobs(address: string, access = openAccess): JobsClient {
  const options = { ...optionsFor(access), 'grpc.use_local_subchannel_pool': 1 };
  return new (thawProto().Jobs)(address, channelCredentials(access), options);
}

function channelCredentials({ certificates }: ClientAccess, role: Role = 'coordinator'): ChannelCredentials {
  if (!certificates) return credentials.createInsecure();
  const { ca, cert, key } = certificates;
  const checkServerIdentity = expectRole(role);
  return credentials.createSsl(Buffer.from(ca), Buffer.from(key), Buffer.from(cert), { checkServerIdentity });
}

function optionsFor({ certificates, token }: ClientAccess): ClientOptions {
  return {
    ...channelOptions,
    // Only the role is verified, but SNI requires a host name rather than an IP address.
    ...(certificates && { 'grpc.ssl_target_name_override': 'coordinator' }),
    ...(token !== null && { interceptors: [sending(token)] }),
  };
}

function sending(token: string): Interceptor {
  requireSecret('THAW_TOKEN', token);
  return (options, nextCall) =>
    new InterceptingCall(nextCall(options), {
      start(metadata, listener, next) {
        metadata.set(tokenKey, token);
        next(metadata, listener);
      },
    });
}
