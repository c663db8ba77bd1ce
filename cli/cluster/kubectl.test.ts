import assert from 'node:assert/strict';
import { it } from 'node:test';
import { shellPrograms } from '../../packages/setup/testing/shell-programs.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedCluster } from '../testing/scripted-kubectl.ts';
import { scriptedPrograms } from '../testing/scripted-processes.ts';
import { createKubectl } from './kubectl.ts';
import { kubectlError } from './kubectl-error.ts';

const golden = goldenFile(import.meta.url);

it('user input reaches kubectl as literal arguments, with namespace and context first', async (context) => {
  const { world, calls } = await scriptedCluster(context, { 'get pods': { stdout: 'a; b\n' } });
  const kubectl = createKubectl(world, { namespace: 'te am;$(id)', context: "o'ne" });
  assert.equal(await kubectl.run(['get', 'pods']), 'a; b\n');
  const [call] = await calls();
  assert.deepEqual(call?.args, ['--namespace=te am;$(id)', "--context=o'ne", 'get', 'pods']);
});

it('a missing kubectl causes an error with installation instructions', async (context) => {
  const { world, folder } = await scriptedCluster(context, {});
  const kubectl = createKubectl({ ...world, env: { PATH: folder } }, {});
  await assert.rejects(kubectl.run(['get', 'pods']), {
    code: 'SetupMissing',
    message: /^kubectl .*PATH.*kubernetes\.io/,
  });
});

it('closing the kubectl client stops its child processes', async (context) => {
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
const complaints: readonly { readonly stderr: string; readonly code: string }[] = [
  {
    stderr:
      'E1221 20:44:01.000000    4242 memcache.go:265] "Unhandled Error" err="couldn\'t get current server API group list"\n' +
      'The connection to the server 10.0.0.1:6443 was refused - did you specify the right host or port?\n',
    code: 'ClusterFailed',
  },
  {
    stderr: 'error: You must be logged in to the server (Unauthorized)\n',
    code: 'AccessDenied',
  },
  {
    stderr:
      'Error from server (Forbidden): pods is forbidden: User "ann" cannot list resource "pods" in API group "" in the namespace "team"\n',
    code: 'AccessDenied',
  },
  {
    stderr: 'error: the server doesn\'t have a resource type "finetunejobs"\n',
    code: 'SetupMissing',
  },
  {
    stderr: 'The FineTuneJob "digits" is invalid: spec.trainers.replicas: Invalid value: 0\n',
    code: 'JobInvalid',
  },
  { stderr: '', code: 'ClusterFailed' },
];

for (const { stderr, code } of complaints) {
  it(`a kubectl error maps to an error code and message: ${stderr.split('\n').at(-2) ?? 'nothing'}`, () => {
    const error = kubectlError(stderr, 'SIGKILL');
    assert.equal(error.code, code);
    golden(stderr.split('\n').at(-2) ?? 'no output', error.message);
  });
}

it('during CLI shutdown, kubectl calls are rejected unless they are for cleanup', async (context) => {
  const { folder, calls } = await shellPrograms(context, { kubectl: 'echo gone' });
  const { stderr } = capturedWorld({ cwd: folder, cacheDirectory: folder });
  const kubectl = createKubectl({ env: { PATH: folder }, stderr }, {});
  kubectl.close();
  await assert.rejects(kubectl.run(['get', 'pods']), { code: 'Cancelled' });
  assert.throws(() => kubectl.start(['logs']), { code: 'Cancelled' });
  assert.equal(await kubectl.run(['delete', 'pods'], { isLast: true }), 'gone\n');
  assert.deepEqual(await calls(), ['kubectl delete pods']);
});

it('the CLI shows the stderr of a slow kubectl call, which may be a login prompt, but not of a fast one', async (context) => {
  const { folder } = await shellPrograms(context, { kubectl: 'echo "log in for $1" >&2' });
  const world = capturedWorld({ cwd: folder, cacheDirectory: folder });
  const kubectl = createKubectl({ ...world, env: { PATH: folder } }, {});
  context.mock.timers.enable({ apis: ['setTimeout'] });
  for (const milliseconds of [1999, 2000]) {
    const running = kubectl.run([String(milliseconds)], { input: '' });
    context.mock.timers.tick(milliseconds);
    await running;
  }
  assert.equal(world.stderrText(), 'log in for 2000\n');
});

it('common kubectl errors, such as "Unauthorized", are translated to an error code and advice', () => {
  for (const [code, remedy, ...wordings] of [
    ['SetupMissing', 'not installed', 'no matches for kind "FineTuneJob"'],
    [
      'SetupMissing',
      'no FineTuneSweep CRD',
      'no matches for kind "FineTuneSweep"',
      'doesn\'t have a resource type "finetunesweeps"',
    ],
    ['AccessDenied', 'permission', 'Error from server (Forbidden): no', 'pods is forbidden'],
    [
      'AccessDenied',
      'log in to the',
      'Unauthorized',
      'asked for the client to provide credentials',
      'must be logged in',
    ],
    ['AccessDenied', 'authentication', 'getting credentials', 'executable aws not found', 'executable aws failed'],
    ['ClusterFailed', 'get-contexts', 'context "a" does not exist', 'no context exists with the name'],
    [
      'ClusterFailed',
      'unreachable',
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

it('a kubectl error shows the last five lines of stderr, without warnings', () => {
  const stderr = '1\n2\n3\nWarning: old\n \r\nerror: error when creating "STDIN": 4\n5\r\n  6\n';
  assert.equal(kubectlError(stderr, '').message, 'kubectl: 2\n3\n4\n5\n6');
});

const nowhere = capturedWorld({ cwd: '/', cacheDirectory: '/' });

for (const [what, env, options, stdin, detached] of [
  ['kubectl inherits stdin, so that a login can prompt the user', {}, {}, 'inherit', false],
  ['input is piped to the stdin of kubectl', {}, { input: 'a job' }, 'pipe', false],
  ['a kubectl cleanup call is shielded from terminal signals', {}, { isLast: true }, 'ignore', true],
  ['every kubectl call is shielded from terminal signals under nohup', { THAW_NOHUP: '1' }, {}, 'inherit', true],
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

it('a kubectl failure without output reports the exit code or the spawn error', async (context) => {
  const denied = Object.assign(new Error('spawn EACCES'), { code: 'EACCES' });
  scriptedPrograms(context, ({ args, child }) =>
    args[0] === 'get' ? child.end(3) : setImmediate(() => child.emit('error', denied)),
  );
  const kubectl = createKubectl(nowhere, {});
  await assert.rejects(kubectl.run(['get']), { message: /^kubectl: .*exit code 3$/ });
  await assert.rejects(kubectl.run(['apply']), { message: /^kubectl cannot be started: spawn EACCES; expected/ });
});

it('a long-running kubectl process runs in its own process group and is killed when the CLI exits', async (context) => {
  const started = scriptedPrograms(context, () => undefined);
  const before = process.listeners('exit');
  const { ended } = createKubectl(nowhere, {}).start(['logs']);
  for (const listener of process.listeners('exit')) if (!before.includes(listener)) listener(0);
  assert.deepEqual([started[0]?.detached, started[0]?.child.signal], [true, 'SIGTERM']);
  await ended;
  assert.deepEqual(process.listeners('exit'), before);
});

it("the CLI shows kubectl's password prompt to the user while kubectl waits for input", async (context) => {
  const world = capturedWorld({ cwd: '/', cacheDirectory: '/' });
  const started = scriptedPrograms(context, () => undefined);
  const timer = context.mock.method(globalThis, 'setTimeout', () => undefined);
  const running = createKubectl(world, {}).run(['get']);
  for (const text of ['Pass', 'word: ']) started[0]?.child.stderr.emit('data', Buffer.from(text));
  timer.mock.calls[0]?.arguments[0]?.();
  await Promise.all([running, started[0]?.child.end(0)]);
  assert.equal(world.stderrText(), 'Password: ');
});

it('a long-running kubectl call reports the signal that killed it', async (context) => {
  const started = scriptedPrograms(context, () => undefined);
  const { ended } = createKubectl(nowhere, {}).start(['logs']);
  started[0]?.child.kill('SIGKILL');
  assert.match((await ended)?.message ?? '', /^kubectl: .*SIGKILL$/);
});

it('suggested kubectl commands shell-quote the namespace and context', () => {
  assert.equal(createKubectl(nowhere, { namespace: 'a b', context: 'c d' }).flags, " -n 'a b' --context 'c d'");
});
