// Parses and validates a FineTuneSweep. The result is cached per generation, because checking every value is slow.

import type { FineTuneSweep } from '@thaw/cluster/fine-tune-sweep.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { type SweepPlan, sweepPlan } from '@thaw/sweep/advance.ts';
import { type ParsedSweep, parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { stagesOfJob } from '@thaw/sweep/stages-of-job.ts';
import { sweepShape } from '@thaw/sweep/sweep-shape.ts';
import type { SweepFacts } from '../core/sweeps/sweep-facts.ts';

export interface SweepReader {
  /** Returns the parsed sweep, or its validation error. */
  read(sweep: FineTuneSweep): Promise<SweepFacts['read']>;
  forget(uid: string): void;
}

export function sweepReader(): SweepReader {
  const plansByUid = new Map<string, { readonly generation: number; readonly found: Promise<SweepFacts['read']> }>();
  return {
    read(sweep) {
      const { uid, generation } = sweep.metadata;
      const cached = plansByUid.get(uid);
      if (cached?.generation === generation) return cached.found;
      const found = planOf(sweep).catch((thrown: unknown) => {
        const { code, message } = toThawError(thrown);
        return { reason: code, message };
      });
      plansByUid.set(uid, { generation, found });
      return found;
    },
    forget: (uid) => void plansByUid.delete(uid),
  };
}

async function planOf(sweep: FineTuneSweep): Promise<SweepPlan> {
  const { apiVersion, kind, metadata, spec } = sweep;
  const named: unknown = spec.job;
  if (typeof named === 'string') {
    const remedy = 'expected an inline job; `thaw run FILE --kube` inlines it for you';
    throw new ThawError('JobInvalid', `spec.job: found the path ${named}; ${remedy}`);
  }
  const { name } = metadata;
  const text = JSON.stringify({ apiVersion, kind, metadata: { name }, spec });
  const parsed = readParsed({ text, fileName: name });
  const shape = await sweepShape(parsed, async (trial) => stagesOfJob(trial.job));
  if (parsed.sweep.spec.halving && !Number.isFinite(shape.epochs)) {
    const expected = 'expected `epochs`, because successive halving on a cluster compares trials by epoch';
    throw new ThawError('JobInvalid', `spec.job.train.schedule.stages: found a stage with \`steps\`; ${expected}`);
  }
  return sweepPlan(parsed, shape);
}

function readParsed({ text, fileName }: { readonly text: string; readonly fileName: string }): ParsedSweep {
  const parsed = withoutLocations(fileName, () => parseSweep({ text, fileName, named: null, set: [] }));
  return { ...parsed, trialJob: (...values) => withoutLocations(fileName, () => parsed.trialJob(...values)) };
}

/** Strips line and column numbers from errors, because they refer to generated text that the user never sees. */
function withoutLocations<T>(fileName: string, work: () => T): T {
  try {
    return work();
  } catch (thrown) {
    const { code, message } = toThawError(thrown);
    const locations = new RegExp(`^${fileName}:\\d+:\\d+: `, 'gm');
    throw new ThawError(code, message.replace(locations, ''), { cause: thrown });
  }
}
