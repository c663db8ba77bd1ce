// The scenario that a seed generates: a job, latencies, and the kinds and duration of faults. It is sampled before the
// run; the timing of individual events is sampled during the run.

import { aPlan, aStage } from '@thaw/coordinator/testing/builders.ts';
import { clipPoolings } from '@thaw/graph/head-search/clip-pooling.ts';
import type { JobPlan, StagePlan } from '@thaw/job/job-plan.ts';
import type { Optimizer } from '@thaw/schedule/resolved-stage.ts';
import { type SeededRandom, seededRandom } from './random.ts';

export const faultKinds = [
  'kill',
  'freeze',
  'leave',
  'cutSession',
  'cutExchange',
  'cutSending',
  'cutReceiving',
  'scale',
  'crashCoordinator',
  'replaceCoordinator',
  'orderedEnd',
  'slow',
  'freezeCoordinator',
  'jumpClock',
  'damageSnapshot',
  'stallWrites',
] as const;
/** Faults of jobs whose trainers have nats-servers of their own. */
const meshFaultKinds = ['killServer', 'cutRoute', 'loseNode'] as const;
/** Faults of GPUs and objects. An abort inside TensorFlow is a `kill`. */
const policyFaultKinds = ['hang', 'longCompile', 'badNodes', 'otherDriver', 'denyPrefix'] as const;
export type PolicyFaultKind = (typeof policyFaultKinds)[number];
export type FaultKind =
  | (typeof faultKinds | typeof meshFaultKinds)[number]
  | 'resizeGroup'
  | 'nodeError'
  | 'measureSpeed'
  | PolicyFaultKind;

/** A range of milliseconds, both ends included. */
export type Range = readonly [least: number, most: number];

export interface Scenario {
  readonly seed: number;
  readonly plan: JobPlan;
  /** The optimizer of each stage. */
  readonly optimizers: readonly Optimizer[];
  /** The local steps of each stage. */
  readonly localSteps: readonly number[];
  /** The stage whose every step leaves a model that fails on the validation subset. */
  readonly harmfulStage?: number;
  readonly control: Range;
  readonly exchange: Range;
  /** The share of the exchange's frames that never arrive. */
  readonly lost: number;
  /** The share of frames that come twice. */
  readonly repeated: number;
  /** The share of frames that come damaged. */
  readonly spoiled: number;
  /** The fraction of frames that are accompanied by a replayed frame from any generation. */
  readonly strayed: number;
  /** How many machines the trainers share; 0 gives each its own. */
  readonly machines: number;
  /** How many nodes the trainers report; with 0 they report none and use only the broker. */
  readonly nodes: number;
  /** The probability that no shared-memory file is available. */
  readonly fileless: number;
  /** The time for one shard's gradient, or one part of an evaluation. */
  readonly compute: Range;
  /** The time to apply a step's summed gradient. */
  readonly apply: Range;
  /** Fetching or storing a state. */
  readonly transfer: Range;
  /** Whether states count as large, so that a newer one replaces one that waits for its upload. */
  readonly skipsUploads: boolean;
  /** How long it takes from the start of a process to its being ready. */
  readonly probe: Range;
  /** The time for a joining trainer's initial work. */
  readonly preparing: Range;
  /** Writing the coordinator's state. */
  readonly write: Range;
  /** The time for other disk operations: saving or reading a checkpoint, or removing an old state. */
  readonly disk: Range;
  /** Maximum clock drift, in percent. */
  readonly drift: number;
  readonly faults: readonly FaultKind[];
  /** The mean time between faults. */
  readonly faultEvery: number;
  /** The time in milliseconds after which no more faults occur. */
  readonly quietAt: number;
}

const optimizers: readonly Optimizer[] = [
  { kind: 'sgd' },
  { kind: 'momentum', momentum: 0.9, nesterov: true },
  { kind: 'adam', beta1: 0.9, beta2: 0.999, epsilon: 1e-7 },
  { kind: 'adamw', beta1: 0.9, beta2: 0.99, epsilon: 1e-7, weightDecay: 0.01 },
  { kind: 'rmsprop', rho: 0.9, epsilon: 1e-7, momentum: 0.5 },
];

export function scenarioOf(seed: number): Scenario {
  const chance = seededRandom(seed, 'job');
  const isFast = chance.happens(0.3);
  const kinds = faultKinds.filter((kind) => chance.happens(shareOf(kind)));
  const drawn: Scenario = {
    seed,
    plan: planOf(chance),
    optimizers: [0, 1, 2].map(() => chance.pick(optimizers)),
    localSteps: localStepsOf(seed),
    control: [1, chance.pick([2, 20, 300, 1500])],
    exchange: [1, chance.pick([2, 20, 200])],
    lost: chance.pick([0, 0, 0.02, 0.2]),
    repeated: chance.pick([0, 0, 0.02, 0.2]),
    spoiled: chance.pick([0, 0, 0.01, 0.1]),
    strayed: chance.pick([0, 0.1, 0.4]),
    compute: isFast ? [1, 5] : [20, chance.pick([30, 200])],
    apply: [0, chance.pick([1, 100, 300])],
    transfer: [1, chance.pick([5, 100, 800])],
    probe: [100, chance.pick([300, 3000])],
    write: [0, chance.pick([2, 20, 200])],
    disk: [0, chance.pick([2, 20, 200, 3000])],
    drift: chance.pick([0, 1, 10]),
    faults: kinds.length > 0 ? kinds : ['kill'],
    faultEvery: chance.pick([300, 1000, 3000]),
    quietAt: chance.between(3000, 60_000),
    machines: chance.pick([0, 1, 1, 2]),
    nodes: 0,
    skipsUploads: seededRandom(seed, 'uploads').happens(0.7),
    fileless: chance.pick([0, 0, 0.3]),
    preparing: [0, chance.pick([10, 300, 3000])],
  };
  const paced = chance.happens(0.2) ? withLongSteps(drawn) : drawn;
  return withPolicyFaults(
    withBadNodes(
      withIdling(
        withMesh(
          withSharing(withCopies(withOwnShards(withFallback(withRestarts(withSubsets(withAccumulation(paced))))))),
        ),
      ),
    ),
  );
}

/** Validates later stages within their epochs. Some of them are harmful. */
function withSubsets(drawn: Scenario): Scenario {
  const chance = seededRandom(drawn.seed, 'subsets');
  if (!chance.happens(0.3)) return drawn;
  const stages = drawn.plan.stages.map((stage, index): StagePlan => {
    const everySteps = chance.between(1, 2) * (drawn.localSteps[index] as number);
    const subset = { everySteps, samples: 30, parts: chance.between(1, 3) };
    return index === 0 ? stage : { ...stage, subset, onWorse: 'rollback', onEnter: 'restoreBest' };
  });
  return { ...drawn, plan: { ...drawn.plan, stages }, harmfulStage: chance.between(1, 2) };
}

/** Checks the training loss of later stages after every round. The losses are random, so some stages restart. */
function withRestarts(drawn: Scenario): Scenario {
  if (!seededRandom(drawn.seed, 'restarts').happens(0.25)) return drawn;
  const stages = drawn.plan.stages.map((stage, index): StagePlan => {
    const everySteps = drawn.localSteps[index] as number;
    const withinSteps = Math.min(stage.steps, stage.stepsPerEpoch) - 1;
    const judged = { validatesStart: true, onWorse: 'rollbackTies', onEnter: 'restoreBest' } as const;
    return index === 0
      ? stage
      : { ...stage, ...judged, rateCheck: { initialSteps: everySteps, everySteps, withinSteps, learningRate: 0.01 } };
  });
  return { ...drawn, plan: { ...drawn.plan, stages } };
}

/** Limits the first of three stages to a part of the data, and trains the last only if the second is rolled back. */
function withFallback(drawn: Scenario): Scenario {
  const [head, second, last] = drawn.plan.stages;
  if (!head || !second?.onWorse || !last || !seededRandom(drawn.seed, 'fallback').happens(0.5)) return drawn;
  const stages: StagePlan[] = [
    { ...head, sampleLimit: { train: 100, validation: 30, validationParts: 2 } },
    second,
    { ...last, isFallback: true },
  ];
  return { ...drawn, plan: { ...drawn.plan, stages } };
}

function withAccumulation(drawn: Scenario): Scenario {
  const chance = seededRandom(drawn.seed, 'accumulation');
  const stages = drawn.plan.stages.map(
    (stage, index): StagePlan =>
      chance.happens(0.4) && drawn.localSteps[index] === 1 ? { ...stage, accumulatesGradients: true } : stage,
  );
  return { ...drawn, plan: { ...drawn.plan, stages } };
}

/** Gives the first stage and a fallback stage their own shards, which may be fewer than the trainers. */
function withOwnShards(drawn: Scenario): Scenario {
  const chance = seededRandom(drawn.seed, 'shards');
  if (!chance.happens(0.3)) return drawn;
  const stages = drawn.plan.stages.map((stage, index) =>
    index === 0 || stage.isFallback ? { ...stage, shards: chance.between(1, drawn.plan.shards) } : stage,
  );
  return { ...drawn, plan: { ...drawn.plan, stages } };
}

/** Makes the second stage stream compact copies, so that its shard owners are planned during the first. */
function withCopies(drawn: Scenario): Scenario {
  if (!seededRandom(drawn.seed, 'copies').happens(0.4)) return drawn;
  const stages = drawn.plan.stages.map(
    (stage, index): StagePlan => (index === 1 ? { ...stage, streamsCopies: true } : stage),
  );
  return { ...drawn, plan: { ...drawn.plan, stages } };
}

function localStepsOf(seed: number): number[] {
  const chance = seededRandom(seed, 'rounds');
  return [0, 1, 2].map(() => chance.pick([1, 1, 1, 2, 3, 8]));
}

/** Spreads the trainers over nodes. Those that share no memory may still share a node, as pods do. */
function withMesh(drawn: Scenario): Scenario {
  const chance = seededRandom(drawn.seed, 'mesh');
  if (drawn.machines === 1 || chance.happens(0.15)) return drawn;
  const faults = [...drawn.faults, ...meshFaultKinds.filter(() => chance.happens(0.6))];
  return { ...drawn, faults, nodes: drawn.machines || chance.pick([2, 3, 1000]) };
}

/** Adds the extraction pass, during which there may be more trainers than shards, and maybe a head search. */
function withSharing(drawn: Scenario): Scenario {
  const chance = seededRandom(drawn.seed, 'sharing');
  if (!chance.happens(0.4)) return drawn;
  const { plan } = drawn;
  const trainersMax = chance.between(plan.trainersMax, plan.shards + 3);
  const replicas = chance.between(plan.trainersMin, trainersMax);
  const pass = { chunks: chance.between(1, 16), ...(chance.happens(0.5) && { startsEarly: true as const }) };
  const headSearch = { cuts: ['c', 'b', 'a'], poolings: clipPoolings, samples: 1, chunks: chance.between(1, 6) };
  // A job with retention keeps its architecture.
  const search = chance.happens(0.5) && !plan.retention && { headSearch };
  return { ...drawn, plan: { ...plan, ...pass, ...search, trainersMax, replicas } };
}

/** Makes stages fastest on random numbers of trainers: at first by the plan, and later by measurements. */
function withIdling(drawn: Scenario): Scenario {
  const chance = seededRandom(drawn.seed, 'idling');
  if (!chance.happens(0.3)) return drawn;
  const { plan } = drawn;
  const stageSeconds = plan.stages.map(() => Array.from({ length: plan.shards }, () => chance.between(10, 100)));
  return { ...drawn, plan: { ...plan, stageSeconds }, faults: [...drawn.faults, 'resizeGroup', 'resizeGroup'] };
}

/** Adds trainers that report their node's error, and measured speeds that move shards or idle a trainer. */
function withBadNodes(drawn: Scenario): Scenario {
  if (!seededRandom(drawn.seed, 'nodes').happens(0.3)) return drawn;
  return { ...drawn, faults: [...drawn.faults, 'nodeError', 'measureSpeed', 'measureSpeed'] };
}

function withPolicyFaults(drawn: Scenario): Scenario {
  if (!seededRandom(drawn.seed, 'devices').happens(0.25)) return drawn;
  return { ...drawn, plan: { ...drawn.plan, maxBadSamples: 1 }, faults: [...drawn.faults, ...policyFaultKinds] };
}

export function isPolicyFault(kind: FaultKind): kind is PolicyFaultKind {
  return policyFaultKinds.some((one) => one === kind);
}

/** Uses steps long enough to appear in heartbeats, and mostly membership changes that can wait for a step boundary. */
function withLongSteps(drawn: Scenario): Scenario {
  const scaling = Array.from({ length: 2 * drawn.faults.length }, () => 'scale' as const);
  return { ...drawn, compute: [200, 1500], faults: [...drawn.faults, ...scaling], faultEvery: 3000 };
}

/** The share of runs with faults of this kind. */
function shareOf(kind: FaultKind): number {
  const rare: readonly FaultKind[] = ['crashCoordinator', 'replaceCoordinator', 'orderedEnd'];
  return rare.includes(kind) ? 0.15 : 0.6;
}

/** Returns the reference scenario: the same job with one trainer and no faults. */
export function faultFree(scenario: Scenario): Scenario {
  const plan: JobPlan = { ...scenario.plan, replicas: 1, trainersMin: 1 };
  const swift = {
    control: [1, 1],
    exchange: [1, 1],
    compute: [1, 1],
    apply: [0, 0],
    transfer: [1, 1],
    write: [1, 1],
    disk: [1, 1],
  } as const;
  return {
    ...scenario,
    ...swift,
    plan,
    lost: 0,
    repeated: 0,
    spoiled: 0,
    strayed: 0,
    drift: 0,
    faults: [],
    quietAt: 0,
  };
}

function planOf(chance: SeededRandom): JobPlan {
  const shards = chance.between(1, 8);
  const max = chance.between(1, shards);
  const min = chance.happens(0.7) ? 1 : chance.between(1, Math.min(max, 2));
  const stages = Array.from({ length: chance.between(1, 3) }, (_, index) => stageOf(chance, index));
  return aPlan({
    shards,
    trainersMax: max,
    trainersMin: min,
    replicas: chance.between(min, max),
    stages,
    parts: { validation: chance.between(1, 5), test: chance.between(1, 5) },
    samples: { train: 1000, validation: 1000, test: 1000 },
    weights: chance.pick(['best', 'last']),
    snapshotSeconds: chance.pick([1, 3, 60]),
    // The first part fits little more than the state's layout.
    transferPartBytes: chance.pick([216, 216, 1_000_000]),
    ...(chance.happens(0.2) && { calibrate: 'temperature' }),
    ...(chance.happens(0.2) && retentionOf(chance)),
  });
}

function stageOf(chance: SeededRandom, index: number): StagePlan {
  const stepsPerEpoch = chance.between(1, 8);
  const patience = { metric: 'accuracy', mode: 'max', patience: chance.between(1, 3), minDelta: 0 } as const;
  return aStage({
    name: `stage-${index}`,
    stepsPerEpoch,
    steps: chance.between(1, 4 * stepsPerEpoch),
    advanceOn: chance.happens(0.3) ? patience : null,
    optimizerState: chance.pick(['keep', 'reset']),
    onEnter: chance.pick(['continue', 'restoreBest']),
    ...(index > 0 && chance.happens(0.15) && { ranked: index }),
  });
}

/** Also evaluates the previous task, so a stage may be rolled back. */
function retentionOf(chance: SeededRandom): Partial<JobPlan> {
  const maxDrop = chance.pick([null, 0.3]);
  return {
    samples: { train: 1000, validation: 1000, test: 1000, retention: 1000 },
    parts: { validation: 3, test: 3, retention: chance.between(1, 4) },
    retention: { classes: 2, maxDrop, onExceed: chance.pick(['stop', 'rollback']) },
  };
}
