// Reads the S3 settings from the standard AWS environment variables. Values are validated, and profiles and roles
// looked up, only if a job has an s3: source.

import type { RetryTiming } from '../network/request-retries.ts';
import type { RetryDeadline } from '../network/retry-deadline.ts';

export interface S3Environment {
  readonly accessKeyId?: string | undefined;
  readonly secretAccessKey?: string | undefined;
  /** Session token of temporary credentials. */
  readonly sessionToken?: string | undefined;
  readonly region?: string | undefined;
  /** URL of an S3-compatible server other than AWS. */
  readonly endpoint?: string | undefined;
  /** `auto`, `path` or `virtual`, as in the AWS CLI's `addressing_style`. */
  readonly addressingStyle?: string | undefined;
  /** The process environment, with Azure's storage account. The AWS SDK looks up profiles and roles in it if no keys are set. */
  readonly variables?: NodeJS.ProcessEnv | undefined;
  /** Set by a coordinator. Commands such as `thaw plan` try each request only a few times. */
  readonly outages?: OutagePolicy | undefined;
}

export interface OutagePolicy {
  readonly deadline: RetryDeadline;
  /**
   * Whether the endpoint has ever responded like S3 during this run. The S3 client sets it. Until then, an outage cannot
   * be told from a mistyped endpoint, and is not waited for.
   */
  isEndpointConfirmed: boolean;
  readonly timing?: RetryTiming;
}

/** Reads the variables. Values are trimmed, and empty ones count as unset. Only main.ts passes `env`. */
export function s3Environment(env: NodeJS.ProcessEnv): S3Environment {
  const given = (name: string): string | undefined => env[name]?.trim() || undefined;
  return {
    accessKeyId: given('AWS_ACCESS_KEY_ID'),
    secretAccessKey: given('AWS_SECRET_ACCESS_KEY'),
    sessionToken: given('AWS_SESSION_TOKEN'),
    region: given('AWS_REGION') ?? given('AWS_DEFAULT_REGION'),
    endpoint: given('AWS_ENDPOINT_URL_S3') ?? given('AWS_ENDPOINT_URL'),
    addressingStyle: given('AWS_S3_ADDRESSING_STYLE'),
    variables: env,
  };
}

/** Removes the variables of AWS, Azure and Google, so that processes that do not use a bucket cannot leak its credentials. */
export function withoutS3(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(env).filter(([name]) => !/^(AWS_|AZURE_|GOOGLE_APPLICATION_CREDENTIALS$)/.test(name)),
  );
}
