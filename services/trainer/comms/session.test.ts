import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { CoordinatorMessage__Output } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { TrainerMessage } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { createSession } from './session.ts';

function aSession() {
  const sent: TrainerMessage[] = [];
  const directives: number[] = [];
  const plans: number[] = [];
  const fatal: string[] = [];
  const welcomes: number[] = [];
  const session = createSession(
    { incarnation: '00000000000000aa', name: 'trainer-0', pid: 1 },
    {
      welcome: ({ term }) => welcomes.push(term),
      directive: (directive) => directives.push(directive.revision),
      syncPoint: ({ number }) => plans.push(number),
      chunks: () => undefined,
      fatal: (error) => fatal.push(`${error.code}: ${error.message}`),
    },
  );
  const open = () => session.opened({ send: (message) => sent.push(message), end: () => {} });
  const directive = (term: number, revision: number) =>
    session.received({ body: 'directive', directive: { term, revision } } as CoordinatorMessage__Output);
  const syncPoint = (term: number, number: number) =>
    session.received({ body: 'syncPoint', syncPoint: { term, number } } as CoordinatorMessage__Output);
  return { session, sent, directives, plans, fatal, welcomes, open, directive, syncPoint };
}

it('duplicate and outdated checkpoint requests from the coordinator are ignored', () => {
  const { open, directive, syncPoint, plans } = aSession();
  open();
  directive(2, 4);
  syncPoint(2, 3);
  syncPoint(2, 3);
  syncPoint(1, 4);
  syncPoint(2, 2);
  assert.deepEqual(plans, [3]);
});

it('a trainer resends its latest "checkpoint taken" message after a reconnect', () => {
  const { session, open, sent } = aSession();
  open();
  for (const step of [7, 9]) session.send({ checkpointTaken: { step } });
  session.lost();
  open();
  assert.deepEqual(
    sent.flatMap(({ checkpointTaken }) => checkpointTaken?.step ?? []),
    [7, 9, 9],
  );
});

it('a trainer resends its bad-sample reports after a reconnect, including those from the outage', () => {
  const { session, open, sent } = aSession();
  const met = (id: string): void => session.send({ badSamples: { samples: [{ split: 'train', id, reason: 'torn' }] } });
  open();
  met('a');
  session.lost();
  met('b');
  open();
  const said = sent.flatMap(({ badSamples }) => badSamples?.samples?.map(({ id }) => id) ?? []);
  assert.deepEqual(said, ['a', 'a', 'b']);
});

it('a repeated coordinator command is delivered once but acknowledged each time', () => {
  const { open, directive, directives, sent } = aSession();
  open();
  directive(1, 4);
  directive(1, 4);
  assert.deepEqual(directives, [4]);
  assert.deepEqual(
    sent.flatMap(({ ack }) => ack ?? []),
    Array(2).fill({ term: 1, revision: 4 }),
  );
});

it('a repeated coordinator command that is already complete is answered with the stored result', () => {
  const { session, open, directive, sent } = aSession();
  open();
  directive(1, 4);
  session.send({ report: { term: 1, revision: 4, finished: {} } });
  session.lost();
  open();
  directive(2, 4);
  const last = sent.at(-1);
  assert.equal(last?.report?.revision, 4);
  assert.equal(last?.report?.term, 2);
});

it("a trainer does not resend an old command's result when the coordinator sends a new command", () => {
  const { session, open, directive, sent } = aSession();
  open();
  directive(1, 4);
  session.send({ report: { term: 1, revision: 4, finished: {} } });
  for (let time = 0; time < 2; time++) directive(1, 5);
  assert.deepEqual(sent.flatMap(Object.keys), ['hello', 'ack', 'report', 'ack', 'ack']);
});

it('a command from a superseded coordinator is ignored', () => {
  const { open, directive, directives } = aSession();
  open();
  directive(3, 4);
  directive(2, 9);
  assert.deepEqual(directives, [4]);
});

it('a command result that could not be sent during an outage is sent when the coordinator asks again', () => {
  const { session, open, directive, sent } = aSession();
  open();
  directive(1, 4);
  session.lost();
  session.send({ report: { term: 1, revision: 4, finished: {} } });
  session.send({ failure: { code: 'NonFinite', message: 'loss' } });
  open();
  assert.equal(sent.filter((message) => message.failure).length, 1);
  directive(1, 4);
  assert.equal(sent.at(-1)?.report?.revision, 4);
});

const refusals = [
  { code: 'VersionUnknown', error: /^VersionUnknown: [^:]*refused[^:]*: found 9$/ },
  { code: 'EngineClassMismatch', error: /^EngineClassMismatch: [^:]*refused[^:]*: found 9$/ },
  { code: 'FromTheFuture', error: /^ProtocolViolation: [^:]*refused[^:]*: FromTheFuture: found 9$/ },
  { code: 'toString', error: /^ProtocolViolation: .*: toString: found 9$/ },
];

for (const { code, error } of refusals) {
  it(`a trainer that the coordinator refuses with ${code} fails with that code and the coordinator's reason`, () => {
    const { session, open, fatal } = aSession();
    open();
    session.received({ body: 'refusal', refusal: { code, message: 'found 9' } } as CoordinatorMessage__Output);
    assert.match(fatal[0] ?? '', error);
  });
}

const welcome = (term: number, runToken: string) =>
  ({ body: 'welcome', welcome: { term, runToken } }) as CoordinatorMessage__Output;

it('a trainer accepts a restarted coordinator only if it belongs to the same run', () => {
  const { session, open, sent, fatal, welcomes } = aSession();
  assert.equal(session.isWelcome(), false);
  for (const term of [3, 2]) session.received(welcome(term, 'aa'));
  open();
  assert.deepEqual([session.isWelcome(), sent[0]?.hello?.highestTerm, fatal], [true, 3, []]);
  session.received(welcome(4, 'bb'));
  assert.match(fatal.join(), /^TermSuperseded: .*token bb\b.* aa:/);
  assert.deepEqual(welcomes, [3], 'only the first welcome is handed on');
});

it('a trainer resends its "ready" and "leaving" messages after a reconnect', () => {
  const { session, open, sent } = aSession();
  const standing = (): boolean[] => [session.connected(), session.takesPart()];
  open();
  assert.deepEqual(standing(), [true, false]);
  session.send({ ready: {} });
  assert.deepEqual(standing(), [true, true]);
  session.lost();
  assert.deepEqual(standing(), [false, false]);
  session.send({ leaving: { reason: 'SIGTERM' } });
  session.send({ heartbeat: {} });
  open();
  assert.deepEqual(sent.flatMap(Object.keys), ['hello', 'ready', 'hello', 'ready', 'leaving']);
});

it('the newest 20,000 bad-sample messages are resent in batches', () => {
  const { session, open, sent } = aSession();
  for (let i = 0; i <= 20_000; i++) session.send({ badSamples: { samples: [{ id: `${i}` }] } });
  open();
  const ids = sent.flatMap(({ badSamples }) => badSamples?.samples?.map(({ id }) => id) ?? []);
  assert.deepEqual([ids.length, ids[0], ids.at(-1)], [20_000, '1', '20000']);
  assert.equal(sent.filter(({ badSamples }) => badSamples).length, 40);
});

const golden = goldenFile(import.meta.url);
const self = '00000000000000aa';
const of = (...incarnations: string[]) => ({
  generation: { members: incarnations.map((one) => ({ incarnation: one })) },
});

it("a trainer's session gives a reason whenever the trainer is not ready", () => {
  const ignore = (): void => undefined;
  const handlers = { welcome: ignore, directive: ignore, syncPoint: ignore, chunks: ignore, fatal: ignore };
  const session = createSession({ incarnation: self, name: 'trainer-0', pid: 1 }, handlers);
  const reasons: (string | null)[] = [session.unready()];
  const then = (happen: () => void): void => {
    happen();
    reasons.push(session.unready());
  };
  let revision = 0;
  const directed = (directive: object) => () => {
    revision += 1;
    const message = { directive: { term: 1, revision, ...directive } as Directive__Output };
    session.received(message as CoordinatorMessage__Output);
  };
  session.opened({ send: ignore, end: ignore });
  then(() => session.received({ welcome: { runToken: 'a', term: 1 } } as CoordinatorMessage__Output));
  then(() => session.send({ ready: { probeDigest: 'abc' } }));
  then(directed({ ...of(self, 'b'), prepare: {} }));
  then(directed({ ...of(self, 'b'), extract: {} }));
  then(directed({ ...of(self, 'b'), train: {} }));
  then(directed({ ...of(self), halt: { reason: 'b is gone' } }));
  then(() => session.lost());
  then(directed({ ...of('b'), train: {} }));
  then(directed({ ...of(self), finish: { outcome: 'Released', reason: 'the job wants 1 trainers' } }));
  then(directed({ ...of(self), finish: { outcome: 'Trained', reason: 'all stages are trained' } }));
  assert.deepEqual(
    [...reasons.keys()].filter((i) => reasons[i] === null),
    [4, 5, 6, 7],
  );
  golden(
    'reasons',
    reasons.map((reason) => reason ?? '(ready)'),
  );
});
