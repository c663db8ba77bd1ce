// A trainer that `thaw run` has started before its coordinator listens loads the engine, and then waits for the launcher
// to say the rest of its environment: one line of JSON on stdin.

import { createInterface } from 'node:readline';
import { loadTensorflowAhead } from './engine/tensorflow/load-tensorflow.ts';

/** The whole environment; null where the launcher has gone without a word. */
export async function awaitLauncher(env: NodeJS.ProcessEnv): Promise<NodeJS.ProcessEnv | null> {
  if (env.THAW_LAUNCHED !== '1' || env.THAW_COORDINATOR) return env;
  if (env.THAW_THREADS_AHEAD) await loadTensorflowAhead(Number(env.THAW_THREADS_AHEAD));
  for await (const line of createInterface({ input: process.stdin })) return { ...env, ...JSON.parse(line) };
  return null;
}
