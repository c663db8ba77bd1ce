import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fakeKubectl, noOpenShift } from '../../testing/fake-kubectl.ts';
import { kubectlError } from '../kubectl-error.ts';
import { readSettings } from './operator-settings.ts';

const denied = kubectlError('Error from server (NotFound): configmaps "thaw-operator" not found', 'exit code 1');
const settingsIn = (namespace: string) => ({ metadata: { namespace }, data: { image: `${namespace}/thaw:7` } });

it('the CLI asks for --image if it finds the settings of several operators on the cluster', async () => {
  const image = async (...namespaces: readonly string[]): Promise<string> => {
    const { kubectl } = fakeKubectl({
      'get configmap thaw-operator': denied,
      'get configmaps': { items: namespaces.map(settingsIn) },
      ...noOpenShift,
    });
    return (await readSettings(kubectl)).image;
  };
  assert.equal(await image('ops'), 'ops/thaw:7');
  await assert.rejects(image('ops', 'lab'), { code: 'SetupMissing', message: /--image IMAGE$/ });
});

it("the CLI reads the cluster's CPU architecture from the operator's ConfigMap", async () => {
  const architecture = async (data: object | null): Promise<string | null> => {
    const { kubectl } = fakeKubectl({
      'get configmap thaw-operator': data ? { data } : denied,
      'get configmaps': denied,
      ...noOpenShift,
    });
    return (await readSettings(kubectl, 'thaw:7')).architecture;
  };
  assert.equal(await architecture({ image: 'thaw:7' }), null);
  assert.equal(await architecture({ image: 'thaw:7', architecture: 'arm64' }), 'arm64');
  assert.equal(await architecture(null), null);
});

it("the CLI uses the settings of the current namespace's operator, or else of the cluster-wide operator", async () => {
  const get = 'get configmap thaw-operator --output=json';
  const ofCluster = { [`${get} --namespace=thaw-system`]: settingsIn('thaw-system') };
  for (const [answers, expected] of [
    [{ ...ofCluster, [get]: settingsIn('team'), 'get --raw': '' }, ['team/thaw:7', 'team', 'cluster']],
    [{ ...ofCluster, ...noOpenShift }, ['thaw-system/thaw:7', 'thaw-system', 'thaw']],
  ] as const) {
    const { image, namespace, podUsers } = await readSettings(fakeKubectl(answers).kubectl);
    assert.deepEqual([image, namespace, podUsers], expected);
  }
});

it('--image replaces the main container image, but not a separately configured trainer image', async () => {
  for (const [trainerImage, expected] of [
    ['', 'mine'],
    ['trainer:7', 'trainer:7'],
  ]) {
    const { kubectl } = fakeKubectl({
      'get configmap thaw-operator': { data: { image: 'thaw:7', trainerImage } },
      ...noOpenShift,
    });
    const settings = await readSettings(kubectl, 'mine');
    assert.deepEqual([settings.image, settings.trainerImage], ['mine', expected]);
  }
});

/** Who chooses the users of pods, where kubectl says this when it is asked for OpenShift's API. */
async function usersAfter(said: string, data: object = {}): Promise<string> {
  const { kubectl } = fakeKubectl({
    'get configmap thaw-operator': { data },
    'get --raw': said === '' ? '' : kubectlError(said, 'exit code 1'),
  });
  return (await readSettings(kubectl, 'thaw:7')).podUsers;
}

const unreachable = 'Unable to connect to the server: net/http: TLS handshake timeout';

it('the CLI assumes plain Kubernetes if its request to detect OpenShift is forbidden', async () => {
  assert.equal(await usersAfter('Error from server (Forbidden): forbidden: User "ann" cannot get path'), 'thaw');
  for (const [said, code] of [
    [unreachable, 'ClusterFailed'],
    ['Error from server (ServiceUnavailable): the server is currently unable to handle the request', 'ClusterFailed'],
    ['error: You must be logged in to the server (Unauthorized)', 'AccessDenied'],
  ] as const) {
    await assert.rejects(usersAfter(said), { code }, said);
  }
});

it("the CLI skips OpenShift detection if the operator's settings say who assigns pod user IDs", async () => {
  assert.equal(await usersAfter(unreachable, { podUsers: 'cluster' }), 'cluster');
  assert.equal(await usersAfter('', { podUsers: '' }), 'cluster');
});
