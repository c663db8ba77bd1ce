// Builds the FineTuneJob of one trial, identical to a local trial's job. It is owned by its sweep and uses the sweep's
// queue.

import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { annotations, labels } from '@thaw/cluster/names.ts';
import type { Trial } from '@thaw/sweep/compare-trials.ts';
import type { ParsedSweep } from '@thaw/sweep/parse-sweep.ts';
import { settingsText } from '@thaw/sweep/settings-text.ts';
import { trialJobWithSharedFeatures } from '@thaw/sweep/shared-features.ts';
import type { KubernetesObject } from './kubernetes.ts';
import { ownerOf, queueLabelsOf } from './owned.ts';

export interface TrialJobOptions {
  readonly parsed: ParsedSweep;
  readonly trial: Trial;
  /** The pause point, or null to run to completion. */
  readonly pause: string | null;
}

/** Builds a trial's job. Throws JobInvalid if its hyperparameters do not form a valid job. */
export function trialJob(sweep: FineTuneSweep, { parsed, trial, pause }: TrialJobOptions): KubernetesObject {
  const { apiVersion, kind, metadata, spec } = trialJobWithSharedFeatures(parsed, trial) as KubernetesObject & {
    readonly spec: object;
  };
  const job: KubernetesObject & { readonly spec: object } = {
    apiVersion,
    kind,
    metadata: {
      name: metadata.name,
      namespace: sweep.metadata.namespace,
      labels: { ...queueLabelsOf(sweep), [labels.sweep]: sweep.metadata.name },
      annotations: {
        [annotations.settings]: settingsText(trial.settings),
        // An earlier sweep's trial may be past this one's pause point.
        [annotations.overwrite]: 'true',
        ...(pause !== null && { [annotations.pause]: pause }),
      },
      ownerReferences: [ownerOf(sweep)],
    },
    spec,
  };
  return job;
}
