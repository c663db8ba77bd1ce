// Converts job states and checkpoints that earlier releases stored into the current format.

import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';

type Stored = Readonly<Record<string, unknown>>;
type Convert = (stored: Stored) => Stored;

/** Converts a job state of version 8 to 11. */
export function migrateState(stored: Stored): Stored {
  const names = { reign: 'coordinatorId', openPlan: 'syncPoint', plansIssued: 'syncPointsIssued' };
  // Up to release 0.6.0, a fault lacks the fields by which it is counted.
  const faults = (stored.faults as readonly Stored[] | undefined)?.filter((fault) => 'checkpointStep' in fault);
  return converted(renamed(migrateSchedule({ ...stored, ...(faults && { faults }) }), names), {
    plan: migratePlan,
    engine: migrateEngine,
    syncPoint: withKind('snapshot', 'checkpoint'),
    directive: (directive) => converted(directive, { work: migrateWork }),
    preparation: migrateWork,
    resumed: (resumed) => converted(resumed, { at: (at) => converted(at, { sums: migrateSums }) }),
  });
}

/** Converts a checkpoint file of version 1 to 3. */
export function migrateCheckpointFile(file: Stored): Stored {
  return converted(renamed(file, { snapshot: 'checkpoint' }), {
    checkpoint: (checkpoint) =>
      converted(checkpoint, { sums: migrateSums, schedule: migrateSchedule, engine: migrateEngine }),
  });
}

/** Converts a schedule, or a cached stage of version 1. */
export function migrateSchedule(stored: Stored): Stored {
  return renamed(stored, { held: 'latestState', oldTask: 'previousTask' });
}

/** Up to version 9, a plan lists the names of the classes and their samples. */
function migratePlan({ classSamples: _, ...stored }: Stored): Stored {
  const { classes, stages } = stored as { readonly classes: unknown; readonly stages?: readonly Stored[] };
  const plan = {
    release: '',
    task: 'imageClassification',
    ...stored,
    classes: Array.isArray(classes) ? classes.length : classes,
    ...(stages && { stages: stages.map((stage) => renamed(stage, { overlapsSteps: 'accumulatesGradients' })) }),
  };
  return converted(renamed(plan, { handOverBytes: 'transferPartBytes' }), {
    artifacts: (artifacts) => renamed(artifacts, { oldGraph: 'previousGraph' }),
  });
}

/** Release 0.2.0 had no check of the math functions and sample decoders. */
function migrateEngine(stored: Stored): Stored {
  return converted({ release: '', runtimeDigest: '', ...stored }, { engineClass: migrateEngineClass });
}

/**
 * The first engine classes name the addon that called TensorFlow, and no GPU. Up to release 0.6.0, that of a GPU has the
 * features of its host's CPU.
 */
function migrateEngineClass(stored: Stored): Stored {
  const version = String(stored.version).replace(/^tfjs-node (\S+), (tensorflow \S+),/, '$2, tfjs $1,');
  return { gpu: '', ...stored, version, ...(stored.gpu ? { cpuFeatures: '' } : {}) };
}

function migrateWork(stored: Stored): Stored {
  const names = { soFar: 'priorSums', snapshotMember: 'checkpointMember', handOver: 'transfer' };
  return converted(withKind('rank', 'rankBlocks')(stored), {
    train: (train) => converted(renamed(train, names), { priorSums: migrateSums }),
  });
}

/** Job states of version 8 and checkpoints of version 1 have one field for each metric. */
function migrateSums(stored: Stored): Stored {
  if (!('lossSum' in stored)) return stored;
  const { lossSum, penaltySum, correct, ...others } = stored;
  const totals = { loss: Number(lossSum), penalty: Number(penaltySum), correct: Number(correct) * fixedPointScale };
  return { ...others, totals } satisfies Partial<EpochSums__Output>;
}

function withKind(before: string, kind: string): Convert {
  return (stored) => (stored.kind === before ? { ...stored, kind } : stored);
}

function renamed(stored: Stored, names: Readonly<Record<string, string>>): Stored {
  return Object.fromEntries(Object.entries(stored).map(([name, value]) => [names[name] ?? name, value]));
}

/** Converts those of the given fields that are neither absent nor null. */
function converted(stored: Stored, fields: Readonly<Record<string, Convert>>): Stored {
  const changes = Object.entries(fields).filter(([name]) => stored[name]);
  return {
    ...stored,
    ...Object.fromEntries(changes.map(([name, convert]) => [name, convert(stored[name] as Stored)])),
  };
}

/** Up to release 0.5.0, a checkpoint does not have its engine. The event of a ready trainer has a part of it. */
export function loggedEngine<Class extends object>(ready: {
  readonly engineClass: Class;
  readonly probeDigest: string;
}) {
  const engineClass = migrateEngineClass(ready.engineClass as Stored) as Class;
  return { engineClass, probeDigest: ready.probeDigest, stageProbeDigests: [], runtimeDigest: '', release: '' };
}
