// Downloads a job's hub model for upload to the workspace, so that an offline cluster finds it in the coordinators'
// shared cache.

import { workspaceCache } from '@thaw/cluster/names.ts';
import { isHubSource } from '@thaw/fetching/hub/hub-name.ts';
import { packSnapshot } from '@thaw/fetching/hub/pack-snapshot.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { hubModelFiles, shardedModelFiles } from '@thaw/models/hub/hub-model.ts';
import { hubOnnxFiles } from '@thaw/models/hub/hub-onnx.ts';
import { downloadReporter } from '@thaw/terminal/command/download-progress.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import type { CachedFiles } from './example-files.ts';

/**
 * Downloads the files that are not cached yet. Returns null if the model is not from a hub. `scratch` is an empty
 * folder that must exist until the files are sent. Throws the hub's errors.
 */
export async function hubModelOf(world: World, { job }: ParsedJob, scratch: string): Promise<CachedFiles | null> {
  const { source } = job.spec.model;
  if (!isHubSource(source)) return null;
  const { hub, cacheDirectory } = world;
  const options = { hub, cacheDirectory, names: hubModelFiles, scratch, fetching: downloadReporter(world) };
  const packed = await packSnapshot(source, {
    ...options,
    namesInstead: async (model) => hubOnnxFiles(model, source) ?? shardedModelFiles(model),
  });
  return {
    source,
    folder: workspaceCache,
    files: packed.map((file) => ({ ...file, path: `${workspaceCache}/${file.path}` })),
  };
}
