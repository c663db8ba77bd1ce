import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { startGrpcServer } from '@thaw/coordinator/adapters/grpc-server.ts';
import type { JobView } from '@thaw/coordinator/adapters/jobs-service.ts';
import { openAccess } from '@thaw/coordinator/testing/open-access.ts';
import { quietServices } from '@thaw/coordinator/testing/quiet-services.ts';
import type { JobsHandlers } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import type { JobEnd } from '@thaw/results/phase.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { hangingUpServer } from '../../test/support/loopback-server.ts';
import type { Child, Exit } from '../processes/child.ts';
import type { LocalRun } from '../processes/local-run.ts';
import { withoutPauses } from '../testing/scripted-processes.ts';
import { createJsonView } from '../view/json-view.ts';
import type { RunView } from '../view/run-view.ts';
import { type FollowOptions, followJob } from './follow-job.ts';

const succeeded: JobEnd = { phase: 'Succeeded', failure: null };
const lines = ['{"sequence":1,"kind":"jobStarted"}', '{"sequence":2,"kind":"jobSucceeded"}'];
const eventText = (shown: readonly string[]): string => shown.map((line) => `${line}\n`).join('');
const noop = (): void => undefined;

/** Exits when the test reports it. */
function aProcess(name: string): { readonly child: Child; exit(): void } {
  let exit: Exit | null = null;
  let ended = (_exit: Exit): void => undefined;
  const exited = new Promise<Exit>((resolve) => {
    ended = resolve;
  });
  const child: Child = {
    name,
    pid: 7,
    onLine: noop,
    writeLine: noop,
    exited,
    get exit() {
      return exit;
    },
    copyStderr: () => undefined,
    onErrorLine: () => undefined,
    lastLines: () => [],
    errorSummary: () => '',
    stop: async () => undefined,
  };
  return {
    child,
    exit() {
      exit = { code: 0, signal: null };
      ended(exit);
    },
  };
}

/** Follows the job at `address`; `shown` is what a program that reads `--json` has got so far. */
async function follow(
  context: TestContext,
  address: string,
  changes: Partial<FollowOptions> = {},
  parts: Partial<LocalRun> = {},
) {
  const eventsFile = path.join(await temporaryFolder(context), 'events.jsonl');
  await writeFile(eventsFile, `${eventText(lines)}{"sequence":3,"ki`);
  const shown: string[] = [];
  const stdout = { write: (text: string) => shown.push(text) } as unknown as NodeJS.WriteStream;
  const coordinator = aProcess('coordinator');
  const local = {
    address,
    pageAddress: address,
    access: { certificates: null, token: null },
    coordinator: { child: coordinator.child, ready: Promise.resolve() },
    startCoordinator: () => Promise.reject(new Error('nobody is to be started')),
    startTrainer: (name: string) => aProcess(name).child,
    broker: { child: aProcess('nats-server').child, ready: Promise.resolve() },
    startBroker: () => Promise.reject(new Error('nobody is to be started')),
    jobEnd: () => succeeded,
    ...parts,
  };
  const options: FollowOptions = {
    eventsFile,
    view: createJsonView({ stdout, stderr: stdout }),
    stopping: { requested: new Promise(noop), isRequested: false, release: noop },
    trainers: { wanted: 1, min: 1 },
    ...changes,
  };
  return { coordinator, shown: () => shown.join(''), followed: followJob(local, options) };
}

/** The address of a coordinator whose job keeps running. */
async function aCoordinator(context: TestContext, view: Partial<JobView> = {}): Promise<string> {
  const server = await startGrpcServer('127.0.0.1:0', quietServices(view), openAccess);
  context.after(() => server.close());
  return `127.0.0.1:${server.port}`;
}

it('the CLI still shows all events of a run if the event stream breaks and the coordinator exits', async (context) => {
  const { coordinator, shown, followed } = await follow(context, await hangingUpServer(context));
  coordinator.exit();
  assert.deepEqual(await followed, { jobEnd: succeeded, lost: null });
  assert.equal(shown(), eventText(lines));
});

it('following a job reopens a broken event stream without showing any event twice', async (context) => {
  let opened = 0;
  let coordinator: { exit(): void } | null = null;
  const services = quietServices({
    events: (from) => ({ lines: lines.slice(from, opened), next: opened }),
    ended: () => opened === 2,
  });
  const { Watch } = services.jobs;
  const breaksOffOnce: JobsHandlers['Watch'] = (call) => {
    opened += 1;
    Watch(call);
    if (opened === 1) call.emit('error', { code: status.UNAVAILABLE, details: 'too busy' });
    else coordinator?.exit();
  };
  const jobs = { ...services.jobs, Watch: breaksOffOnce };
  const server = await startGrpcServer('127.0.0.1:0', { ...services, jobs }, openAccess);
  context.after(() => server.close());
  const following = await follow(context, `127.0.0.1:${server.port}`);
  coordinator = following.coordinator;
  assert.deepEqual(await following.followed, { jobEnd: succeeded, lost: null });
  assert.equal(following.shown(), eventText(lines));
  assert.equal(opened, 2);
});

it('an autoscaled run scales to the number of trainers that the coordinator recommends', async (context) => {
  const isRequested: number[] = [];
  const services = quietServices({
    status: () => ({ state: 'Training', trainersAsked: 1, advice: { trainers: 3 } }),
    ended: () => isRequested.length > 0,
    scale(replicas) {
      isRequested.push(replicas);
      following.coordinator.exit();
      return null;
    },
  });
  const server = await startGrpcServer('127.0.0.1:0', services, openAccess);
  context.after(() => server.close());
  const following = await follow(context, `127.0.0.1:${server.port}`, { autoscale: { isAutoscaled: () => true } });
  await following.followed;
  assert.deepEqual(isRequested, [3]);
});

for (const [signal, passed] of [
  ['SIGINT', 'SIGINT'],
  ['SIGHUP', 'SIGTERM'],
] as const) {
  it(`on ${signal}, the CLI sends ${passed} to the coordinator and gives it 20 seconds to stop`, async (context) => {
    const server = await startGrpcServer('127.0.0.1:0', quietServices(), openAccess);
    context.after(() => server.close());
    let request: (signal: NodeJS.Signals) => void = noop;
    const requested = new Promise<NodeJS.Signals>((resolve) => {
      request = resolve;
    });
    const stopping = { requested, isRequested: true, release: noop };
    const { coordinator, followed } = await follow(context, `127.0.0.1:${server.port}`, { stopping });
    const stop = context.mock.method(coordinator.child, 'stop');
    request(signal);
    await followed;
    assert.deepEqual(
      stop.mock.calls.map((call) => call.arguments),
      [[20_000, passed]],
    );
  });
}

const undecided = { jobEnd: () => null };

it('following a job fails with CoordinatorLost if the coordinator exits and cannot be restarted', async (context) => {
  withoutPauses(context);
  const { coordinator, followed } = await follow(context, await hangingUpServer(context), {}, undecided);
  coordinator.exit();
  const { jobEnd, lost } = await followed;
  assert.deepEqual([jobEnd, lost?.child, lost?.code], [null, coordinator.child, 'CoordinatorLost']);
  assert.match(lost?.message ?? '', /^coordinator could not be restarted: .* 5 consecutive restarts$/);
});

it('following a job fails with BrokerLost if the message broker exits and cannot be restarted', async (context) => {
  withoutPauses(context);
  const { child, exit } = aProcess('nats-server');
  const broker = { child, ready: Promise.resolve() };
  const { followed, shown } = await follow(context, await aCoordinator(context), {}, { ...undecided, broker });
  exit();
  const { lost } = await followed;
  assert.deepEqual([lost?.child, lost?.code], [child, 'BrokerLost']);
  assert.ok(shown().includes(`warning: ${lost?.message}\n`), shown());
});

it('following a job reports the reason if the coordinator rejects a trainer', async (context) => {
  withoutPauses(context);
  const { child, exit } = aProcess('trainer-0');
  const reason = { code: 'EngineClassMismatch', message: 'other bits' };
  const refused = JSON.stringify({ sequence: 1, kind: 'trainerRefused', trainer: 'trainer-0', ...reason });
  const address = await aCoordinator(context, { events: (from) => ({ lines: [refused].slice(from), next: 1 }) });
  const view = { update: exit, warn: noop } as unknown as RunView;
  const { followed } = await follow(context, address, { view }, { ...undecided, startTrainer: () => child });
  assert.deepEqual(await followed, { jobEnd: null, lost: { child, ...reason } });
});

it('the CLI notifies the coordinator when a local trainer process exits', async (context) => {
  const { child, exit } = aProcess('trainer-0');
  const told: string[] = [];
  const address = await aCoordinator(context, {
    ended: () => told.length > 0,
    exited({ name, pid, reason }) {
      told.push(`${name} ${pid} ${reason}`);
      coordinator.exit();
    },
  });
  const { coordinator, followed } = await follow(context, address, {}, { startTrainer: () => child });
  exit();
  await followed;
  assert.equal(told[0], 'trainer-0 7 exited with code 0');
});

it('a run returns to its initial trainer count after an autoscaled training stage ends', async (context) => {
  const isRequested: number[] = [];
  const address = await aCoordinator(context, {
    status: () => ({
      state: 'Training',
      trainersAsked: isRequested[0] ?? 2,
      progress: { stage: isRequested.length },
      advice: { trainers: 3 },
    }),
    ended: () => isRequested.length > 1,
    scale(replicas) {
      if (isRequested.push(replicas) === 2) coordinator.exit();
      return null;
    },
  });
  const changes = { autoscale: { isAutoscaled: (stage: number) => stage === 0 }, trainers: { wanted: 2, min: 1 } };
  const { coordinator, followed } = await follow(context, address, changes);
  await followed;
  assert.deepEqual(isRequested, [3, 2]);
});

it('losing the message broker after training has succeeded does not fail the run', async (context) => {
  withoutPauses(context);
  const { child, exit } = aProcess('nats-server');
  const address = await aCoordinator(context, { status: () => ({ state: 'Succeeded' }), ended: () => true });
  const endLater = async (): Promise<void> => {
    for (let i = 0; i < 5; i++) await turn();
    coordinator.exit();
  };
  const warn = (message: string) => void (message.endsWith('restarts') && endLater());
  const view = { update: exit, warn } as unknown as RunView;
  const jobEnd = () => (coordinator.child.exit ? succeeded : null);
  const following = await follow(context, address, { view }, { broker: { child, ready: Promise.resolve() }, jobEnd });
  const coordinator: ReturnType<typeof aProcess> = following.coordinator;
  assert.deepEqual((await following.followed).jobEnd, succeeded);
});
