// Opens the job with each of the networks that are compared, before the first one computes: a mistake in the last name
// is told in seconds, and before the weights of the others are fetched.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { parametersOf } from '@thaw/common/model/weights/parameters.ts';
import { isHubSource } from '@thaw/fetching/hub/hub-name.ts';
import { requireKnownModel } from '@thaw/models/hub/hub-model.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { prepareFile, requireLocalData } from '../commands/prepare-file.ts';
import { sayFetching } from '../view/download-progress.ts';
import type { World } from '../world.ts';
import type { Candidate } from './candidates.ts';

export interface OpenedCandidate extends Candidate {
  /** Gives the job with this network, once. */
  take(): Promise<PreparedJob>;
}

/** Fields that leave a job one frozen pass over samples as they are, whatever it would train and vary. */
const frozenPass = [
  'train.schedule={stages: [{name: head, trainable: [head/**], epochs: 1, microBatch: 2}]}',
  'data.augment=[]',
  'data.views=1',
];

/** Most parameters that wait in memory for their turn; networks beyond them are read again then. */
const heldParametersMax = 250e6;

/** Opens them in an order that finds mistakes soonest. Throws what preparing a job throws, with the network's name. */
export async function openCandidates(
  world: World,
  job: string,
  candidates: readonly Candidate[],
): Promise<OpenedCandidate[]> {
  const ofHub = candidates.filter(({ source }) => isHubSource(source));
  const asking = { cacheDirectory: world.cacheDirectory, hub: world.hub, fetching: sayFetching(world) };
  await Promise.all(ofHub.map(({ source }) => ofNetwork(source, () => requireKnownModel(source, asking))));
  const opened: OpenedCandidate[] = [];
  let parameters = 0;
  for (const candidate of [...candidates.filter((one) => !ofHub.includes(one)), ...ofHub]) {
    const prepare = (): Promise<PreparedJob> =>
      ofNetwork(candidate.source, () => prepareFile(world, job, { set: [...candidate.set, ...frozenPass] }));
    const held = [await prepare()];
    for (const prepared of held) {
      requireLocalData(job, prepared, 'networks are compared');
      parameters += parametersOf(prepared.graph.layers);
    }
    if (parameters > heldParametersMax) held.pop();
    opened.push({ ...candidate, take: async () => held.pop() ?? prepare() });
  }
  return opened;
}

/** Makes errors begin with the network, in place of the field that the user has not typed. */
export async function ofNetwork<T>(source: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (thrown) {
    if (!(thrown instanceof ThawError)) throw thrown;
    const said = thrown.message.replaceAll(/^--set model=.*?: (?=spec\.)/gm, '').replace(/^spec\.model\.source: /, '');
    const message = said.startsWith(source) ? said : `${source}: ${said}`;
    const [, name] = /^file:(\w[\w.-]*\/\w[\w.-]*) does not exist/.exec(message) ?? [];
    const remedy = name === undefined ? '' : `; a network of the hub is named hf:${name}`;
    throw new ThawError(thrown.code, message + remedy, { data: thrown.data, cause: thrown });
  }
}
