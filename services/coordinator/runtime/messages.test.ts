import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import { aHello, aPlan, incarnationOf, JobDriver } from '../testing/builders.ts';
import { createDirectives } from './directives.ts';
import { createHeartbeats } from './heartbeats.ts';
import { coreEvent } from './incoming.ts';
import { scaleAdvisor } from './scale-advisor.ts';
import { createSeenSamples } from './seen-samples.ts';

const extraction = { secondsLeft: 10_000, limit: null };

const bad = (split: string, id: string) => ({ split, id, reason: 'torn' });

test('the coordinator counts an unreadable sample once per split, even across a resume', () => {
  const seen = createSeenSamples([bad('train', 'a')]);
  const met = [bad('train', 'a'), bad('test', 'a'), bad('test', 'a')];
  assert.deepEqual(seen.firstSeen(met), [bad('test', 'a')]);
  assert.deepEqual(seen.firstSeen(met), []);
  assert.equal(seen.all().length, 2);
});

test('the coordinator queues each trainer message as an event, except heartbeats and known bad samples', () => {
  const event = (message: object) => coreEvent('x', message as never, (samples) => samples.slice(1));
  const hello = aHello(1);
  assert.deepEqual(event({ hello }), { kind: 'hello', hello });
  assert.deepEqual(event({ leaving: { reason: 'a' } }), { kind: 'leaving', from: 'x', reason: 'a' });
  assert.deepEqual(event({ goodbye: { reason: 'b' } }), { kind: 'goodbye', from: 'x', reason: 'b' });
  const said = { step: 7 };
  for (const [kind, field] of [
    ['ready', 'ready'],
    ['report', 'report'],
    ['checkpointTaken', 'taken'],
    ['failure', 'failure'],
  ] as const) {
    assert.deepEqual(event({ [kind]: said }), { kind, from: 'x', [field]: said });
  }
  assert.equal(event({ heartbeat: {} }), null);
  const samples = [bad('train', 'a'), bad('train', 'b')];
  assert.deepEqual(event({ badSamples: { samples } }), { kind: 'badSamples', from: 'x', samples: samples.slice(1) });
  assert.equal(event({ badSamples: { samples: samples.slice(1) } }), null);
});

test('training progress ignores the heartbeats of trainers that are still waiting to join', () => {
  const play = new JobDriver(aPlan({ replicas: 2 }), null);
  play.gather(2);
  const beats = createHeartbeats();
  for (const i of [0, 1, 2]) beats.observe(incarnationOf(i), { step: i } as Heartbeat__Output);
  beats.observe(incarnationOf(1), { step: 7 } as Heartbeat__Output);
  const steps = () => beats.training(play.state).map(({ step }) => step);
  assert.deepEqual(steps(), [0, 7]);
  const trained = new JobDriver(aPlan({ replicas: 1 })).gather(1);
  trained.join(1, 2);
  assert.deepEqual(
    beats.training(trained.state).map(({ step }) => step),
    [0],
  );
  assert.equal(beats.training({ ...trained.state, members: play.state.members, directive: null }).length, 2);
  assert.equal(beats.of(incarnationOf(5)), null);
});

test("a stage's step time is unknown until its first step has ended", () => {
  const { state } = new JobDriver(aPlan({ replicas: 1 })).gather(1);
  const work = { kind: 'train', train: { stageFirstStep: 100 } };
  const inSecondStage = { ...state, directive: { ...state.directive, work } } as never;
  const beats = createHeartbeats();
  const stepSecondsAt = (step: number) => {
    beats.observe(incarnationOf(0), { step, stepSeconds: 0.051 } as Heartbeat__Output);
    return beats.training(inSecondStage)[0]?.stepSeconds;
  };
  assert.deepEqual([99, 100].map(stepSecondsAt), [0, 0.051]);
});

test('a command is resent only to trainers that have not acknowledged it', () => {
  const { state } = new JobDriver(aPlan({ replicas: 2 })).gather(2);
  const sent: string[] = [];
  const directives = createDirectives({ send: (to: string) => sent.push(to) } as never);
  const revision = state.directive?.revision ?? 0;
  directives.acknowledged(incarnationOf(0), revision);
  directives.acknowledged(incarnationOf(0), revision - 1);
  directives.acknowledged(incarnationOf(1), revision - 1);
  directives.resend(state);
  assert.deepEqual([sent, directives.resent], [[incarnationOf(1)], 1]);
  directives.acknowledged(incarnationOf(1), revision);
  directives.resend(state);
  assert.equal(directives.resent, 1);
});

test('the coordinator keeps resending a checkpoint request while the request is pending', () => {
  const play = new JobDriver(aPlan({ replicas: 1 })).gather(1);
  play.dispatch({ kind: 'checkpointDue' });
  const sent: string[] = [];
  const send = (to: string, message: object) => sent.push(`${Object.keys(message)} to ${Number(to)}`);
  const directives = createDirectives({ send } as never);
  directives.sendSyncPoint(play.state, incarnationOf(5));
  directives.send(play.state, incarnationOf(5));
  directives.send(play.state, incarnationOf(0));
  directives.acknowledged(incarnationOf(0), play.state.directive?.revision ?? 0);
  directives.resend(play.state);
  assert.deepEqual(sent, ['directive to 0', 'syncPoint to 0', 'syncPoint to 0']);
});

test('scaling advice requires measurements from all trainers, and is cleared when the job is suspended', () => {
  const { state } = new JobDriver(aPlan({ replicas: 2, shards: 64, trainersMax: 64 })).gather(2);
  const beat = (given: Partial<Heartbeat__Output> = {}) =>
    ({
      phase: 'features',
      done: 100,
      total: 100_000,
      phaseSeconds: 10,
      ...given,
    }) as Heartbeat__Output;
  const advisor = scaleAdvisor();
  const advised = (): number | undefined => advisor.advice?.trainers;
  advisor.observe(state, [beat()], 0, extraction);
  assert.equal(advised(), undefined);
  advisor.observe(state, [beat(), beat({ phaseSeconds: 2 })], 0, extraction);
  assert.equal(advised(), undefined);
  advisor.observe(state, [beat(), beat()], 0, extraction);
  assert.equal(advised(), 64);
  advisor.observe({ ...state, suspended: { reason: 'x' } } as never, [beat(), beat()], 0, extraction);
  assert.equal(advised(), undefined);
  const small = scaleAdvisor(5);
  small.observe(state, [beat(), beat()], 0, extraction);
  assert.equal(small.advice?.trainers, 5);
});
