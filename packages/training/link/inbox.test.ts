import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Directive__Output } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import { createInbox, Superseded } from './inbox.ts';
import type { FromComms } from './messages.ts';

const gone = new ThawError('Internal', 'the comms thread ended with exit code 7');

test('an exit of the comms thread rejects all pending and future waits', async () => {
  const inbox = createInbox();
  const waits = [
    inbox.welcome(),
    inbox.nextDirective(),
    inbox.request(() => {}),
    inbox.interruptible(new Promise(() => {})),
  ];
  const rejected = waits.map((wait) => assert.rejects(wait, gone));
  inbox.ended(gone);
  await Promise.all(rejected);
  assert.throws(() => inbox.check(), gone);
  await assert.rejects(inbox.nextDirective(), gone);
});

test('closing the inbox does not hang if the comms thread exits before or during the close', async () => {
  const [before, meanwhile] = [createInbox(), createInbox()];
  before.ended(gone);
  await before.closed();
  const closing = meanwhile.closed();
  meanwhile.ended(gone);
  await closing;
});

test('closing the inbox waits for the comms thread to finish, even after a fatal error', async () => {
  const inbox = createInbox();
  let isClosed = false;
  const closing = inbox.closed().then(() => {
    isClosed = true;
  });
  inbox.receive({ kind: 'fatal', code: 'BrokerLost', message: 'gone' });
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(isClosed, false);
  inbox.receive({ kind: 'closed' });
  await closing;
});

test('a comms thread that exits after being closed causes no error', async () => {
  const inbox = createInbox();
  const closing = inbox.closed();
  inbox.receive({ kind: 'closed' });
  await closing;
  inbox.ended(gone);
  inbox.check();
});

test('the inbox ignores a late response to a request that a fatal error has already rejected', async () => {
  const inbox = createInbox();
  const ids: number[] = [];
  const request = inbox.request((id) => ids.push(id));
  const rejected = assert.rejects(request, { code: 'BrokerLost' });
  inbox.receive({ kind: 'fatal', code: 'BrokerLost', message: 'gone' });
  await rejected;
  const [id = 0] = ids;
  inbox.receive({ kind: 'answered', id, value: true });
  inbox.receive({ kind: 'refused', id, code: 'BlobNotFound', message: 'gone too' });
  assert.throws(() => inbox.receive({ kind: 'answered', id: id + 1, value: true }), /unknown request 2/);
});

const directive = { term: 1, revision: 2 } as Directive__Output;
const interruptions: readonly [what: string, message: FromComms, error: object][] = [
  ['a newer coordinator command', { kind: 'directive', directive }, Superseded],
  ['a fatal error', { kind: 'fatal', code: 'BrokerLost', message: 'gone' }, { code: 'BrokerLost' }],
];

for (const [what, message, error] of interruptions) {
  test(`${what} interrupts the trainer's current wait and any later wait`, async () => {
    const [before, meanwhile] = [createInbox(), createInbox()];
    before.receive(message);
    await assert.rejects(before.interruptible(Promise.resolve('done')), error);
    const waiting = assert.rejects(meanwhile.interruptible(new Promise(() => {})), error);
    meanwhile.receive(message);
    await waiting;
  });
}

test("a coordinator command stops interrupting the trainer's work once the trainer has read the command", async () => {
  const inbox = createInbox();
  inbox.receive({ kind: 'directive', directive });
  assert.equal(await inbox.nextDirective(), directive);
  assert.equal(await inbox.interruptible(Promise.resolve('done')), 'done');
});

test('the inbox matches responses and errors to their requests, even if they arrive out of order', async () => {
  const inbox = createInbox();
  const ids: number[] = [];
  const [first, second] = [inbox.request((id) => ids.push(id)), inbox.request((id) => ids.push(id))];
  const [one = 0, other = 0] = ids;
  inbox.receive({ kind: 'answered', id: other, value: 'second' });
  inbox.receive({ kind: 'refused', id: one, code: 'BlobNotFound', message: 'gone' });
  await assert.rejects(first, { code: 'BlobNotFound', message: 'gone' });
  assert.equal(await second, 'second');
  assert.throws(() => inbox.receive({ kind: 'answered', id: other, value: 'again' }), /unknown request/);
});

test('only the newest of several queued coordinator commands is delivered', async () => {
  const inbox = createInbox();
  for (const revision of [2, 3]) inbox.receive({ kind: 'directive', directive: { ...directive, revision } });
  assert.equal((await inbox.nextDirective()).revision, 3);
  const next = inbox.nextDirective();
  inbox.receive({ kind: 'directive', directive: { ...directive, revision: 4 } });
  assert.equal((await next).revision, 4);
});

test('after several fatal errors, the inbox rejects later calls with the first error', async () => {
  const inbox = createInbox();
  inbox.receive({ kind: 'directive', directive });
  inbox.fail(gone);
  inbox.fail(new ThawError('BrokerLost', 'later'));
  await assert.rejects(inbox.request(() => assert.fail('it is not posted')), gone); // biome-ignore format: one line
  await assert.rejects(inbox.nextDirective(), gone);
});

test("a trainer gets the coordinator's welcome message whether it asks before or after the message arrives", async () => {
  const inbox = createInbox();
  const welcome = { term: 1 } as Welcome__Output;
  const early = inbox.welcome();
  inbox.receive({ kind: 'welcome', welcome });
  const late = inbox.welcome();
  inbox.fail(gone);
  assert.deepEqual(await Promise.all([early, late]), [welcome, welcome]);
});

test("a fatal error rejects all of a trainer's pending operations, even if others finished earlier", async () => {
  const inbox = createInbox();
  await assert.rejects(inbox.interruptible(Promise.reject(gone)), gone);
  const endless = [0, 1].map(() => inbox.interruptible(new Promise(() => {})));
  assert.equal(await inbox.interruptible(Promise.resolve('second')), 'second');
  inbox.fail(gone);
  await Promise.all(endless.map((wait) => assert.rejects(wait, gone)));
});
