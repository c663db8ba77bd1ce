// Fetches a job's model from the hub as files for the workspace: a cluster without internet finds it in the cache
// folder that its coordinators share.

import { workspaceCache } from '@thaw/common/cluster/names.ts';
import type { ParsedJob } from '@thaw/common/job/parse.ts';
import { isHubSource } from '@thaw/fetching/hub/hub-name.ts';
import { packSnapshot } from '@thaw/fetching/hub/pack-snapshot.ts';
import { hubModelFiles } from '@thaw/models/hub/hub-model.ts';
import { hubOnnxFiles } from '@thaw/models/hub/hub-onnx.ts';
import { sayFetching } from '../../view/download-progress.ts';
import type { World } from '../../world.ts';
import type { FileToSend } from './send-files.ts';

export interface HubModelFiles {
  /** The model as the job names it. */
  readonly source: string;
  /** The folder that all the files lie below. */
  readonly folder: string;
  readonly files: readonly FileToSend[];
}

/**
 * Fetches the files that are not here yet. Returns null for a job with another kind of model. `scratch`: an empty
 * folder, needed until the files are sent. Throws what the hub says.
 */
export async function hubModelOf(world: World, { job }: ParsedJob, scratch: string): Promise<HubModelFiles | null> {
  const { source } = job.spec.model;
  if (!isHubSource(source)) return null;
  const { hub, cacheDirectory } = world;
  const options = { hub, cacheDirectory, names: hubModelFiles, scratch, fetching: sayFetching(world) };
  const packed = await packSnapshot(source, { ...options, namesInstead: (model) => hubOnnxFiles(model, source) });
  return {
    source,
    folder: workspaceCache,
    files: packed.map((file) => ({ ...file, path: `${workspaceCache}/${file.path}` })),
  };
}
