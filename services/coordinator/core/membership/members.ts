// Members are the admitted trainers, sorted by incarnation. They can join and leave at any time; choose-members.ts
// selects those that train. A trainer is rejected if it has another protocol version, was started for another job, or
// does not compute bitwise identical results.

import { canonicalJson } from '@thaw/common/data/digest.ts';
import { type ErrorCode, errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Failure__Output } from '@thaw/proto/gen/thaw/v1/Failure.ts';
import type { Hello__Output } from '@thaw/proto/gen/thaw/v1/Hello.ts';
import type { Ready__Output } from '@thaw/proto/gen/thaw/v1/Ready.ts';
import { protocolVersion } from '@thaw/proto/protocol-version.ts';
import type { JobFailure } from '@thaw/results/phase.ts';
import { withFault } from '../failures/node-faults.ts';
import { judgeError } from '../failures/verdict.ts';
import { record } from '../state/event-log.ts';
import type { CoreEvent, Decision, Effect } from '../state/events.ts';
import type { JobEngine, Member, NodeFault } from '../state/member.ts';
import { isDone, isUpgraded, type JobState } from '../state/state.ts';
import { revisionsToSend } from './directive.ts';
import { fail } from './failing.ts';

export function onHello(state: JobState, now: number, hello: Hello__Output): Decision {
  const { incarnation, name, pid, isGuest, node } = hello;
  if (hello.highestTerm > state.term) return { state, effects: [{ kind: 'superseded', term: hello.highestTerm }] };
  if (memberOf(state, incarnation)) {
    return {
      state,
      effects: [
        { kind: 'welcome', to: incarnation },
        ...(revisionsToSend(state).has(incarnation) ? [{ kind: 'direct', to: [incarnation] } as const] : []),
      ],
    };
  }
  // A trainer that has reported a fault may reconnect before its process ends.
  const fault = state.faults?.find((one) => one.incarnation === incarnation);
  if (fault) return { state, effects: [dismissal(fault)] };
  // Such a run only exports its model. Its trainers wait until the launcher stops them, since a refusal is an error.
  if (state.plan.lacksSamples) return noEffects(state);
  const refusal = refusalOf(state, hello);
  if (refusal) return refuse(state, now, { incarnation, name, ...refusal });
  const namesake = state.members.find((other) => other.name === name);
  const before = namesake
    ? removeLostMember(state, now, namesake, 'replaced by a new process with the same name')
    : noEffects(state);
  const member: Member = { incarnation, name, pid, ready: false, metricsPort: 0, isGuest, ...(node && { node }) };
  const members = [...before.state.members, member].sort((a, b) => (a.incarnation < b.incarnation ? -1 : 1));
  const joined = record({ ...before.state, members }, now, { kind: 'trainerJoined', trainer: name, incarnation, pid });
  return { state: joined, effects: [...before.effects, { kind: 'welcome', to: incarnation }] };
}

interface Refusal {
  readonly code: ErrorCode;
  readonly message: string;
}

function refusalOf(state: JobState, hello: Hello__Output): Refusal | null {
  const { plan } = state;
  if (hello.protocolVersion !== protocolVersion) {
    const message = `${hello.name} uses protocol version ${hello.protocolVersion}; this coordinator uses ${protocolVersion}`;
    return { code: 'VersionUnknown', message };
  }
  if (hello.jobDigest !== '' && hello.jobDigest !== plan.jobDigest) {
    const message = `${hello.name} was started for job ${hello.jobDigest}; this is ${plan.jobDigest}`;
    return { code: 'ProtocolViolation', message };
  }
  return isDone(state) ? { code: 'ProtocolViolation', message: `the job has ended: ${state.phase}` } : null;
}

export function onReady(state: JobState, now: number, from: string, ready: Ready__Output): Decision {
  const member = memberOf(state, from);
  if (!member || member.ready || isDone(state) || !ready.engineClass) return noEffects(state);
  const { probeDigest, stageProbeDigests, runtimeDigest, uncheckedSamples, metricsPort } = ready;
  // The decoder marks an optional field that is present, and the mark must not reach the report.
  const { _compileMode, ...engineClass } = ready.engineClass;
  const trainerEngine: JobEngine = {
    engineClass,
    probeDigest,
    stageProbeDigests,
    runtimeDigest,
    release: state.plan.release,
    ...(uncheckedSamples && { uncheckedSamples }),
  };
  if (probeDigest === '') return refuseUncheckedGpu(state, now, member, engineClass.gpu);
  const difference = state.engine && engineDifference(state.engine, trainerEngine);
  const isAllowed =
    state.plan.allowsEngineChange || (isUpgraded(state) && hasSameHardware(state.engine, trainerEngine));
  if (difference && !(isAllowed && canChangeEngine(state, member))) {
    const message = `${member.name} would not compute bitwise identical results: ${difference}`;
    const { name } = member;
    return refuse(withoutMember(state, member), now, { incarnation: from, name, code: 'EngineClassMismatch', message });
  }
  const matched = difference ? changeEngine(state, now, trainerEngine, difference) : state;
  // A job keeps its first engine's versions, which are part of its stage cache keys.
  const engine = { ...(matched.engine ?? trainerEngine), release: state.plan.release };
  const members = state.members.map((other) => (other === member ? { ...member, ready: true, metricsPort } : other));
  const facts = { trainer: member.name, engineClass, probeDigest };
  const joined = record({ ...matched, engine, members }, now, { kind: 'trainerReady', ...facts });
  // Stage cache keys depend on the engine, so the lookup starts as soon as the engine is known.
  const search: Effect[] = state.engine ? [] : [{ kind: 'findStages' }];
  return { state: joined, effects: search };
}

/** If the job may still change its engine, it forgets its compile mode, and the trainer's successor checks the new GPU. */
function refuseUncheckedGpu(state: JobState, now: number, member: Member, gpu: string): Decision {
  const { compilation, ...unchecked } = state;
  const isOpen = state.engine === null ? state.members.length === 1 : state.plan.allowsEngineChange;
  const next = isOpen && compilation?.gpu !== gpu && canChangeEngine(state, member) ? unchecked : state;
  const checkedGpu = compilation?.gpu ?? state.engine?.engineClass.gpu ?? 'another GPU';
  const { incarnation, name } = member;
  const message = `${name} would not compute bitwise identical results: different engine class. Trainer: ${gpu}. Job: ${checkedGpu}`;
  return refuse(withoutMember(next, member), now, { incarnation, name, code: 'EngineClassMismatch', message });
}

function refuse(
  state: JobState,
  now: number,
  { incarnation, name, code, message }: Refusal & { readonly incarnation: string; readonly name: string },
): Decision {
  // A trainer that reconnects during the export has finished its work, so its rejection is not logged.
  if (isDone(state)) return { state, effects: [{ kind: 'refuse', to: incarnation, code, message }] };
  const refused = record(state, now, { kind: 'trainerRefused', trainer: name, code, message });
  const updated: JobState = state.phase === 'Gathering' ? { ...refused, reason: `refused: ${message}` } : refused;
  return { state: updated, effects: [{ kind: 'refuse', to: incarnation, code, message }] };
}

/** Removes an unresponsive trainer, unless training has finished. */
export function onLost(state: JobState, now: number, from: string, reason: string): Decision {
  const member = memberOf(state, from);
  return member && !isDone(state) ? removeLostMember(state, now, member, reason) : noEffects(state);
}

export function onExited(
  state: JobState,
  now: number,
  { name, pid, reason }: Extract<CoreEvent, { readonly kind: 'exited' }>,
): Decision {
  const member = state.members.find((one) => one.name === name && one.pid === pid);
  return member && !isDone(state) ? removeLostMember(state, now, member, reason) : noEffects(state);
}

/**
 * Records that a trainer asks to leave. It is released as soon as the others can train without it. The last trainer is
 * released once its state is stored.
 */
export function onLeaving(state: JobState, now: number, from: string, reason: string): Decision {
  const member = memberOf(state, from);
  if (!member || member.leaving !== undefined || isDone(state)) return noEffects(state);
  const members = state.members.map((other) => (other === member ? { ...member, leaving: reason } : other));
  const { name: trainer, pid } = member;
  return noEffects(record({ ...state, members }, now, { kind: 'trainerLeaving', trainer, pid, reason }));
}

export function onGoodbye(state: JobState, now: number, from: string, reason: string): Decision {
  const member = memberOf(state, from);
  if (!member || isDone(state)) return noEffects(state);
  const { name: trainer, pid } = member;
  return noEffects(record(withoutMember(state, member), now, { kind: 'trainerLeft', trainer, pid, reason }));
}

/** Applies the failure policy to an error that a trainer has reported, or to its hang. */
export function onFailure(
  state: JobState,
  now: number,
  { from, failure, isReplaced = false }: Extract<CoreEvent, { readonly kind: 'failure' }>,
): Decision {
  const member = memberOf(state, from);
  if (!member || isDone(state)) return noEffects(state);
  const code = errorCodeOf(failure.code);
  const { isFatal, fault, reason: verdict } = judgeError(state, member, { code, message: failure.message, isReplaced });
  if (isFatal) return fail(state, now, failureOf(member, failure), verdict);
  const location = fault?.node && isReplaced ? ` on node ${fault.node}` : '';
  const reason = `${failure.code}${location}: ${failure.message}`;
  const removed = removeLostMember(state, now, member, reason, verdict);
  return fault ? { state: withFault(removed.state, fault), effects: [dismissal(fault)] } : removed;
}

/** A trainer exits after its own error, but has to be told that it is hung. */
function dismissal({ incarnation: to, code, message }: NodeFault): Effect {
  return code === 'TrainerHung' ? { kind: 'refuse', to, code, message } : { kind: 'disconnect', to };
}

function removeLostMember(state: JobState, now: number, member: Member, reason: string, verdict?: string): Decision {
  const { name: trainer, pid, incarnation } = member;
  const lost = record(withoutMember(state, member), now, {
    kind: 'trainerLost',
    trainer,
    pid,
    reason,
    ...(verdict && { verdict }),
  });
  return { state: lost, effects: [{ kind: 'disconnect', to: incarnation }] };
}

export function withoutMember(state: JobState, member: Member): JobState {
  return { ...state, members: state.members.filter((other) => other !== member) };
}

/** Returns why the job cannot have that many trainers, or null if it can. */
export function scaleProblem({ plan, phase }: JobState, replicas: number): string | null {
  const { trainersMin: min, trainersMax: max } = plan;
  if (isDone({ phase })) return `the job has ended: ${phase}`;
  if (Number.isInteger(replicas) && replicas >= min && replicas <= max) return null;
  return `found ${plural(replicas, 'trainer')}; expected ${min} to ${max} (trainers.min and trainers.max of the job)`;
}

export function onScale(
  state: JobState,
  now: number,
  { replicas }: Extract<CoreEvent, { readonly kind: 'scale' }>,
): Decision {
  if (scaleProblem(state, replicas) !== null || replicas === state.wanted) return noEffects(state);
  const { wanted: from } = state;
  return noEffects(record({ ...state, wanted: replicas }, now, { kind: 'trainersScaled', from, to: replicas }));
}

function noEffects(state: JobState): Decision {
  return { state, effects: [] };
}

export function memberOf(state: JobState, incarnation: string): Member | undefined {
  return state.members.find((member) => member.incarnation === incarnation);
}

/** Converts a trainer's failure report into a job failure with error code, stage, step and tensor. */
export function failureOf({ name }: Member, failure: Failure__Output): JobFailure {
  const { message, stage, step, tensor } = failure;
  const location = step > 0 || tensor !== '' ? { stage, step, ...(tensor !== '' && { tensor }) } : {};
  return { code: errorCodeOf(failure.code), message: `${name}: ${message}`, trainer: name, ...location };
}

/**
 * Describes how two engines differ, or returns null if their results are bitwise identical. The hardware must be equal,
 * because the determinism check cannot run every kernel. Library versions may differ if the check's digests are equal.
 */
function engineDifference(job: JobEngine, trainer: JobEngine): string | null {
  const cause = causeOfDifference(job, trainer);
  return cause && `${cause}. Trainer: ${describeEngine(trainer)}. Job: ${describeEngine(job)}`;
}

function causeOfDifference(job: JobEngine, trainer: JobEngine): string | null {
  if (!hasSameHardware(job, trainer)) return 'different engine class';
  if (job.uncheckedSamples !== trainer.uncheckedSamples) {
    const isSameVersion = job.engineClass.version === trainer.engineClass.version;
    return isSameVersion ? null : 'different library versions, and a sample of the determinism check is unavailable';
  }
  if (job.probeDigest !== trainer.probeDigest)
    return 'same engine class, but the determinism check gave a different digest';
  const isSameRuntime = job.runtimeDigest === trainer.runtimeDigest;
  return isSameRuntime ? null : 'same engine class, but the math functions or sample decoders give different results';
}

function hasSameHardware(job: JobEngine | null, trainer: JobEngine): boolean {
  return canonicalJson({ ...job?.engineClass, version: '' }) === canonicalJson({ ...trainer.engineClass, version: '' });
}

function describeEngine({ engineClass, probeDigest }: JobEngine): string {
  const { engine, version, device, cpuFeatures, threads, gpu, compileMode } = engineClass;
  const mode = compileMode ? `, compile mode ${compileMode}` : '';
  return `${engine} ${version} on ${gpu || `${device} [${cpuFeatures}]`}, ${plural(threads, 'thread')}${mode}, check digest ${probeDigest}`;
}

/** Whether the job could adopt this member's engine without mixing two engines in one step. */
function canChangeEngine({ members }: JobState, { isGuest }: Member): boolean {
  return !isGuest && !members.some(({ ready }) => ready);
}

/** Adopts another engine from the next step on. Its features have other cache keys, so the pass is due again. */
function changeEngine(state: JobState, now: number, engine: JobEngine, reason: string): JobState {
  const { isPassOver: _, chunks: _chunks, headScores: _scores, ...rest } = state;
  const change = { step: state.cursor.step + 1, reason };
  const changed = { ...rest, engine, engineChange: state.engineChange ?? change };
  return record(changed, now, { kind: 'engineChanged', ...change });
}
