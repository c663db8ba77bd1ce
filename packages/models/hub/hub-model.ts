// Opens `hf:OWNER/NAME[@REVISION]`: a pretrained model from the Hugging Face Hub, with its classifier, its
// preprocessing and the digests of all downloaded files.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SnapshotFile } from '@thaw/fetching/hub/fetch-hub-file.ts';
import { parseHubName } from '@thaw/fetching/hub/hub-name.ts';
import { openSnapshot, type Snapshot } from '@thaw/fetching/hub/open-snapshot.ts';
import type { PretrainedFiles } from '@thaw/results/report.ts';
import { detrConfig } from '../detr/detr-config.ts';
import { readModelJson } from '../sources/model-file.ts';
import type { ModelSource, OpenOptions } from '../sources/model-source.ts';
import { openTorchModel } from '../torch/open-torch-model.ts';
import { readTorchConfig } from '../torch/read-config.ts';
import { openTransformer } from '../transformers/open-transformer.ts';
import { transformerFacts } from '../transformers/read-config.ts';
import { shardIndexName, shardNames } from '../transformers/read-tensors.ts';
import { openHubOnnx } from './hub-onnx.ts';

const configName = 'config.json';
/** Files that Thaw may read from a model repository, including the tokenizer files of text models. */
export const hubModelFiles: readonly string[] = [
  configName,
  'preprocessor_config.json',
  'video_preprocessor_config.json',
  'model.safetensors',
  'tokenizer.json',
  'tokenizer_config.json',
  'chat_template.jinja',
  'generation_config.json',
  'vocab.txt',
];

/** Lists the files of a model whose weights are sharded; null for any other model. Throws ModelInvalid. */
export async function shardedModelFiles(snapshot: Snapshot): Promise<string[] | null> {
  if (snapshot.files.some(({ name }) => name === 'model.safetensors')) return null;
  const index = await snapshot.fetch(shardIndexName);
  const what = `spec.model.source: hf:${snapshot.repository}`;
  return index && [...hubModelFiles, shardIndexName, ...(await shardNames(index.file, what))];
}

/** Throws JobInvalid, SettingInvalid, SourceNotFound, NotSupported, ModelInvalid or StorageFailed. */
export async function openHubModel(
  source: string,
  options: OpenOptions & { readonly cacheDirectory: string },
): Promise<ModelSource> {
  const snapshot = await openSnapshot(source, options);
  const { repository, warning } = snapshot;
  const what = `spec.model.source: hf:${repository}`;
  const { file: onnx } = parseHubName(source);
  if (onnx !== undefined) {
    const { files, ...model } = await openHubOnnx(snapshot, onnx, options.inputShape ?? []);
    return { ...model, origin: originOf(snapshot, onnx), pretrained: filesOf(snapshot, files) };
  }
  const config = await required(snapshot, configName, what);
  const fetch = (name: string) => snapshot.fetch(name);
  const openOptions = { ...options, what };
  const transformer = await openTransformer(fetch, openOptions);
  const opened = transformer ? { ...transformer, kind: undefined } : await openTorchModel(config, fetch, openOptions);
  const { kind, files, warnings: modelWarnings = [], ...model } = opened;
  const warnings = [...(warning === null ? [] : [warning]), ...modelWarnings];
  const pretrained = filesOf(snapshot, files);
  return { ...model, origin: originOf(snapshot, kind), pretrained, ...(warnings.length > 0 && { warnings }) };
}

/** Throws if the model is not on the Hub or its architecture is unsupported. Downloads no weights. */
export async function requireKnownModel(source: string, options: Parameters<typeof openSnapshot>[1]): Promise<void> {
  const snapshot = await openSnapshot(source, options);
  // An ONNX graph cannot be checked without downloading its weights.
  if (parseHubName(source).file !== undefined) return;
  const config = await readModelJson((await required(snapshot, configName, source)).file);
  if (!transformerFacts(config, source) && !detrConfig(config, source)) readTorchConfig(config, source);
}

async function required(snapshot: Snapshot, name: string, what: string): Promise<SnapshotFile> {
  const file = await snapshot.fetch(name);
  if (file) return file;
  throw new ThawError(
    'NotSupported',
    `${what}: found no ${name} at commit ${snapshot.commit}; ` +
      `expected a repository with ${name}, or an ONNX file given as hf:OWNER/NAME/FILE.onnx`,
  );
}

function filesOf({ repository, commit, licence }: Snapshot, files: readonly (SnapshotFile | null)[]): PretrainedFiles {
  const digests = files.flatMap((file) => (file ? [{ name: file.name, sha256: file.sha256 }] : []));
  return { source: `hf:${repository}`, commit, licence, files: digests };
}

/** Describes the model's origin in one line. */
function originOf({ repository, commit, licence }: Snapshot, kind?: string): string {
  const facts = [...(kind === undefined ? [] : [kind]), licence ? `license ${licence}` : 'no license specified'];
  return `${repository} from the Hugging Face Hub (${facts.join(', ')}), commit ${commit}`;
}
