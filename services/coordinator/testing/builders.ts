// Test builders for the core: plans, well-behaved trainers, and a driver that runs a job through real decisions.

import assert from 'node:assert/strict';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { JobPlan, StagePlan } from '@thaw/job/job-plan.ts';
import type { BestStored__Output } from '@thaw/proto/gen/thaw/v1/BestStored.ts';
import type { CheckpointTaken__Output } from '@thaw/proto/gen/thaw/v1/CheckpointTaken.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { EvaluatedPart__Output } from '@thaw/proto/gen/thaw/v1/EvaluatedPart.ts';
import type { Halted } from '@thaw/proto/gen/thaw/v1/Halted.ts';
import type { Hello__Output } from '@thaw/proto/gen/thaw/v1/Hello.ts';
import type { Ranked__Output } from '@thaw/proto/gen/thaw/v1/Ranked.ts';
import type { Ready__Output } from '@thaw/proto/gen/thaw/v1/Ready.ts';
import type { Report, Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { Trained__Output } from '@thaw/proto/gen/thaw/v1/Trained.ts';
import { protocolVersion } from '@thaw/proto/protocol-version.ts';
import { stopStepOf } from '@thaw/schedule/rounds.ts';
import { sparseOf } from '@thaw/tasks/evaluation/sparse-counts.ts';
import { scoreBin, scoreBins } from '@thaw/tasks/objectives/classification/score-bins.ts';
import { decide } from '../core/decide.ts';
import { nextEpochsKey } from '../core/stages/longer-stage.ts';
import { nextKey } from '../core/stages/stage-reuse.ts';
import { unstoredBestEpoch } from '../core/state/best-epoch.ts';
import type { CoreEvent, Effect } from '../core/state/events.ts';
import { initialState } from '../core/state/initial-state.ts';
import type { JobState, StageResult, Work } from '../core/state/state.ts';

export function aStage(changes: Partial<StagePlan> = {}): StagePlan {
  return {
    name: 'head',
    facts: `sha256:${'a'.repeat(64)}`,
    stepsPerEpoch: 4,
    steps: 8,
    advanceOn: null,
    metric: 'accuracy',
    optimizerState: 'reset',
    onEnter: 'continue',
    ...changes,
  };
}

export function aPlan(changes: Partial<JobPlan> = {}): JobPlan {
  return {
    name: 'digits',
    release: '1.2.3',
    task: 'imageClassification',
    jobDigest: `sha256:${'1'.repeat(64)}`,
    artifacts: {
      job: `sha256:${'2'.repeat(64)}`,
      graph: `sha256:${'3'.repeat(64)}`,
      manifest: `sha256:${'4'.repeat(64)}`,
      weights: [`sha256:${'5'.repeat(64)}`],
      dataRoot: '/data',
    },
    facts: `sha256:${'6'.repeat(64)}`,
    dataDigest: `sha256:${'7'.repeat(64)}`,
    shards: 8,
    classes: 2,
    replicas: 2,
    trainersMin: 1,
    trainersMax: 8,
    stages: [aStage()],
    samples: { train: 100, validation: 20, test: 20 },
    parts: { validation: 3, test: 3 },
    maxBadSamples: 0.02,
    weights: 'best',
    snapshotSeconds: 60,
    transferPartBytes: 1000,
    ...changes,
  };
}

export function incarnationOf(index: number): string {
  return index.toString(16).padStart(16, '0');
}

export function aHello(index: number, changes: Partial<Hello__Output> = {}): Hello__Output {
  return {
    protocolVersion,
    incarnation: incarnationOf(index),
    name: `trainer-${index}`,
    pid: 100 + index,
    highestTerm: 0,
    jobDigest: '',
    isGuest: false,
    ...changes,
  };
}

export function aReady(changes: Partial<Ready__Output> = {}): Ready__Output {
  const engineClass = { engine: 'cpu', version: '1', device: 'cpu', cpuFeatures: 'avx2', threads: 1, gpu: '' };
  return { engineClass, probeDigest: 'abc', stageProbeDigests: [], runtimeDigest: '', metricsPort: 9000, ...changes };
}

export function aTrained(lastStep: number, changes: Partial<Trained__Output> = {}): Trained__Output {
  return {
    appliedStep: lastStep,
    stateDigest: `state-${lastStep}`,
    sums: {
      count: 100,
      stepsSkipped: 0,
      learningRate: 0.01,
      totals: { loss: 50 * fixedPointScale, penalty: 0, correct: 60 * fixedPointScale },
    },
    seconds: { data: 0, features: 1, compute: 2, exchange: 0.5, apply: 0.1, reducedBytes: 1000 },
    frozenIntact: true,
    ...changes,
  };
}

/** Epoch sums up to a step. They differ for each step, so tests can distinguish them. */
export function sumsAfter(step: number): EpochSums__Output {
  const totals = { loss: step, penalty: 0, correct: step };
  return { count: 10 * step, stepsSkipped: 0, learningRate: 0.01, totals };
}

/** A member's checkpoint report in the current epoch. Member 0 stores the state. */
export function aCheckpointReport(
  { term, directive }: JobState,
  { step, member, ...changes }: Partial<CheckpointTaken__Output> & { readonly step: number; readonly member: number },
): CheckpointTaken__Output {
  const sums = sumsAfter(step);
  const digest = `sha256:${step.toString(16).padStart(64, 'd')}`;
  const stored = { digest, bytes: member === 0 ? 10 : 0, stateDigest: `state-${step}` };
  return { term, revision: directive?.revision ?? 0, syncPoint: 0, step, ...stored, sums, pauseSeconds: 0, ...changes };
}

/** Digest of the state after an epoch. */
export function stateOfEpoch(epoch: number): string {
  return `sha256:${epoch.toString(16).padStart(64, 'e')}`;
}

export function aBestReport({ directive, cursor }: JobState, epoch: number): BestStored__Output {
  return { revision: directive?.revision ?? 0, epoch, step: cursor.step, digest: stateOfEpoch(epoch), bytes: 10 };
}

/** Evaluated parts of two classes with `correct` of ten samples right in each. */
export function someParts(partOwners: readonly number[], member: number, correct: number): EvaluatedPart__Output[] {
  return partOwners.flatMap((owner, part) =>
    owner === member
      ? [
          {
            part,
            count: 10,
            badSamples: 0,
            sums: { loss: (10 - correct) * fixedPointScale, topFive: 10 * fixedPointScale },
            counts: { confusion: sparseOf([correct, 10 - correct, 0, 0]) },
            kept: {},
          },
        ]
      : [],
  );
}

/** A member's report of such parts: a right sample has a probability of 0.75, a wrong one of 0.25. */
export function someEvaluated(partOwners: readonly number[], member: number, correct: number): Evaluated__Output {
  const parts = someParts(partOwners, member, correct);
  const [low, high] = [scoreBin(0.25), scoreBin(0.75)];
  const scores = (index: number, right: number, wrong: number) => {
    const counts = new Array<number>(2 * scoreBins).fill(0);
    counts[index * scoreBins + right] = correct * parts.length;
    counts[index * scoreBins + wrong] = (10 - correct) * parts.length;
    return sparseOf(counts);
  };
  return { parts, counts: { positiveScores: scores(0, high, low), negativeScores: scores(1, low, high) } };
}

/** Norms of three blocks from output to input; the middle one has the largest gradient relative to its weights. */
export function someNorms(): Ranked__Output {
  return {
    count: 64,
    blocks: [
      { block: 'last', gradient: 0.2, weights: 2 },
      { block: 'middle', gradient: 0.3, weights: 1 },
      { block: 'first', gradient: 0.4, weights: 2 },
    ],
  };
}

/** Adds losses at these temperatures, the smallest at a temperature of 2. */
function atTemperatures(temperatures: readonly number[], evaluated: Evaluated__Output): Evaluated__Output {
  const losses = temperatures.map((one, i) => [
    `crossEntropy${i}`,
    Math.round(10 * Math.log2(one / 2) ** 2 * fixedPointScale),
  ]);
  const parts = evaluated.parts.map((part) => ({ ...part, sums: { ...part.sums, ...Object.fromEntries(losses) } }));
  return { ...evaluated, parts };
}

/**
 * Correct predictions out of ten per part, for each epoch. The last entry also applies to later epochs and the test.
 */
export type Script = readonly number[];

/** Ends a test's loop that waits for a state that never comes. */
const turnsMax = 100_000;

/** A job in progress, in which the real core makes every decision. */
export class JobDriver {
  state: JobState;
  readonly effects: Effect[] = [];
  now = 1_000_000;
  #turns = 0;
  /** Whether reportAll() also reports the upload of a new best epoch. */
  uploadsInstantly = true;
  readonly #cached: readonly StageResult[] | null;
  /** The positions that halted members report, by incarnation. By default they hold no state. */
  readonly positions = new Map<string, Halted>();

  /** `kept` is the content of the stage cache, or null for a lookup that never finishes. */
  constructor(plan: JobPlan, cached: readonly StageResult[] | null = []) {
    this.#cached = cached;
    this.state = initialState(plan, {
      uid: '01TEST',
      runToken: 'f'.repeat(16),
      coordinatorId: 'e'.repeat(16),
      term: 1,
    });
  }

  dispatch(event: CoreEvent): readonly Effect[] {
    this.now += 1000;
    const effects = [...this.#decide(event)];
    const searches = effects.some(({ kind }) => kind === 'findStages');
    if (searches && this.#cached) effects.push(...this.#decide({ kind: 'stagesFound', ...this.#found(this.#cached) }));
    return effects;
  }

  #decide(event: CoreEvent): readonly Effect[] {
    const { state, effects } = decide(this.state, event, this.now);
    this.state = state;
    this.effects.push(...effects);
    return effects;
  }

  #found(cached: readonly StageResult[]) {
    const results: StageResult[] = [];
    for (;;) {
      const key = nextKey(this.state, results);
      // A stage is cached a second time when blocks are ranked after it.
      const result = cached.findLast((one) => one.key === key);
      if (!result) {
        const same = nextEpochsKey(this.state, results);
        const shorter = same === null ? undefined : cached.findLast(({ record }) => record.epochsKey === same);
        return { results, ...(shorter && { shorter }), badSamples: [] };
      }
      results.push(result);
    }
  }

  /** The stages that this job has cached so far. */
  cachedStages(): StageResult[] {
    return this.effects.flatMap((effect) => (effect.kind === 'keepStage' ? [effect.result] : []));
  }

  gather(trainers: number): this {
    this.dispatch({ kind: 'started' });
    return this.join(trainers);
  }

  /** Lets this many trainers join, numbered from `first`. */
  join(trainers: number, first = 0): this {
    const indices = Array.from({ length: trainers }, (_, i) => first + i);
    for (const i of indices) this.dispatch({ kind: 'hello', hello: aHello(i) });
    for (const i of indices) this.dispatch({ kind: 'ready', from: incarnationOf(i), ready: aReady() });
    return this;
  }

  /** What the members would report on the current directive, by incarnation. */
  reports(script: Script = [5]): ReadonlyMap<string, Report__Output> {
    const { directive, generation, term } = this.state;
    if (!directive || !generation) return new Map();
    return new Map(
      generation.members.map(({ incarnation }, member) => {
        const position = this.positions.get(incarnation) ?? { appliedStep: 0, sums: null };
        const result =
          directive.work.kind === 'halt'
            ? { result: 'halted' as const, halted: position }
            : resultOf(directive.work, member, { script, epoch: this.state.cursor.epoch });
        return [incarnation, { term, revision: directive.revision, ...result } as Report__Output];
      }),
    );
  }

  /** Lets every member report on the current directive as it should. */
  reportAll(script?: Script): this {
    assert.ok(++this.#turns < turnsMax, `the job is stuck: ${this.state.reason}`);
    if (this.kind() === 'pass') return this.#finishPass();
    for (const [from, report] of this.reports(script)) this.dispatch({ kind: 'report', from, report });
    return this.uploadsInstantly ? this.storeBest() : this;
  }

  #finishPass(): this {
    const { directive, generation, plan } = this.state;
    const finished = Array.from({ length: plan.chunks ?? 0 }, (_, chunk) => chunk);
    const extracted = {
      revision: directive?.revision ?? 0,
      finished,
      capacity: 1,
      room: 'job',
      features: null,
      scores: [],
    };
    for (const { incarnation: from } of generation?.members ?? [])
      this.dispatch({ kind: 'extracted', from, extracted });
    return this;
  }

  /** Reports the upload of the best epoch, if one is due. */
  storeBest(): this {
    const epoch = unstoredBestEpoch(this.state);
    if (epoch !== null) this.dispatch({ kind: 'bestStored', stored: aBestReport(this.state, epoch) });
    return this;
  }

  /** Reports that the given trainers, or by default all joining ones, have prepared. */
  prepared(...who: string[]): this {
    const { preparation, term } = this.state;
    const { joining = [], revision = 0 } = preparation ?? {};
    const report = { term, revision, result: 'prepared', prepared: {} } as Report__Output;
    for (const from of who.length > 0 ? who : joining) this.dispatch({ kind: 'report', from, report });
    return this;
  }

  /** Reports that these members, by number, have received the whole state from others. */
  stateReceived(...indices: number[]): this {
    const { directive, term } = this.state;
    const report = {
      term,
      revision: directive?.revision ?? 0,
      result: 'stateReceived',
      stateReceived: {},
    } as Report__Output;
    for (const index of indices) this.dispatch({ kind: 'report', from: incarnationOf(index), report });
    return this;
  }

  /** Answers all directives until the job needs no work of trainers any more. */
  runToEnd(script?: Script): this {
    for (let turns = 0; turns < 1000 && this.state.directive?.work.kind !== 'finish'; turns++) this.reportAll(script);
    return this;
  }

  /** The current directive's work, which must be of this kind. */
  work<Kind extends Work['kind']>(kind: Kind): Extract<Work, { readonly kind: Kind }> {
    assert.equal(this.kind(), kind);
    return this.state.directive?.work as Extract<Work, { readonly kind: Kind }>;
  }

  kind(): Work['kind'] | undefined {
    return this.state.directive?.work.kind;
  }

  kinds(): string[] {
    return this.state.outbox.map(({ entry }) => entry.kind);
  }
}

/** Digest of the state that a member stores while training is halted. */
export function stateAfter(step: number): string {
  return `sha256:${step.toString(16).padStart(64, 'f')}`;
}

function resultOf(
  work: Exclude<Work, { kind: 'halt' }>,
  member: number,
  { script, epoch }: { readonly script: Script; readonly epoch: number },
): Omit<Report, 'term' | 'revision'> {
  switch (work.kind) {
    case 'train':
      return { result: 'trained', trained: aTrained(stopStepOf(work.train)) };
    case 'pass':
      return { result: 'prepared', prepared: {} };
    case 'evaluate': {
      const correct = script[Math.min(work.epoch, script.length - 1)] as number;
      return {
        result: 'evaluated',
        evaluated: atTemperatures(work.temperatures, someEvaluated(work.partOwners, member, correct)),
      };
    }
    case 'store': {
      const digest = member === work.member ? stateOfEpoch(epoch) : '';
      return { result: 'stored', stored: { digest, bytes: digest === '' ? 0 : 10 } };
    }
    case 'storeHalted': {
      const digest = member === work.member ? stateAfter(work.train.firstStep - 1) : '';
      return { result: 'stored', stored: { digest, bytes: digest === '' ? 0 : 10 } };
    }
    case 'rankBlocks':
      return { result: 'ranked', ranked: someNorms() };
    case 'finish':
      return { result: 'finished', finished: {} };
  }
}
