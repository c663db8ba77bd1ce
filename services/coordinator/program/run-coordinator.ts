// Runs a coordinator in a given process and environment, and returns its exit status.

import { type MetricsEndpoint, openMetricsEndpoint } from '../metrics/metrics-endpoint.ts';
import { serveJob } from '../serve-job.ts';
import { reportEnd, reportError } from './ending.ts';
import { readEnvironment } from './environment.ts';
import { serveOnCluster } from './serve-on-cluster.ts';
import { serveOptions } from './serve-options.ts';

/** Serves the job until it ends. Never throws. */
export async function runCoordinator(nodeProcess: NodeJS.Process, env: NodeJS.ProcessEnv): Promise<number> {
  let metrics: MetricsEndpoint | undefined;
  try {
    const environment = readEnvironment(env);
    const { isReplaced, uid } = environment;
    const given = await serveOptions(nodeProcess, environment);
    metrics = await openMetricsEndpoint(environment.metricsListen);
    const options = { ...given, metrics };
    const final = await (isReplaced && uid !== null ? serveOnCluster(nodeProcess, options, uid) : serveJob(options));
    return reportEnd(nodeProcess, final);
  } catch (thrown) {
    return reportError(nodeProcess, thrown);
  } finally {
    void metrics?.close();
  }
}
