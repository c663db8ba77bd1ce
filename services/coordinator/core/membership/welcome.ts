// Builds the Welcome message for an admitted trainer: the job's identity, the broker URL and the artifacts to download.

import type { Welcome } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import type { JobState } from '../state/state.ts';
import { isUpgraded } from '../state/state.ts';
import { prefetchMessage } from './prefetch.ts';

export function welcomeMessage(state: JobState, incarnation: string, natsUrl: string): Welcome {
  const { uid, term, runToken, plan, compilation, engine } = state;
  const { artifacts } = plan;
  const isEngineFixed = engine !== null && !plan.allowsEngineChange && !isUpgraded(state);
  return {
    uid,
    name: plan.name,
    term,
    runToken,
    natsUrl,
    ...(isEngineFixed && { checkDigests: [engine.probeDigest, engine.runtimeDigest] }),
    jobDigest: artifacts.job,
    graphDigest: artifacts.graph,
    previousGraphDigest: artifacts.previousGraph ?? '',
    manifestDigest: artifacts.manifest,
    weightsDigests: [...artifacts.weights],
    dataRoot: artifacts.dataRoot,
    sharedFolder: artifacts.sharedFolder ?? '',
    stageGpuBytes: [...(plan.stageGpuBytes ?? [])],
    ...(compilation && { compilation: { ...compilation, rejected: [...compilation.rejected] } }),
    ...prefetchMessage(state, incarnation),
  };
}
