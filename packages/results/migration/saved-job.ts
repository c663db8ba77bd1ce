// Converts the saved job (`.thaw/given-job.json`) of version 1, which releases up to 0.7.0 wrote.

import type { Graph } from '@thaw/graph/graph.ts';
import type { CopyRecipe } from '@thaw/tasks/modalities/clips/copies/copy-recipe.ts';

interface Version1 {
  readonly resolved: {
    readonly data: object;
    readonly retention?: object;
    readonly stages: readonly {
      readonly normalizesRounds?: true;
      readonly overlapsSteps?: true;
      readonly readsCopies?: true;
    }[];
  };
  /** The version of the default rules, which was 1 before it was recorded. */
  readonly defaults?: number;
}

/** The compact copies of releases 0.6.0 and 0.7.0. */
const copyRecipe: CopyRecipe = {
  name: 'copies 1',
  yuv: { format: 'yuv420p', chromaLocation: 'left' },
  encoder: '8x8dct=1:aq-mode=1:aq-strength=1.4:dct-decimate=0:fast-pskip=0',
  bytesPerSide: 44,
  bytesPerPixelMax: 1,
  zoomMin: 1,
};

type BlobSearch = (prefix: string) => AsyncIterable<{ readonly digest: string; readonly bytes: Uint8Array }>;

export async function migrateSavedJob(stored: object, blobsStartingWith: BlobSearch): Promise<object> {
  const { defaults = 1, ...saved } = stored as Version1;
  const digests: { graphDigest?: string; previousGraphDigest?: string } = {};
  for (const prefix of ['{"adapters":', '{"input":']) {
    for await (const { digest, bytes } of blobsStartingWith(prefix)) {
      const { output } = JSON.parse(new TextDecoder().decode(bytes)) as Graph;
      const isPrevious = saved.resolved.retention !== undefined && !output.startsWith('head/');
      digests[isPrevious ? 'previousGraphDigest' : 'graphDigest'] = digest;
    }
  }
  const resolved = {
    ...saved.resolved,
    ...(saved.resolved.stages.some(({ readsCopies }) => readsCopies) && {
      data: { ...saved.resolved.data, copyRecipe },
    }),
    // Overlapped steps continue as synchronous ones. Entering the stage drops the forecasts in its checkpoint's slots.
    stages: saved.resolved.stages.map(({ normalizesRounds: _, overlapsSteps, ...stage }) => ({
      ...stage,
      ...(overlapsSteps && { accumulatesGradients: true }),
    })),
  };
  // Release 0.7.0 can finish the runs of all earlier ones. Up to 0.2.0, some models were read differently.
  return { ...saved, resolved, ...digests, release: '0.7.0', ...(defaults <= 2 && { hasOtherModelReader: true }) };
}
