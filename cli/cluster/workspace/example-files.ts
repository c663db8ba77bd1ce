// Prepares a job's example datasets and weights for upload, because pods cannot reach a package registry to build them.

import { stat } from 'node:fs/promises';
import path from 'node:path';
import { workspaceCache } from '@thaw/cluster/names.ts';
import { exampleData } from '@thaw/datasets/examples/example-data.ts';
import { shippedData } from '@thaw/fetching/packages/shipped.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { exampleWeights } from '@thaw/models/sources/example-weights.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { filesBelow } from './files-below.ts';
import { offeredFiles } from './local-digests.ts';
import type { FileToSend } from './send-files.ts';

export interface CachedFiles {
  /** The source string in the job file. */
  readonly source: string;
  /** The folder of the example or hub model, relative to the workspace root. */
  readonly folder: string;
  readonly files: readonly FileToSend[];
}

/**
 * Builds the examples that are not cached yet. The container images already include the digits dataset and the example
 * model. Throws SourceNotFound.
 */
export async function examplesOf(world: World, { job }: ParsedJob): Promise<CachedFiles[]> {
  const { cacheDirectory } = world;
  const { data, model, retention } = job.spec;
  const fetching = downloadReporter(world);
  const found: CachedFiles[] = [];
  const datasets = [data.source, retention?.source ?? '', ...Object.values(data.split.folders ?? {})].flatMap(nameOf);
  for (const name of new Set(datasets)) {
    if (name === shippedData) continue;
    const location = await exampleData(name, 'spec.data.source', { cacheDirectory, fetching });
    found.push(await filesOf(name, location, cacheDirectory));
  }
  for (const name of nameOf(model.weights?.source ?? '')) {
    found.push(await filesOf(name, await exampleWeights(name, cacheDirectory, fetching), cacheDirectory));
  }
  return found;
}

/** Returns the example's name, or an empty array for any other source. */
function nameOf(source: string): string[] {
  return /^example:(.*)$/.exec(source)?.slice(1) ?? [];
}

/** Lists an example's files with their digests. `location` is the example's folder, or a file in it. */
async function filesOf(name: string, location: string, cacheDirectory: string): Promise<CachedFiles> {
  const exampleFolder = (await stat(location)).isDirectory() ? location : path.dirname(location);
  const names = await filesBelow(exampleFolder, { withHidden: true });
  const paths = names.map((name) => path.join(exampleFolder, name));
  const folder = path.posix.join(workspaceCache, ...path.relative(cacheDirectory, exampleFolder).split(path.sep));
  const remotePath = (file: string): string => `${folder}/${path.relative(exampleFolder, file)}`;
  const files = await offeredFiles(paths, { source: exampleFolder, cacheDirectory }, remotePath);
  return { source: `example:${name}`, folder, files };
}
