// Reads the coordinator's settings from the environment variables that a launcher or the operator sets.

import path from 'node:path';
import { hostOf, isLoopback } from '@thaw/common/environment/address.ts';
import { listenAddress } from '@thaw/common/environment/http-listen.ts';
import { type HubEnvironment, hubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { withIpv4Fallback } from '@thaw/common/environment/ipv4-fallback.ts';
import { type MlflowEnvironment, mlflowEnvironment } from '@thaw/common/environment/mlflow-environment.ts';
import { type S3Environment, s3Environment } from '@thaw/common/environment/s3-environment.ts';
import {
  bytesVariable,
  type ProcessSettings,
  processSettings,
  requiredVariable,
} from '@thaw/common/environment/variables.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PausePoint } from '@thaw/job/job-plan.ts';
import { stageBytesDefault } from '../adapters/stage-cache/stage-cache.ts';
import type { NatsUrls } from '../run-job.ts';

export interface Environment extends ProcessSettings {
  /** Path of the job file; null for a run that is resumed with the job file in its output folder. */
  readonly jobFile: string | null;
  readonly out: string;
  /** Addresses of the broker; null when a launcher will send them. */
  readonly natsUrls: NatsUrls | null;
  readonly overrides: {
    readonly trainers?: number;
    readonly set?: readonly string[];
    readonly overwrite?: boolean;
    /** True retrains every stage. A time in Unix milliseconds retrains the stages that were cached before it. */
    readonly fresh?: boolean | number;
    readonly resume?: boolean;
    readonly takeOver?: boolean;
    readonly pause?: PausePoint;
    readonly finish?: boolean;
    readonly allowEngineChange?: boolean;
  };
  readonly s3: S3Environment;
  readonly hub: HubEnvironment;
  /** MLflow settings, or null to disable MLflow logging. */
  readonly mlflow: MlflowEnvironment | null;
  readonly stageBytes: number;
  /** host:port that gRPC listens on. */
  readonly listen: string;
  /** Loopback host:port of the unauthenticated status server, or null to disable it. */
  readonly viewListen: string | null;
  /** Address where the live page is served, as host:port. */
  readonly pageListen: string;
  /** Folder of TLS certificates, or null for plaintext. */
  readonly certificates: string | null;
  /** The job's uid, or null to generate one. */
  readonly uid: string | null;
  /** The job's token, or null to generate one. */
  readonly token: string | null;
  /** Base folder of relative `file:` sources, or null for the job file's folder. */
  readonly sources: string | null;
  /** Number of available trainer slots, or undefined if unknown. */
  readonly trainerSlots: number | undefined;
  readonly useAllTrainers: boolean;
}

/** Throws SettingInvalid and AccessDenied. `env`: the process environment, read by main.ts only. */
export function readEnvironment(env: NodeJS.ProcessEnv): Environment {
  const required = (name: string, what: string): string => requiredVariable(env, name, what);
  const overrides = JSON.parse(env.THAW_JOB_OVERRIDES || '{}') as Environment['overrides'];
  const isReplaced = env.THAW_REPLACED === '1';
  const isGiven = env.THAW_JOB_FILE || !(overrides.resume || overrides.takeOver);
  return {
    jobFile: isGiven ? path.resolve(required('THAW_JOB_FILE', 'the path of a job file')) : null,
    out: path.resolve(required('THAW_OUT', 'the path of the output folder')),
    ...processSettings(env),
    natsUrls: env.THAW_LAUNCHED === '1' ? null : natsUrls(required('THAW_NATS_URL', 'the URL of nats-server'), env),
    overrides,
    s3: s3Environment(env),
    hub: hubEnvironment(env),
    mlflow: mlflowEnvironment(env),
    stageBytes: bytesVariable(env, 'THAW_STAGE_BYTES') ?? stageBytesDefault,
    listen: withIpv4Fallback(env.THAW_LISTEN || '127.0.0.1:0'),
    viewListen: env.THAW_VIEW_LISTEN || null,
    pageListen: pageListen(env),
    certificates: env.THAW_CERTS ? path.resolve(env.THAW_CERTS) : null,
    // Without the job's uid, a result in the folder could be another job's, and would be overwritten.
    uid: isReplaced ? required('THAW_JOB_UID', "the job's uid, because THAW_REPLACED is 1") : env.THAW_JOB_UID || null,
    token: env.THAW_TOKEN?.trim() || null,
    sources: env.THAW_SOURCES ? path.resolve(env.THAW_SOURCES) : null,
    trainerSlots: parseTrainerSlots(env.THAW_TRAINER_PLACES),
    useAllTrainers: env.THAW_USE_ALL_TRAINERS === '1',
  };
}

function natsUrls(coordinator: string, { THAW_TRAINERS_NATS_URL }: NodeJS.ProcessEnv): NatsUrls {
  return { coordinator, trainer: THAW_TRAINERS_NATS_URL || coordinator };
}

function parseTrainerSlots(text = ''): number | undefined {
  if (text === '') return undefined;
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new ThawError('SettingInvalid', `THAW_TRAINER_PLACES: found "${text}"; expected a positive integer`);
}

/**
 * Returns the live page's host:port from THAW_PAGE_LISTEN. The page has no encryption, so it is
 * restricted to the loopback interface unless the user opts out. Throws SettingInvalid or AccessDenied.
 */
export function pageListen({ THAW_PAGE_LISTEN: text, THAW_INSECURE_PLAINTEXT: allowed }: NodeJS.ProcessEnv): string {
  const listen = listenAddress('THAW_PAGE_LISTEN', text, '127.0.0.1:7003');
  if (isLoopback(hostOf(listen)) || allowed === '1') return listen;
  const found = `THAW_PAGE_LISTEN: found ${listen}, which exposes the page to the network without encryption`;
  throw new ThawError('AccessDenied', `${found}; expected a loopback address, or --insecure-plaintext`);
}
