import assert from 'node:assert/strict';
import { it } from 'node:test';
import { shellPrograms } from '../../setup/testing/shell-programs.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedCluster } from '../testing/scripted-kubectl.ts';
import { scriptedPrograms } from '../testing/scripted-processes.ts';
import { createKubectl } from './kubectl.ts';
import { kubectlError } from './kubectl-error.ts';

it('gives kubectl what a user typed as arguments, the place first', async (context) => {
  const { world, calls } = await scriptedCluster(context, { 'get pods': { stdout: 'a; b\n' } });
  const kubectl = createKubectl(world, { namespace: 'te am;$(id)', context: "o'ne" });
  assert.equal(await kubectl.run(['get', 'pods']), 'a; b\n');
  const [call] = await calls();
  assert.deepEqual(call?.args, ['--namespace=te am;$(id)', "--context=o'ne", 'get', 'pods']);
});

it('says where kubectl is to be had when there is none', async (context) => {
  const { world, folder } = await scriptedCluster(context, {});
  const kubectl = createKubectl({ ...world, env: { PATH: folder } }, {});
  await assert.rejects(kubectl.run(['get', 'pods']), {
    code: 'SetupMissing',
    message: /^kubectl was not found; expected it in PATH; kubernetes\.io/,
  });
});

it('stops what it has started', async (context) => {
  const { world } = await scriptedCluster(context, { 'get pods': { stdout: 'first\n', stays: true } });
  const kubectl = createKubectl(world, {});
  const started = kubectl.start(['get', 'pods', '--watch']);
  for await (const text of started.output) {
    assert.equal(String(text), 'first\n');
    kubectl.close();
  }
  assert.equal(await started.ended, null);
});

/** Error texts of kubectl 1.34, and what Thaw makes of them. */
const complaints: readonly { readonly stderr: string; readonly code: string; readonly message: string }[] = [
  {
    stderr:
      'E1221 20:44:01.000000    4242 memcache.go:265] "Unhandled Error" err="couldn\'t get current server API group list"\n' +
      'The connection to the server 10.0.0.1:6443 was refused - did you specify the right host or port?\n',
    code: 'ClusterFailed',
    message:
      'kubectl: The connection to the server 10.0.0.1:6443 was refused - did you specify the right host or port?; ' +
      'the cluster cannot be reached; `kubectl config current-context` says which one is meant',
  },
  {
    stderr: 'error: You must be logged in to the server (Unauthorized)\n',
    code: 'AccessDenied',
    message: 'kubectl: You must be logged in to the server (Unauthorized); log in to the cluster again',
  },
  {
    stderr:
      'Error from server (Forbidden): pods is forbidden: User "ann" cannot list resource "pods" in API group "" in the namespace "team"\n',
    code: 'AccessDenied',
    message:
      'kubectl: pods is forbidden: User "ann" cannot list resource "pods" in API group "" in the namespace "team"; ' +
      'ask who administers the cluster for that right',
  },
  {
    stderr: 'error: the server doesn\'t have a resource type "finetunejobs"\n',
    code: 'SetupMissing',
    message:
      'kubectl: the server doesn\'t have a resource type "finetunejobs"; the cluster does not know Thaw yet; ' +
      '`thaw k8s install` installs it',
  },
  {
    stderr: 'The FineTuneJob "digits" is invalid: spec.trainers.replicas: Invalid value: 0\n',
    code: 'JobInvalid',
    message: 'kubectl: The FineTuneJob "digits" is invalid: spec.trainers.replicas: Invalid value: 0',
  },
  { stderr: '', code: 'ClusterFailed', message: 'kubectl: ended with SIGKILL' },
];

for (const { stderr, code, message } of complaints) {
  it(`turns into a sentence with a remedy: ${stderr.split('\n').at(-2) ?? 'nothing'}`, () => {
    const error = kubectlError(stderr, 'SIGKILL');
    assert.deepEqual([error.code, error.message], [code, message]);
  });
}

it('makes only the calls that clean up, once it is closed', async (context) => {
  const { folder, calls } = await shellPrograms(context, { kubectl: 'echo gone' });
  const { stderr } = capturedWorld({ cwd: folder, cacheDirectory: folder });
  const kubectl = createKubectl({ env: { PATH: folder }, stderr }, {});
  kubectl.close();
  await assert.rejects(kubectl.run(['get', 'pods']), { code: 'Cancelled' });
  assert.throws(() => kubectl.start(['logs']), { code: 'Cancelled' });
  assert.equal(await kubectl.run(['delete', 'pods'], { isLast: true }), 'gone\n');
  assert.deepEqual(await calls(), ['kubectl delete pods']);
});

it('shows what a call says that takes its time, as a login does, and nothing of a quick one', async (context) => {
  const { folder } = await shellPrograms(context, { kubectl: 'echo "log in for $1" >&2' });
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  const kubectl = createKubectl({ ...world, env: { PATH: folder } }, {});
  context.mock.timers.enable({ apis: ['setTimeout'] });
  for (const milliseconds of [1999, 2000]) {
    const running = kubectl.run([String(milliseconds)], { input: '' });
    context.mock.timers.tick(milliseconds);
    await running;
  }
  assert.equal(world.complaints(), 'log in for 2000\n');
});

it('knows each kind of complaint by any of its wordings', () => {
  for (const [code, remedy, ...wordings] of [
    ['SetupMissing', 'does not know Thaw', 'no matches for kind "FineTuneJob"'],
    [
      'SetupMissing',
      'knows no sweeps',
      'no matches for kind "FineTuneSweep"',
      'doesn\'t have a resource type "finetunesweeps"',
    ],
    ['AccessDenied', 'for that right', 'Error from server (Forbidden): no', 'pods is forbidden'],
    [
      'AccessDenied',
      'log in to the',
      'Unauthorized',
      'asked for the client to provide credentials',
      'must be logged in',
    ],
    [
      'AccessDenied',
      'login of this context',
      'getting credentials',
      'executable aws not found',
      'executable aws failed',
    ],
    ['ClusterFailed', 'get-contexts', 'context "a" does not exist', 'no context exists with the name'],
    [
      'ClusterFailed',
      'cannot be reached',
      'Unable to connect to the server',
      'dial tcp',
      'i/o timeout',
      'no configuration has been provided',
    ],
    ['ClusterFailed', 'create namespace', 'namespaces "team" not found'],
    ['JobInvalid', '', 'Error from server (Invalid): no', 'strict decoding error', 'ValidationError'],
  ] as const) {
    for (const said of wordings) {
      const error = kubectlError(said, '');
      assert.deepEqual([error.code, error.message.includes(remedy)], [code, true], said);
    }
  }
});

it("shows the last five lines of a complaint that say something, without kubectl's warnings", () => {
  const stderr = '1\n2\n3\nWarning: old\n \r\nerror: error when creating "STDIN": 4\n5\r\n  6\n';
  assert.equal(kubectlError(stderr, '').message, 'kubectl: 2\n3\n4\n5\n6');
});

const nowhere = capturedWorld({ cwd: '/', cacheDirectory: '/' });

for (const [what, env, options, stdin, detached] of [
  ['leaves the terminal to a login', {}, {}, 'inherit', false],
  ['hands over an input', {}, { input: 'a job' }, 'pipe', false],
  ['keeps signals of the terminal from a call that cleans up', {}, { isLast: true }, 'ignore', true],
  ['keeps them from every call under nohup', { THAW_NOHUP: '1' }, {}, 'inherit', true],
] as const) {
  it(what, async (context) => {
    const started = scriptedPrograms(context, ({ child }) => child.end(0));
    await createKubectl({ ...nowhere, env }, {}).run(['get'], options);
    assert.deepEqual(
      started.map((one) => [one.stdio?.[0], one.detached, one.child.stdin.read()?.toString()]),
      [[stdin, detached, 'input' in options ? options.input : undefined]],
    );
  });
}

it('says how a call has ended that said nothing, or why it could not begin', async (context) => {
  const denied = Object.assign(new Error('spawn EACCES'), { code: 'EACCES' });
  scriptedPrograms(context, ({ args, child }) =>
    args[0] === 'get' ? child.end(3) : setImmediate(() => child.emit('error', denied)),
  );
  const kubectl = createKubectl(nowhere, {});
  await assert.rejects(kubectl.run(['get']), { message: 'kubectl: ended with exit code 3' });
  await assert.rejects(kubectl.run(['apply']), { message: /^kubectl cannot be started: spawn EACCES; expected/ });
});

it('keeps a call that goes on from signals of the terminal, and ends it when the command exits', async (context) => {
  const started = scriptedPrograms(context, () => undefined);
  const before = process.listeners('exit');
  const { ended } = createKubectl(nowhere, {}).start(['logs']);
  for (const listener of process.listeners('exit')) if (!before.includes(listener)) listener(0);
  assert.deepEqual([started[0]?.detached, started[0]?.child.signal], [true, 'SIGTERM']);
  await ended;
  assert.deepEqual(process.listeners('exit'), before);
});

it('shows what a login has asked so far once it takes its time', async (context) => {
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  const started = scriptedPrograms(context, () => undefined);
  const timer = context.mock.method(globalThis, 'setTimeout', () => undefined);
  const running = createKubectl(world, {}).run(['get']);
  for (const text of ['Pass', 'word: ']) started[0]?.child.stderr.emit('data', Buffer.from(text));
  timer.mock.calls[0]?.arguments[0]?.();
  await Promise.all([running, started[0]?.child.end(0)]);
  assert.equal(world.complaints(), 'Password: ');
});

it('says why a call that was to go on has ended, also by a signal', async (context) => {
  const started = scriptedPrograms(context, () => undefined);
  const { ended } = createKubectl(nowhere, {}).start(['logs']);
  started[0]?.child.kill('SIGKILL');
  assert.equal((await ended)?.message, 'kubectl: ended with SIGKILL');
});

it('quotes namespace and context for the commands that it suggests', () => {
  assert.equal(createKubectl(nowhere, { namespace: 'a b', context: 'c d' }).flags, " -n 'a b' --context 'c d'");
});
