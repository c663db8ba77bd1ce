// Opens `file:FOLDER`: a timm or transformers model, or an output folder of `thaw run` without a layers-model.

import { access, readdir } from 'node:fs/promises';
import path from 'node:path';
import { openTorchModel } from '../torch/open-torch-model.ts';
import { openTransformer } from '../transformers/open-transformer.ts';
import type { ModelSource, OpenOptions } from './model-source.ts';
import { openTrainedSource } from './trained-source.ts';

const has = (file: string): Promise<boolean> => access(file).then(() => true, () => false); // biome-ignore format: one question

/** Opens the folder's model; null for a source of another kind. */
export async function openFolder(source: string, options: OpenOptions): Promise<ModelSource | null> {
  if (!source.startsWith('file:')) return null;
  const folder = await modelFolder(path.resolve(options.baseDirectory, source.slice('file:'.length)));
  if (folder === null) return null;
  const fetch = async (name: string) =>
    (await has(path.join(folder, name))) ? { file: path.join(folder, name) } : null;
  const openOptions = { ...options, what: source };
  const config = await fetch('config.json');
  const transformer = await openTransformer(fetch, openOptions);
  if (!transformer && (await fetch('model.json'))) return null;
  if (!transformer && (!config || (await fetch('graph.json')))) return openTrainedSource(folder, source);
  const { files: _files, ...model } =
    transformer ?? (await openTorchModel(config as { file: string }, fetch, openOptions));
  return model;
}

/** The files that openFolder() may read, for a copy elsewhere; null where the folder is of another kind. */
export async function folderFiles(given: string): Promise<string[] | null> {
  const folder = await modelFolder(given);
  if (folder === null || (await has(path.join(folder, 'model.json')))) return null;
  const names = (await readdir(folder)).filter((name) => /\.(json|safetensors|jinja|txt)$/.test(name));
  return names.sort().map((name) => path.join(folder, name));
}

/** Finds the model's files: in the given folder, or in the `model` subfolder that `thaw run` writes. */
async function modelFolder(given: string): Promise<string | null> {
  for (const folder of [given, path.join(given, 'model')]) {
    const isThere = (name: string): Promise<boolean> => has(path.join(folder, name));
    if ((await isThere('config.json')) || ((await isThere('graph.json')) && (await isThere('model.safetensors'))))
      return folder;
  }
  return null;
}
