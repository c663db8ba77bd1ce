// Pretrained example models from npm packages, cached as tfjs layers-models.

import { writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { WithDownloadListener } from '@thaw/fetching/download-listener.ts';
import { ensureExample } from '@thaw/fetching/packages/ensure-example.ts';
import { withPackage } from '@thaw/fetching/packages/fetch-package.ts';
import { nsfwPackage } from '@thaw/fetching/packages/package-pins.ts';
import { readLayersModelFile } from '../keras/layers-model-file.ts';
import type { RawLayersModel } from '../keras/raw-layers-model.ts';
import type { StoredWeight } from '../keras/weights-manifest.ts';

interface ExampleOptions extends WithDownloadListener {
  readonly cacheDirectory: string;
}

const examples: ReadonlyMap<string, (options: ExampleOptions) => Promise<RawLayersModel>> = new Map([
  ['nsfwjs-mobilenet-v2', readNsfwMobileNet],
]);

/** Reads an example model by its name. Throws SourceNotFound, also if its package cannot be downloaded. */
export async function readExampleModel(name: string, options: ExampleOptions): Promise<RawLayersModel> {
  const read = examples.get(name);
  if (read) return await read(options);
  const known = [...examples.keys()].join(', ');
  throw new ThawError('SourceNotFound', `spec.model.source: unknown example model "${name}"; expected ${known}`);
}

const weightsFile = 'weights.bin';

/** Returns the folder of the example's tfjs layers-model, creating it on first use. */
export function nsfwMobileNet({ cacheDirectory, fetching }: ExampleOptions): Promise<string> {
  return ensureExample('nsfwjs-mobilenet-v2-v1', cacheDirectory, (work) =>
    withPackage(nsfwPackage, { what: 'example:nsfwjs-mobilenet-v2', fetching }, (unpacked) =>
      writeLayersModel(path.join(unpacked, 'package', 'dist', 'models', 'mobilenet_v2'), work),
    ),
  );
}

async function readNsfwMobileNet(options: ExampleOptions): Promise<RawLayersModel> {
  return {
    ...(await readLayersModelFile(await nsfwMobileNet(options), '.')),
    weightsName: 'nsfwjs mobilenet_v2',
    origin:
      'the Keras MobileNetV2 in npm nsfwjs 4.4.0 (MIT): ImageNet weights, fine-tuned on five classes of adult content, 8-bit quantized',
    preprocessing: { channelOrder: 'rgb', scale: 1 / 255, mean: [0, 0, 0], std: [1, 1, 1] },
  };
}

/** Writes a tfjs layers-model from a package that has model.json and the weights (in base64) as scripts. */
export async function writeLayersModel(source: string, target: string): Promise<void> {
  const model = requireDefault(path.join(source, 'model.min.js')) as {
    modelTopology: unknown;
    weightsManifest: { weights: StoredWeight[] }[];
  };
  const weights = requireDefault(path.join(source, 'group1-shard1of1.min.js')) as string;
  const weightsManifest = [{ paths: [weightsFile], weights: model.weightsManifest.flatMap((group) => group.weights) }];
  await writeFile(path.join(target, weightsFile), Buffer.from(weights, 'base64'));
  await writeFile(
    path.join(target, 'model.json'),
    JSON.stringify({ modelTopology: model.modelTopology, weightsManifest }),
  );
}

function requireDefault(file: string): unknown {
  const loaded = createRequire(import.meta.url)(file) as { default?: unknown };
  return loaded.default ?? loaded;
}
