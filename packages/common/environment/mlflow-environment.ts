// Reads the MLflow tracking settings from the MLflow client's environment variables.

import os from 'node:os';
import path from 'node:path';

export interface MlflowEnvironment {
  /** URL of a tracking server, or a folder. */
  readonly trackingUri: string;
  readonly experimentName?: string | undefined;
  readonly experimentId?: string | undefined;
  /** An existing MLflow run to log to. */
  readonly runId?: string | undefined;
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly token?: string | undefined;
  /** The MLflow client's credentials file, used if the variables are unset. */
  readonly credentialsFile: string;
}

/** Reads the variables; null if tracking is not configured. Only main.ts passes `env`. */
export function mlflowEnvironment(env: NodeJS.ProcessEnv): MlflowEnvironment | null {
  const given = (name: string): string | undefined => env[`MLFLOW_${name}`]?.trim() || undefined;
  const trackingUri = given('TRACKING_URI');
  if (trackingUri === undefined) return null;
  return {
    trackingUri,
    experimentName: given('EXPERIMENT_NAME'),
    experimentId: given('EXPERIMENT_ID'),
    runId: given('RUN_ID'),
    username: given('TRACKING_USERNAME'),
    password: given('TRACKING_PASSWORD'),
    token: given('TRACKING_TOKEN'),
    credentialsFile: path.join(os.homedir(), '.mlflow', 'credentials'),
  };
}

/** Removes the MLflow variables, so that processes that do not log to MLflow cannot leak its credentials. */
export function withoutMlflow(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('MLFLOW_')));
}
