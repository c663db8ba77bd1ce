// A trainer's main loop: execute each directive and report its result. The trainer makes no decisions; the coordinator
// chooses what to train, evaluate, store or restore. The model, the data and the network are behind the interfaces of
// `Trainer`, which open-trainer.ts implements for a job and test/sim for the simulator.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { rankingStage } from '@thaw/common/wire/frames/frame.ts';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import type { HeadCandidate } from '@thaw/graph/head-search/candidates.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { EpochSums } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { Evaluate__Output } from '@thaw/proto/gen/thaw/v1/Evaluate.ts';
import type { Extract__Output } from '@thaw/proto/gen/thaw/v1/Extract.ts';
import type { FeatureWork } from '@thaw/proto/gen/thaw/v1/FeatureWork.ts';
import type { Ranked } from '@thaw/proto/gen/thaw/v1/Ranked.ts';
import type { Report } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { StoreState__Output } from '@thaw/proto/gen/thaw/v1/StoreState.ts';
import type { Train__Output } from '@thaw/proto/gen/thaw/v1/Train.ts';
import { stopStepOf } from '@thaw/schedule/rounds.ts';
import { type BestEpoch, createBestEpoch } from '@thaw/training/checkpoints/best-epoch.ts';
import { type Checkpoints, createCheckpoints } from '@thaw/training/checkpoints/checkpoints.ts';
import { createUploads } from '@thaw/training/checkpoints/uploads.ts';
import { tensorSetOf } from '@thaw/training/collective/announce.ts';
import type { Collective, OpenOptions, StepContribution } from '@thaw/training/collective/collective.ts';
import type { SkippedSamples } from '@thaw/training/data/skipped-samples.ts';
import type { CommsLink } from '@thaw/training/link/comms-link.ts';
import { Superseded } from '@thaw/training/link/inbox.ts';
import { type ChunkExtractor, extractChunks } from '@thaw/training/pass/extract-chunks.ts';
import type { CopyPrefetch } from '@thaw/training/stage/copy-prefetch.ts';
import type { TrainedStages, TrainingStage } from '@thaw/training/stage/training-stage.ts';
import { trainEpoch } from '@thaw/training/step/epoch.ts';
import { type Assignment, type EpochData, type Membership, ownedShards } from '@thaw/training/step/epoch-work.ts';
import { isNonFiniteError } from '@thaw/training/step/non-finite.ts';
import { transferState } from '@thaw/training/step/state-transfer.ts';
import { createStepGradients, type StepGradients } from '@thaw/training/step/step-gradients.ts';

export interface Trainer {
  readonly incarnation: string;
  readonly link: TrainerLink;
  readonly stages: TrainedStages;
  readonly workload: Workload;
  readonly skipped: SkippedSamples;
  readonly collective: Collective;
  /** A second collective, for state transfers. */
  readonly stateCollective: Collective;
  readonly log: Pick<Logger, 'info' | 'debug'>;
  /** See UploadOptions. The simulator sets it, to skip uploads of its tiny states. */
  readonly smallStateBytes?: number;
  /** Monotonic milliseconds. */
  now(): number;
  /** Yields to the event loop. */
  turn(): Promise<void>;
  /** Called after each round, with the step that the state has reached. */
  onApplied(step: number, membership: Membership): void;
}

export type TrainerLink = Pick<
  CommsLink,
  'board' | 'nextDirective' | 'syncPoint' | 'check' | 'interruptible' | 'fail' | 'send' | 'observe'
> &
  Pick<CommsLink, 'chunks' | 'nextChunks' | 'fetch' | 'store' | 'keep'>;

/** The work that depends on the model and the dataset. Except for `rank`, it runs in the stage that was last entered. */
export interface Workload {
  dataOf(assignment: Assignment): EpochData;
  /** Takes the measurements that precede a stage's first step. The stage has to be entered again afterward. */
  beginStage(assignment: Assignment): Promise<void>;
  /** Gets ready to join the members that are training. */
  warmUp(assignment: Assignment): Promise<void>;
  /** Divides the extraction pass, or a step of the head search, into its chunks. */
  openPass(assignment: Assignment, pass: Pass): Promise<ChunkExtractor>;
  evaluate(work: Evaluate__Output, membership: Membership): Promise<Result>;
  /** Measures the blocks' gradients. `open` opens the collective for some tensors. */
  rankBlocks(membership: Membership, open: (layout: TensorLayout) => Promise<void>): Promise<Ranked>;
  readonly prefetch: CopyPrefetch;
  /** Makes the caches read the samples again that were unreadable. */
  forgetBadSamples(): void;
  /** The feature cache's activity since the last call. */
  featureWork(): FeatureWork;
}

export type Pass = Pick<Extract__Output, 'chunks' | 'searchStep' | 'readsAllTests'>;

export type Result = Omit<Report, 'term' | 'revision'>;

interface Running extends Trainer {
  readonly checkpoints: Checkpoints;
  readonly best: BestEpoch;
  readonly gradients: StepGradients;
  /** Work to do between a halt and the next directive. */
  duringHalt: (() => Promise<void>) | null;
  /** How far the state that this trainer holds was trained: the last applied step, and its epoch's sums so far. */
  position: { readonly appliedStep: number; readonly sums: EpochSums | null };
  /** The generation, stage and tensor set that the collective is open for; empty if it is closed. */
  opened: string;
  /** The measurements of a generation's epoch, up to its latest stop. */
  stopped: { readonly epoch: number; readonly generation: number; readonly spent: Spent } | null;
}

/** Seconds by part of a step, and all-reduced bytes. */
type Spent = Readonly<Record<string, number>>;

const untrained: Running['position'] = { appliedStep: 0, sums: null };

/** Resolves with the outcome that the coordinator gave at the end. */
export async function followDirectives(parts: Trainer): Promise<string> {
  const { link, stages, collective, workload, log } = parts;
  const uploads = createUploads(parts);
  const best = createBestEpoch(link, stages, uploads);
  const trainer: Running = {
    ...parts,
    best,
    checkpoints: createCheckpoints({ ...parts, uploads, best }),
    gradients: createStepGradients(collective),
    duringHalt: null,
    position: untrained,
    opened: '',
    stopped: null,
  };
  for (;;) {
    const directive = await link.nextDirective();
    workload.prefetch.stopUnless(directive.prefetch, !directive.wait);
    try {
      const result = await execute(trainer, directive);
      const { term, revision } = directive;
      if (result) link.send({ report: { term, revision, ...result, activitySeconds: link.board.activitySeconds() } });
      if (directive.finish) {
        await collective.close();
        return directive.finish.outcome;
      }
      // A member starts only after it has trained, when the disk already has the current stage's features.
      if (directive.prefetch && (directive.wait || result?.trained))
        workload.prefetch.start(directive.prefetch, !directive.wait);
      await trainer.duringHalt?.();
      link.board.enter('idle');
    } catch (thrown) {
      if (!(thrown instanceof Superseded)) throw thrown;
      log.info({ revision: directive.revision }, 'the directive was superseded');
    }
  }
}

async function execute(trainer: Running, directive: Directive__Output): Promise<Result | null> {
  const { link, stages, workload } = trainer;
  const { train: training, evaluate, store, rankBlocks, prepare, extract } = directive;
  trainer.duringHalt = null;
  if (!training && !directive.halt) trainer.gradients.clear();
  stages.setBlockOrder(directive.rankedBlocks);
  if (directive.finish) return { finished: {} };
  if (trainer.skipped.follow(directive.skipped)) {
    workload.forgetBadSamples();
    trainer.gradients.clear();
  }
  if (directive.head) stages.setHead(directive.head as HeadCandidate);
  if (directive.wait) return becomeIdle(trainer, directive);
  if (!(training || extract || evaluate || store || rankBlocks || prepare?.train || directive.halt)) return null;
  const membership = membershipIn(trainer, directive);
  link.board.spendOn('checkpoints');
  await trainer.best.follow(directive, membership.rank);
  link.board.spendOn(store ? 'checkpoints' : evaluate ? 'evaluation' : 'startup');
  if (directive.halt) return halted(trainer);
  if (training) {
    const result = await train(trainer, { ...membership, directive: training }, directive.term);
    return { ...result, features: workload.featureWork() };
  }
  if (evaluate) return { ...(await runEvaluation(trainer, evaluate, membership)), features: workload.featureWork() };
  if (store) return storeStates(trainer, store, membership);
  if (rankBlocks) {
    await restore(trainer, rankBlocks.restoreDigest);
    const open = (layout: TensorLayout) => openCollective(trainer, { ...membership, stage: rankingStage, layout });
    return { ranked: await stages.evaluating(null, () => workload.rankBlocks(membership, open)) };
  }
  const assignment = { ...membership, directive: (extract ?? prepare)?.train as Train__Output };
  return extract ? runPass(trainer, assignment, extract) : prepareToJoin(trainer, assignment);
}

/** Drops everything that was trained, so that the trainer can later join like a new one. */
async function becomeIdle(trainer: Running, directive: Directive__Output): Promise<null> {
  await trainer.best.follow(directive, -1);
  await restore(trainer, sourceState);
  trainer.opened = '';
  await Promise.all([trainer.collective.close(), trainer.stateCollective.close()]);
  return null;
}

async function runEvaluation(trainer: Running, work: Evaluate__Output, membership: Membership): Promise<Result> {
  const { stages, workload, best } = trainer;
  const weights = work.isOfBest ? best.weights() : null;
  invariant(weights !== null || !work.isOfBest || work.restoreDigest !== '', 'this member lacks the best weights');
  if (!weights) await restore(trainer, work.restoreDigest);
  stages.enter(work.stage, { resetOptimizer: false, revision: membership.revision });
  return stages
    .evaluating(weights, () => workload.evaluate(work, membership))
    .catch((thrown: unknown) =>
      work.mayDiverge && isNonFiniteError(thrown) ? { diverged: {} } : Promise.reject(thrown),
    );
}

async function storeStates(trainer: Running, { member }: StoreState__Output, { rank }: Membership): Promise<Result> {
  const { link, best, checkpoints } = trainer;
  const stored = rank === member ? await checkpoints.store() : { digest: '', bytes: 0 };
  await link.interruptible(best.uploaded());
  return { stored };
}

function halted({ position, stages }: Running): Result {
  return { halted: { ...position, stateBytes: stages.encodedLength() } };
}

/** Trains until the next validation, or until the members agree to halt. */
async function train(trainer: Running, assignment: Assignment, term: number): Promise<Result> {
  const { stages, workload, collective, stopped } = trainer;
  const { directive, revision, generation } = assignment;
  const { stage, epoch, resetOptimizer } = directive;
  const isContinued = stopped?.epoch === epoch && stopped.generation === generation.number && !resetOptimizer;
  const earlier = isContinued ? stopped.spent : null;
  await obtainState(trainer, assignment, term);
  trainer.position = { appliedStep: directive.firstStep - 1, sums: directive.priorSums };
  const { layout, bits, stage: settings } = stages.enter(stage, { resetOptimizer, revision });
  await openCollective(trainer, { ...assignment, stage, layout, bits }, settings.shards);
  if (directive.firstStep === directive.stageFirstStep) await workload.beginStage(assignment);
  const runtime = stages.enter(stage, { resetOptimizer: false, revision });
  const flopsRate = flopsMeter(trainer);
  const { seconds, reducedBytes, computeNext, ...trained } = await trainEpoch({
    ...trainer,
    ...assignment,
    term,
    runtime,
    // Checking a large cache takes seconds, so it is filled once per epoch.
    data: { ...workload.dataOf(assignment), ...(earlier && { fill: async () => undefined }) },
    collective: {
      exchange(local: StepContribution) {
        const summed = collective.exchange(local);
        // The first access to memory is slow, so a member that will get more shards does it while it waits.
        const { nextShards } = plannedChange(trainer, assignment);
        if (nextShards > ownedShards(assignment).length) reserve(trainer, runtime, assignment, nextShards);
        return summed;
      },
    },
    applied(appliedStep, sums) {
      trainer.position = { appliedStep, sums };
      trainer.onApplied(appliedStep, assignment);
    },
  });
  if (trained.appliedStep < stopStepOf(directive)) {
    // Joining trainers would have to wait for the state while this member precomputes.
    const { nextShards, isJoined } = plannedChange(trainer, assignment);
    if (nextShards > 0 && !isJoined) trainer.duringHalt = computeNext;
    return halted(trainer);
  }
  const spent = addSpent({ ...seconds, reducedBytes }, earlier);
  if (directive.stopStep !== undefined) {
    trainer.stopped = { epoch, generation: generation.number, spent };
    return { trained: { ...trained, stateDigest: stages.digest() } };
  }
  trainer.best.trained({ epoch, step: trained.appliedStep });
  const checks = { stateDigest: stages.digest(), frozenIntact: stages.assertFrozenIntact() };
  return { trained: { ...trained, ...checks, ...flopsRate(), seconds: spent } };
}

function addSpent(spent: Spent, earlier: Spent | null): Spent {
  return Object.fromEntries(Object.entries(spent).map(([part, value]) => [part, value + (earlier?.[part] ?? 0)]));
}

/** Returns a function that reads the GPU's throughput since this call. */
function flopsMeter({ link: { board }, now }: Running): () => { readonly flopsPerSecond?: number } {
  const [startedAt, before] = [now(), board.get('flops')];
  return () => {
    const flops = board.get('flops') - before;
    return flops > 0 ? { flopsPerSecond: (1000 * flops) / (now() - startedAt) } : {};
  };
}

/** Gets the state that training starts with: from a checkpoint, from another member, or by keeping the current one. */
async function obtainState(trainer: Running, assignment: Assignment, term: number): Promise<void> {
  const { link, stages: state, stateCollective: collective } = trainer;
  const { directive, rank, revision } = assignment;
  const { restoring, transfer } = directive;
  if (restoring.length === 0 || restoring.includes(rank)) await restore(trainer, directive.restoreDigest);
  if (!transfer) return collective.close();
  const isReceiving = transfer.receiving.includes(rank);
  if (isReceiving) forgetState(trainer);
  if (isReceiving || rank === transfer.member)
    await transferState({ ...assignment, transfer, state, collective, link });
  if (isReceiving) link.send({ report: { term, revision, stateReceived: {} } });
}

/** Restores a stored state. An empty digest keeps the current state. */
async function restore(trainer: Running, digest: string): Promise<void> {
  if (digest === '') return;
  const { link, stages } = trainer;
  forgetState(trainer);
  link.board.enter('loading');
  if (digest === sourceState) stages.restoreSource();
  else stages.restore(await link.fetch(digest), digest);
}

/** Called before the state is replaced, which a newer directive may interrupt. */
function forgetState(trainer: Running): void {
  trainer.position = untrained;
  trainer.gradients.clear();
}

/** This member's number of shards after a planned membership change (0 without one), and whether new trainers join. */
function plannedChange({ link }: Running, { generation, rank, revision }: Membership) {
  const halt = link.syncPoint()?.halt;
  const counts = halt?.revision === revision ? halt.nextShards : [];
  const kept = counts.reduce((sum, shards) => sum + shards, 0);
  return { nextShards: counts[rank] ?? 0, isJoined: kept < generation.shardOwners.length };
}

/** Opens the stage and finds its cached features, but waits for none of them. */
async function prepareToJoin(trainer: Running, assignment: Assignment): Promise<Result> {
  const { directive, revision } = assignment;
  const runtime = trainer.stages.enter(directive.stage, { resetOptimizer: false, revision });
  await trainer.workload.warmUp(assignment);
  reserve(trainer, runtime, assignment, ownedShards(assignment).length);
  return { prepared: {} };
}

async function runPass({ link, stages, workload }: Running, assignment: Assignment, pass: Pass): Promise<never> {
  const { directive, revision } = assignment;
  stages.enter(directive.stage, { resetOptimizer: false, revision });
  const extractor = await workload.openPass(assignment, pass);
  return extractChunks({ link, revision, extractor, featureWork: workload.featureWork });
}

/** Pre-faults the collective's memory for a member with `owned` of the job's shards. */
function reserve({ collective }: Running, runtime: TrainingStage, { generation }: Membership, owned: number): void {
  const size = { length: runtime.layout.length, shards: runtime.stage.shards ?? generation.shardOwners.length };
  collective.reserve(size, runtime.gradientBuffers(Math.ceil((owned * size.shards) / generation.shardOwners.length)));
}

function membershipIn({ incarnation }: Running, { generation, revision }: Directive__Output): Membership {
  invariant(generation !== null, `directive ${revision} names no generation`);
  const rank = generation.members.findIndex((member) => member.incarnation === incarnation);
  invariant(rank >= 0, `this trainer is not a member of generation ${generation.number}`);
  return { generation, rank, revision };
}

/** Opens the collective for the generation, the stage and its tensors, unless it is open for just these. */
async function openCollective(
  trainer: Running,
  { generation, rank, stage, layout, bits = 32 }: Omit<OpenOptions, 'tensorSet' | 'shards'>,
  shards = generation.shardOwners.length,
): Promise<void> {
  const tensorSet = tensorSetOf(layout);
  const key = `${generation.number}/${stage}/${tensorSet}`;
  if (trainer.opened === key) return;
  trainer.opened = '';
  const options = { generation, rank, stage, layout, tensorSet, bits, shards };
  await trainer.link.interruptible(trainer.collective.open(options));
  trainer.opened = key;
}
