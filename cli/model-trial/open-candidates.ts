// Prepares the job with every candidate model before any computation, so that a mistyped name is reported within
// seconds and before weights are downloaded.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isHubSource } from '@thaw/fetching/hub/hub-name.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { allowsLinearProbe } from '@thaw/job/rules/linear-probe.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { requireKnownModel } from '@thaw/models/hub/hub-model.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { prepareFile, requireLocalData } from '../commands/prepare-file.ts';
import type { Candidate } from './candidates.ts';

export interface OpenedCandidate extends Candidate {
  /** Returns the job prepared with this model. A second call prepares it again. */
  take(): Promise<PreparedJob>;
  /** Set if the model has the fingerprints of the images or clips that it was trained on. */
  readonly hasFingerprints?: true;
}

/** Overrides that reduce a job to one frozen pass without augmentation, over the features that its own head gets. */
function frozenPass(spec: JobSpec): string[] {
  const stages = '{stages: [{name: head, trainable: [head/**], epochs: 1, microBatch: 2}]}';
  const schedule = allowsLinearProbe(spec) ? '{preset: linear-probe}' : stages;
  return [`train.schedule=${schedule}`, 'train.microBatch=2', 'data.augment=[]', 'data.views=1'];
}

/** Maximum number of parameters kept in memory. Further models are reloaded when their turn comes. */
const inMemoryParametersMax = 250e6;

/** Opens the candidates in the order that finds errors soonest. Errors are prefixed with the model's name. */
export async function openCandidates(
  world: World,
  { job, text }: { readonly job: string; readonly text: string },
  candidates: readonly Candidate[],
): Promise<OpenedCandidate[]> {
  const hubCandidates = candidates.filter(({ source }) => isHubSource(source));
  const hubOptions = { cacheDirectory: world.cacheDirectory, hub: world.hub, fetching: downloadReporter(world) };
  await Promise.all(
    hubCandidates.map(({ source }) => withModelInErrors(source, () => requireKnownModel(source, hubOptions))),
  );
  const opened: OpenedCandidate[] = [];
  let parameters = 0;
  for (const candidate of [...candidates.filter((one) => !hubCandidates.includes(one)), ...hubCandidates]) {
    const { spec } = await withModelInErrors(candidate.source, async () => parseJobFile(text, job, candidate.set).job);
    const prepare = (): Promise<PreparedJob> =>
      withModelInErrors(candidate.source, () =>
        prepareFile(world, job, { set: [...candidate.set, ...frozenPass(spec)] }),
      );
    const inMemory = [await prepare()];
    for (const prepared of inMemory) {
      requireLocalData(job, prepared, 'models are compared');
      parameters += parametersOf(prepared.graph.layers);
    }
    const remembers = inMemory[0]?.earlierPrints && ({ hasFingerprints: true } as const);
    if (parameters > inMemoryParametersMax) inMemory.pop();
    opened.push({ ...candidate, ...remembers, take: async () => inMemory.pop() ?? prepare() });
  }
  return opened;
}

/** Prefixes errors with the model's source instead of a field that the user never typed. */
export async function withModelInErrors<T>(source: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (thrown) {
    if (!(thrown instanceof ThawError)) throw thrown;
    const detail = thrown.message
      .replaceAll(/^--set model=.*?: (?=spec\.)/gm, '')
      .replace(/^spec\.model\.source: /, '');
    const message = detail.startsWith(source) ? detail : `${source}: ${detail}`;
    const [, name] = /^file:(\w[\w.-]*\/\w[\w.-]*) does not exist/.exec(message) ?? [];
    const remedy = name === undefined ? '' : `; for a model on the hub, write hf:${name}`;
    throw new ThawError(thrown.code, message + remedy, { data: thrown.data, cause: thrown });
  }
}
