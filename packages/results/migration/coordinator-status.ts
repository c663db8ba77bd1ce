// A job on a cluster keeps its coordinator's image when the operator is upgraded. Up to release 0.3.0, a coordinator's status
// lacks fields that the operator needs.

interface Status {
  readonly trainersWanted: number;
  readonly trainersAsked: number;
  readonly trainerNeeds: { readonly cacheBytes?: number } | null;
}

/** Returns the failure of a job whose coordinator is too old. A new job with its name continues it (ADR 47). */
export function outdatedCoordinator({ trainersWanted, trainersAsked, trainerNeeds }: Status) {
  const isOutdated = trainerNeeds ? trainerNeeds.cacheBytes === undefined : trainersWanted > 0 && trainersAsked === 0;
  if (!isOutdated) return null;
  const remedy = 'delete the job and apply it again, and it continues from its checkpoint';
  return { state: 'Failed', reason: 'VersionUnknown', message: `the job runs Thaw 0.3.0 or earlier; ${remedy}` };
}
