// `thaw run` may start a trainer before the coordinator is listening. That trainer preloads the engine, then waits for
// the launcher to send the remaining environment variables as one line of JSON on stdin.

import { createInterface } from 'node:readline';
import { preloadTensorflow } from '@thaw/engine/tensorflow/load-tensorflow.ts';

/** Returns the complete environment, or null if the launcher exited without sending it. */
export async function awaitLauncher(
  env: NodeJS.ProcessEnv,
  stdin: NodeJS.ReadableStream,
): Promise<NodeJS.ProcessEnv | null> {
  if (env.THAW_LAUNCHED !== '1' || env.THAW_COORDINATOR) return env;
  if (env.THAW_THREADS_AHEAD) await preloadTensorflow(Number(env.THAW_THREADS_AHEAD));
  for await (const line of createInterface({ input: stdin })) return { ...env, ...JSON.parse(line) };
  return null;
}
