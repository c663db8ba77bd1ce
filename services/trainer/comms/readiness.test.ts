import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { CoordinatorMessage__Output } from '@thaw/proto/gen/thaw/v1/CoordinatorMessage.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import { goldenFile } from '../../../test/support/golden.ts';
import { createSession } from './session.ts';

const golden = goldenFile(import.meta.url);
const self = '00000000000000aa';
const of = (...incarnations: string[]) => ({
  generation: { members: incarnations.map((one) => ({ incarnation: one })) },
});

it('reports readiness and its reason from the first hello to the end', () => {
  const ignore = (): void => undefined;
  const handlers = { welcome: ignore, directive: ignore, plan: ignore, fatal: ignore };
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
  then(directed({ ...of(self, 'b'), prepare: { isDealt: true } }));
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
