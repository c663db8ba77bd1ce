// Opens a pretrained network for its vectors. A network for pictures or clips gets the cut and the pooling that a job
// would give it; one for texts gets those of sentence-transformers.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { saidOfSamples } from '@thaw/common/job/cross-checks.ts';
import { isWithin, parseJobFile } from '@thaw/common/job/parse.ts';
import type { JobSpec } from '@thaw/common/job/schema/job.ts';
import { setField } from '@thaw/common/job/set-fields.ts';
import { inputShapeOf, outputShapeOf } from '@thaw/common/model/grid.ts';
import { replaceHead } from '@thaw/common/model/head.ts';
import { textPlaces } from '@thaw/common/model/text-places.ts';
import { lastTokenStates } from '@thaw/common/model/vector-place.ts';
import { plainCrossEntropy } from '@thaw/common/objectives/classification/losses.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { sourceOfPage } from '@thaw/fetching/hub/hub-name.ts';
import { forSamples } from '@thaw/models/sources/for-samples.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import { type SentenceOptions, sentenceModules } from '@thaw/models/transformers/sentence-modules.ts';
import type { VectorModel } from '@thaw/trainer/inference/messages.ts';
import { sayFetching } from '../view/download-progress.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

export interface OpenedNetwork extends Omit<VectorModel, 'engine' | 'cacheDirectory'> {
  /** The commit of a network of the hub. */
  readonly commit?: string | undefined;
}

export interface NetworkWishes {
  /** The folder in which relative paths start. */
  readonly folder: string;
  /** The values of `--set`. */
  readonly set: readonly string[];
  /** The commit to take of a network of the hub. */
  readonly commit?: string | undefined;
  /** Says whether the samples are clips; it is asked where the network is one for pictures, which can see both. */
  readonly areClips: () => Promise<boolean>;
}

type SampleTask = 'imageClassification' | 'videoClassification' | 'textClassification';

/** Tokens of the shortest rows. Longer texts get rows that are twice as long, and so on. */
const shortRowTokens = 16;
/** The name of the job that stands in for the command line, in messages. */
const noFile = 'command';

/** Opens the network. Throws what opening a job's model throws, with fields named as `--set` takes them. */
export async function openPretrainedVectors(
  world: World,
  named: string,
  wishes: NetworkWishes,
): Promise<OpenedNetwork> {
  const source = sourceOfPage(named);
  try {
    return await openNetwork(world, source, wishes);
  } catch (thrown) {
    if (!(thrown instanceof ThawError)) throw thrown;
    const message = thrown.message
      .replaceAll(new RegExp(`^${noFile}:\\d+:\\d+: `, 'gm'), '')
      .replaceAll(/^spec\.model\.source: /gm, '')
      .replaceAll(/^spec\.(?=model)/gm, '--set ')
      .replaceAll(/\bspec\.(?=model)/g, '');
    throw new ThawError(thrown.code, message, { data: thrown.data, cause: thrown });
  }
}

async function openNetwork(world: World, name: string, wishes: NetworkWishes): Promise<OpenedNetwork> {
  const { folder, set, commit } = wishes;
  const { cacheDirectory, s3, hub } = world;
  const options = { baseDirectory: folder, cacheDirectory, s3, hub, commit, fetching: sayFetching(world) };
  const likely = likelyTask(set);
  const { model, train } = specOf(name, likely, set);
  const { input = {}, weights } = model;
  const source = await openModelSource(name, {
    ...options,
    inputShape: likely === 'textClassification' ? undefined : modalityOf(likely).wantedShape(input),
    frames: (input as { readonly frames?: number }).frames,
    weights,
    seed: train.seed,
  });
  const axes = inputShapeOf(source.graph).length;
  const areClips = axes === 4 || (axes === 3 && (await wishes.areClips()));
  const task = axes === 1 ? 'textClassification' : areClips ? 'videoClassification' : 'imageClassification';
  const spec = specOf(name, task, set);
  const { warnings, ...network } = axes === 1 ? await forTexts(source, spec, options) : forPictures(source, spec);
  for (const warning of [...(source.warnings ?? []), ...warnings]) writeText(world.stderr, `warning: ${warning}\n`);
  return { ...network, task, loss: plainCrossEntropy, commit: source.pretrained?.commit };
}

/** The task whose fields `--set` names, as far as that is known before the network is open. */
function likelyTask(set: readonly string[]): SampleTask {
  const fields = set.map(setField).map(({ path, value }) => JSON.stringify([path, value]));
  if (fields.some((field) => field.includes('"tokens"'))) return 'textClassification';
  return fields.some((field) => /"frames(PerSecond)?"/.test(field)) ? 'videoClassification' : 'imageClassification';
}

/** A job with this network and the fields of `--set`, which are checked as those of any job. */
function specOf(source: string, task: SampleTask, set: readonly string[]): JobSpec {
  for (const { path, text } of set.map(setField)) {
    if (['input', 'cut', 'weights'].some((field) => isWithin(path, ['spec', 'model', field]))) continue;
    const expected = 'expected one of model.input, model.cut or model.weights, such as model.input.size=128';
    throw new ThawError('JobInvalid', `${text}: found a field that does not change a vector; ${expected}`);
  }
  return parseJobFile(JSON.stringify({ task, model: { source }, data: 'samples' }), noFile, set).job.spec;
}

type Cut = Pick<OpenedNetwork, 'graph' | 'weights' | 'preprocessing' | 'place'> & {
  readonly warnings: readonly string[];
};

function forPictures(opened: ModelSource, spec: JobSpec): Cut {
  const modality = modalityOf(spec.task);
  const facts = {
    source: spec.model.source,
    graph: opened.graph,
    name: opened.modelName,
    stated: opened.preprocessing,
  };
  const { settings, warnings } = modality.settle(saidOfSamples(spec), facts);
  const cut = spec.model.cut ?? opened.defaultCut;
  const inputShape = modality.inputShape(settings);
  const source = forSamples(opened, { cut, sampleShape: inputShape });
  const trunk = replaceHead(source.graph, { cut, head: [], inputShape });
  // The layer after the pooling takes the name of a head's output, so that the pooling has the name that it has in a job.
  const head = [{ kind: 'globalAveragePooling' }, { kind: 'flatten' }] as const;
  const isMap = outputShapeOf(trunk).length >= 3;
  const graph = isMap ? replaceHead(source.graph, { cut, head, inputShape }) : trunk;
  const layer = isMap ? 'head/global_average_pooling' : trunk.output;
  const place = { layer, pooling: 'mean', isNormalised: false } as const;
  return { graph, weights: source.weights, preprocessing: settings, place, warnings };
}

async function forTexts(source: ModelSource, { model }: JobSpec, options: SentenceOptions): Promise<Cut> {
  const { graph: whole, weights, tokenizer } = source;
  if (!tokenizer) {
    const found = `found a network that takes ${inputShapeOf(whole)} numbers, and no tokenizer`;
    throw new ThawError('NotSupported', `${model.source}: ${found}; expected one for pictures, clips or texts`);
  }
  const { tokensMax: usualMax, ...steps } = await sentenceModules(model.source, options);
  const { tokens: wantedMax = usualMax } = (model.input ?? {}) as { readonly tokens?: number };
  const tokensMax = wantedMax !== undefined && wantedMax < textPlaces(whole) ? wantedMax : undefined;
  const tokens = Math.min(shortRowTokens, tokensMax ?? textPlaces(whole));
  const graph = replaceHead(whole, { cut: model.cut ?? lastTokenStates(whole), head: [], inputShape: [tokens] });
  const preprocessing = { tokens, tokenizer, ...(tokensMax !== undefined && { tokensMax }) };
  return { graph, weights, preprocessing, place: { ...steps, layer: graph.output }, warnings: [] };
}
