// Describes the effects of a decision: the messages to each trainer and the coordinator's own actions.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import { directedMembers } from '../../core/membership/directive.ts';
import { bestEpochMessage } from '../../core/state/best-epoch.ts';
import type { Effect } from '../../core/state/events.ts';
import type { JobState, TrainWork, Work } from '../../core/state/state.ts';
import { aHello } from '../builders.ts';

/** One line per message with all its recipients, in sending order. `state` is the stored state. */
export function describeEffects(state: JobState, effects: readonly Effect[]): string[] {
  const receivers = new Map<string, string[]>();
  for (const effect of effects) {
    const text = effectText(state, effect);
    const names = 'to' in effect ? [effect.to].flat().map(nameOf) : [];
    if (text !== null) receivers.set(text, [...new Set([...(receivers.get(text) ?? []), ...names])]);
  }
  return [...receivers].map(([text, to]) => (to.length > 0 ? `to ${to.join(', ')}: ${text}` : `coordinator: ${text}`));
}

/** The name of the test trainer with this incarnation. */
function nameOf(incarnation: string): string {
  return aHello(Number.parseInt(incarnation, 16)).name;
}

/** Null for a message that is not sent, because a later event of the same turn has made it pointless. */
function effectText(state: JobState, effect: Effect): string | null {
  switch (effect.kind) {
    case 'welcome':
      return 'welcome';
    case 'refuse':
      return `refused, ${effect.code}`;
    case 'release':
      return `finish, because ${effect.reason}`;
    case 'disconnect':
      return 'end of its stream';
    case 'direct':
      return directiveText(state, effect.to);
    case 'assignChunks':
      return `assign chunks: ${effect.to.map((to) => `${nameOf(to)} [${state.chunks?.assigned[to]?.chunks}]`).join(', ')}`;
    case 'syncPoint':
      return planText(state);
    case 'takeUp':
      return 'reads the newest checkpoint';
    case 'storeCheckpoint':
      return `writes the file of the checkpoint after step ${effect.checkpoint.step}`;
    case 'findStages':
      return 'looks for cached stages';
    case 'keepStage':
      return `caches stage "${effect.result.stageName}" for other jobs`;
    case 'export':
      return 'writes the model and the report';
    case 'discard':
      return 'deletes a state that nothing refers to';
    case 'superseded':
      return `exits, because another one has term ${effect.term}`;
    case 'ended':
      return 'exits, as the job is over';
    default:
      return assertNever(effect, 'effect');
  }
}

function planText({ syncPoint }: JobState): string | null {
  if (!syncPoint) return null;
  const what = syncPoint.kind === 'halt' ? 'halt' : 'copy your state for a checkpoint';
  return `sync point ${syncPoint.number}, ${what} after the first step in which all know it`;
}

function directiveText(state: JobState, to: readonly string[]): string | null {
  const { directive, preparation } = state;
  const isDirected = to.every((one) => directedMembers(state).includes(one));
  if (directive && isDirected) return [workText(state, directive.work), ...bestEpochTexts(state)].join('; ');
  return preparation ? 'prepare, by computing the features of your shards' : null;
}

/** The directive's instructions for the members' copies of the best epoch. Trainers ignore them when they finish. */
function bestEpochTexts(state: JobState): string[] {
  const best = bestEpochMessage(state);
  if (!best || state.directive?.work.kind === 'finish') return [];
  const uploader = best.member === undefined ? undefined : state.generation?.members[best.member]?.name;
  const uses = [...(best.isTested ? [' for the test'] : []), ...(uploader ? [`, ${uploader} uploads it`] : [])];
  return [`keep epoch ${best.epoch}${uses.join('')}`];
}

function workText(state: JobState, work: Work): string {
  switch (work.kind) {
    case 'train':
      return trainText(state, work.train);
    case 'pass':
      return 'compute the features of your part of the data';
    case 'halt':
      return 'halt, and report your last applied step';
    case 'evaluate': {
      const restored = work.restoreDigest === '' ? '' : ` with ${stateNamed(state, work.restoreDigest)}`;
      const copy = work.isOfBest ? ` with the copy of the best epoch${restored && ', or else'}` : '';
      const part = work.subsetSamples === undefined ? '' : `${work.subsetSamples} samples of `;
      return `evaluate ${part}the ${work.split} set${copy}${restored}`;
    }
    case 'store':
    case 'storeHalted':
      return `${state.generation?.members[work.member]?.name} stores its state`;
    case 'rankBlocks':
      return 'rank the blocks for unfreezing';
    case 'finish':
      // Omit the members' digests at the end of a failure message.
      return `finish, because ${work.reason.split(': ').slice(0, 2).join(': ')}`;
    default:
      return assertNever(work, 'work');
  }
}

function trainText(state: JobState, train: TrainWork): string {
  const { firstStep, lastStep, restoreDigest, restoring, transfer } = train;
  const steps = firstStep > lastStep ? 'report the epoch' : `train steps ${firstStep} to ${lastStep}`;
  const who = restoring.length > 0 ? `, which ${restoring.map(nameOf).join(', ')} still has to restore` : '';
  const text = restoreDigest === '' ? steps : `${steps} from ${stateNamed(state, restoreDigest)}${who}`;
  if (!transfer) return text;
  const [from, to] = [nameOf(transfer.from), transfer.to.map(nameOf).join(', ')];
  return `${text}; ${from} sends ${to} the state`;
}

function stateNamed({ resumed, stages, plan }: JobState, digest: string): string {
  if (digest === sourceState) return 'the pretrained model';
  if (digest === resumed.at?.state) return 'the checkpoint';
  const best = stages.find((stage) => stage.best?.stored?.digest === digest);
  return best ? `the best state of stage "${plan.stages[best.stage]?.name}"` : 'the newest stored state';
}
