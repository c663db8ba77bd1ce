// Serves a job and its chunks to preprocessing pods.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { unaryHandler } from '@thaw/common/wire/server/error-status.ts';
import type { PreprocessingHandlers } from '@thaw/proto/gen/thaw/v1/Preprocessing.ts';
import { protocolVersion } from '@thaw/proto/protocol-version.ts';
import type { JobState } from '../core/state/state.ts';
import type { PreprocessorPool } from '../runtime/preprocessor-pool.ts';

/** Without a `pool`, the job needs no such pods, and those that are still running get no work. */
export function createPreprocessingService(
  { uid, plan: { artifacts } }: Pick<JobState, 'uid' | 'plan'>,
  pool: PreprocessorPool | undefined,
): PreprocessingHandlers {
  return {
    Open: unaryHandler(async ({ request }) => {
      if (request.protocolVersion !== protocolVersion) {
        const found = `the preprocessing pod has protocol version ${request.protocolVersion}`;
        throw new ThawError('VersionUnknown', `${found}; expected ${protocolVersion}, as in the coordinator's image`);
      }
      const { job, manifest, dataRoot, sharedFolder = '' } = artifacts;
      return {
        uid,
        jobDigest: job,
        manifestDigest: manifest,
        dataRoot,
        sharedFolder,
        chunks: pool?.state.plan.chunks ?? 0,
      };
    }),
    Report: unaryHandler(async ({ request }) => pool?.report(request) ?? {}),
  };
}
