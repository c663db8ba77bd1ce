// Scores one depth of a head search on a thread of its own. The scores are cached in the feature store, by the content of
// the features, so a later job on the same features does not fit the probes again.

import { createHash } from 'node:crypto';
import { on } from 'node:events';
import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { startThread } from '@thaw/common/system/start-thread.ts';
import { numericsVersion } from '@thaw/job/settings-digests.ts';
import type { ProbeProblem, ProbeScore } from '@thaw/tasks/probes/probe-thread.ts';
import type { FeatureStore } from '../cache/feature-store.ts';
import type { Level, SampleRef } from '../cache/level.ts';

export interface DepthScoring {
  readonly store: FeatureStore;
  /** The sample under whose key the scores are stored. */
  readonly ref: SampleRef;
  /** Called whenever the thread has made progress. A rejection ends the thread. */
  pause(): Promise<void>;
}

export interface ScoredDepth {
  /** One for each pooling. */
  readonly scores: Promise<readonly ProbeScore[]>;
  /** Adds them to the store. */
  keep(): Promise<void>;
}

/** Resolves once the thread has started, or the scores were found. It takes over the problem's features. */
export async function startScoring(problem: ProbeProblem, { store, ref, pause }: DepthScoring): Promise<ScoredDepth> {
  const level = levelOf(problem);
  await store.discoverTrusted(level);
  const [row] = await store.read(level, [ref]);
  if (row instanceof Uint8Array) return { scores: Promise.resolve(scoresIn(row)), keep: async () => undefined };
  const scores = scoreOnThread(problem, pause);
  // The error surfaces when the depth is due.
  scores.catch(() => undefined);
  return {
    scores,
    async keep() {
      const values = Float64Array.from((await scores).flatMap(({ score, samples }) => [score, samples]));
      if (await store.reserveSpare({ level, refs: [ref] })) store.write(level, [[ref, viewBytes(values)]]);
      await store.flush();
    },
  };
}

function levelOf({ features, ...settings }: ProbeProblem): Level {
  const hash = createHash('sha256').update(JSON.stringify({ numericsVersion, ...settings }));
  const rowBytes = 2 * settings.poolings.length * Float64Array.BYTES_PER_ELEMENT;
  return { key: hash.update(features).digest('hex'), name: 'head scores', rowBytes };
}

function scoresIn(row: Uint8Array): ProbeScore[] {
  // The copy is aligned.
  const values = new Float64Array(new Uint8Array(row).buffer);
  return Array.from({ length: values.length / 2 }, (_, i) => ({
    score: values[2 * i] as number,
    samples: values[2 * i + 1] as number,
  }));
}

async function scoreOnThread(problem: ProbeProblem, pause: DepthScoring['pause']): Promise<ProbeScore[]> {
  const thread = startThread(programFile('probes'), { workerData: problem, transferList: [problem.features.buffer] });
  const scores: ProbeScore[] = [];
  try {
    for await (const [message] of on(thread, 'message', { close: ['exit'] })) {
      if (message) scores.push(message as ProbeScore);
      await pause();
    }
  } finally {
    await thread.terminate();
  }
  invariant(scores.length === problem.poolings.length, 'the thread of a head search has ended early');
  return scores;
}
