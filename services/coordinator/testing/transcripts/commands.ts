// The commands of a transcript. Each is named after an event in core/state/events.ts or a result that trainers report.

import type { JobPlan, StagePlan } from '@thaw/job/job-plan.ts';
import type { Report, Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import type { CoreEvent } from '../../core/state/events.ts';
import { decodeState, encodeState } from '../../core/state/stored-form.ts';
import {
  aBestReport,
  aCheckpointReport,
  aHello,
  aPlan,
  aReady,
  aStage,
  incarnationOf,
  type JobDriver,
  sumsAfter,
} from '../builders.ts';

/** A command as it is written: `halted trainer-0 step=41`. */
export interface Line {
  readonly name: string;
  readonly words: readonly string[];
  readonly options: Readonly<Record<string, string>>;
}

export interface Command {
  /** The command's arguments. Options that are not listed here are rejected. */
  readonly usage: string;
  /** The command's events, all processed in one turn of the coordinator. */
  events(line: Line, play: JobDriver): readonly CoreEvent[];
}

const noStages: CoreEvent = { kind: 'stagesFound', results: [], badSamples: [] };

export const commands: Readonly<Record<string, Command>> = {
  job: {
    usage: 'trainers=COUNT stages=NAME:EPOCHSxSTEPS,… patience=EPOCHS fallback=true',
    events: () => [{ kind: 'started' }],
  },
  gather: {
    usage: 'TRAINER… (hello, ready and stagesFound in one)',
    events: (line) => [...hellos(line), ...readies(line), noStages],
  },
  hello: { usage: 'TRAINER…', events: hellos },
  ready: { usage: 'TRAINER…', events: readies },
  stagesFound: { usage: '(no stage is cached)', events: () => [noStages] },
  reached: { usage: 'STEP', events: ({ words }) => [{ kind: 'reached', step: numberIn(words[0]) }] },
  trained: { usage: '[TRAINER…] digest=DIGEST', events: reports },
  evaluated: { usage: '[TRAINER…] accuracy=SHARE (in tenths)', events: reports },
  stored: { usage: '[TRAINER…]', events: reports },
  halted: { usage: '[TRAINER…] step=STEP', events: halts },
  prepared: { usage: 'TRAINER…', events: (line, play) => sameReports(line, play, { prepared: {} }) },
  stateReceived: {
    usage: 'TRAINER… (those that have received the state)',
    events: (line, play) => sameReports(line, play, { stateReceived: {} }),
  },
  checkpointDue: { usage: '', events: () => [{ kind: 'checkpointDue' }] },
  checkpointTaken: { usage: '[TRAINER…] step=STEP digest=DIGEST', events: checkpointsTaken },
  bestStored: {
    usage: 'epoch=EPOCH (from 0)',
    events: ({ options }, { state }) => [{ kind: 'bestStored', stored: aBestReport(state, numberIn(options.epoch)) }],
  },
  checkpointStored: { usage: '(its file is stored)', events: checkpointStored },
  lost: {
    usage: 'TRAINER…',
    events: (line) => trainersIn(line).map((from) => ({ kind: 'lost', from, reason: 'no heartbeat' })),
  },
  leaving: {
    usage: 'TRAINER…',
    events: (line) => trainersIn(line).map((from) => ({ kind: 'leaving', from, reason: 'SIGTERM' })),
  },
  scale: { usage: 'COUNT', events: ({ words }) => [{ kind: 'scale', replicas: numberIn(words[0]) }] },
  suspend: { usage: '', events: () => [{ kind: 'suspend', reason: 'the machines are needed elsewhere' }] },
  resume: { usage: '', events: () => [{ kind: 'resume' }] },
  restored: { usage: '(the newest checkpoint is read)', events: checkpointRead },
  stop: { usage: '', events: () => [{ kind: 'stop', reason: 'Ctrl-C' }] },
  tookOver: { usage: '(by another coordinator process)', events: takeOver },
  exported: { usage: '', events: () => [{ kind: 'exported', weightsDigest: 'sha256:weights' }] },
};

/**
 * The plan of a job: `stages=head:2x50,block:1x50` are two epochs of 50 steps, then one. With `fallback=true`, the last stage
 * runs only if the one before it is rolled back, and the first has a sample limit.
 */
export function planOf({ options }: Line): JobPlan {
  const { trainers, stages = 'head:2x50', patience, fallback } = options;
  const limited: Partial<StagePlan>[] = [
    { sampleLimit: { train: 20, validation: 4, validationParts: 2 } },
    { onWorse: 'rollbackTies' },
    { isFallback: true },
  ];
  const rule = { metric: 'accuracy', mode: 'max', minDelta: 0 } as const;
  return aPlan({
    replicas: numberIn(trainers),
    stages: stages.split(',').map((stage, index) => {
      const [name = '', epochs, stepsPerEpoch] = stage.split(/[:x]/);
      return aStage({
        name,
        stepsPerEpoch: numberIn(stepsPerEpoch),
        steps: numberIn(epochs) * numberIn(stepsPerEpoch),
        advanceOn: patience ? { ...rule, patience: numberIn(patience) } : null,
        onEnter: index === 0 ? 'continue' : 'restoreBest',
        ...(fallback && limited[index]),
      });
    }),
  });
}

function numberIn(word: string | undefined): number {
  const number = Number(word);
  if (!Number.isInteger(number)) throw new Error(`found ${word ?? 'nothing'}; expected a number`);
  return number;
}

/** Incarnations of the named trainers. */
function trainersIn({ words }: Line): readonly string[] {
  if (words.length === 0) throw new Error('found no trainer; expected one, such as trainer-0');
  return words.map((word) => {
    const { 1: number } = /^trainer-(\d+)$/.exec(word) ?? [];
    if (number === undefined) throw new Error(`found ${word}; expected a trainer, such as trainer-0`);
    return incarnationOf(Number(number));
  });
}

function hellos(line: Line): readonly CoreEvent[] {
  return trainersIn(line).map((from) => ({ kind: 'hello', hello: aHello(Number.parseInt(from, 16)) }));
}

function readies(line: Line): readonly CoreEvent[] {
  return trainersIn(line).map((from) => ({ kind: 'ready', from, ready: aReady() }));
}

/** The named trainers, or all that train. */
function senders(line: Line, { state }: JobDriver): readonly string[] {
  return line.words.length > 0 ? trainersIn(line) : (state.generation?.members ?? []).map((one) => one.incarnation);
}

/** The trainers' reports on their current work, which must match the command's name. */
function reports(line: Line, play: JobDriver): readonly CoreEvent[] {
  const { accuracy = 0.5, digest } = line.options;
  const own = play.reports([Math.round(10 * Number(accuracy))]);
  return senders(line, play).map((from) => {
    const report = own.get(from);
    if (report?.result !== line.name) {
      throw new Error(`found ${line.name}; expected ${report?.result ?? 'no report'}, given the current directive`);
    }
    const { trained = null } = report;
    const reported = trained && digest ? { ...trained, stateDigest: digest } : trained;
    return { kind: 'report', from, report: { ...report, trained: reported } };
  });
}

/** Reports that all have the same content. */
function sameReports(line: Line, play: JobDriver, content: Partial<Report>): readonly CoreEvent[] {
  const { term, directive, preparation } = play.state;
  const revision = content.prepared ? preparation?.revision : directive?.revision;
  const report = { term, revision, result: line.name, ...content } as Report__Output;
  return senders(line, play).map((from) => ({ kind: 'report', from, report }));
}

/** Size of a state that is sent in three parts. */
const stateBytes = 3000;

function halts(line: Line, play: JobDriver): readonly CoreEvent[] {
  const appliedStep = numberIn(line.options.step);
  return sameReports(line, play, { halted: { appliedStep, sums: sumsAfter(appliedStep), stateBytes } });
}

function checkpointsTaken(line: Line, play: JobDriver): readonly CoreEvent[] {
  const { syncPoint, generation } = play.state;
  const { step, digest } = line.options;
  return senders(line, play).map((from) => {
    const member = generation?.members.findIndex(({ incarnation }) => incarnation === from) ?? 0;
    const changes = { plan: syncPoint?.number ?? 0, ...(digest && { stateDigest: digest }) };
    return {
      kind: 'checkpointTaken',
      from,
      taken: aCheckpointReport(play.state, { step: numberIn(step), member, ...changes }),
    };
  });
}

function checkpointStored(_: Line, { state }: JobDriver): readonly CoreEvent[] {
  const { writing } = state.pending;
  if (writing.length === 0) throw new Error('no checkpoint file is being written');
  return writing.map((checkpoint) => ({
    kind: 'checkpointStored',
    digest: `sha256:file-${checkpoint.step}`,
    checkpoint,
  }));
}

function checkpointRead(_: Line, { state, effects }: JobDriver): readonly CoreEvent[] {
  const { plan, runToken, restorePoints } = state;
  const written = effects.flatMap((effect) => (effect.kind === 'storeCheckpoint' ? [effect.checkpoint] : []));
  const checkpoint = written.findLast(({ step }) => step === restorePoints[0]?.step) ?? null;
  const read = { checkpoint, restorePoints, badSamples: [], damaged: [] };
  return [{ kind: 'restored', plan, runToken, isSameProcess: true, ...read }];
}

/** Round-trips the state through storage and increments the term, as a failover does. */
function takeOver(_: Line, play: JobDriver): readonly CoreEvent[] {
  const stored = decodeState(encodeState(play.state));
  play.state = { ...stored, term: stored.term + 1 };
  return [{ kind: 'tookOver' }];
}
