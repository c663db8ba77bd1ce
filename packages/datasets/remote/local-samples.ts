// Downloads a few samples of a remote dataset, for commands that decode them on this machine.

import { mkdir, mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { textColumn } from '@thaw/common/data/columns.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { columnsOf, type DataManifest, fileNameOf, splitNames } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { type SamplePosition, sampleFile } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { pMapIterable } from 'p-map';
import { copySample } from './local-copy.ts';
import { withFaultsAsBadSamples } from './object-faults.ts';
import { remoteSample } from './remote-files.ts';

export interface LocatedSamples {
  readonly manifest: DataManifest;
  /** The folder or URL that the manifest's paths start from. */
  readonly dataRoot: string;
  readonly remote?: RemoteFiles | undefined;
}

interface LocalSamples extends Omit<LocatedSamples, 'remote'> {
  /** Why a sample's object could not be downloaded; undefined if it was. Such a sample must not be opened. */
  readonly faultOf: (position: SamplePosition) => string | undefined;
}

const concurrency = 8;

/** Calls `work` with a dataset on this machine that has at least the samples at `positions`. */
export async function withLocalSamples<T>(
  { manifest, dataRoot, remote }: LocatedSamples,
  positions: readonly SamplePosition[],
  work: (local: LocalSamples) => Promise<T>,
): Promise<T> {
  if (!remote) return work({ manifest, dataRoot, faultOf: () => undefined });
  const objects = withFaultsAsBadSamples(remote, manifest);
  const faults = new Map<string, string>();
  const nameOf = ({ set, index }: SamplePosition): string => fileNameOf(columnsOf(manifest, set), index);
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-samples-'));
  const local = withFramesAsFiles(manifest);
  const download = async (position: SamplePosition): Promise<void> => {
    const { file, offset } = sampleFile(local, folder, position);
    await mkdir(path.dirname(file), { recursive: true });
    await (await open(file, 'a')).close();
    const handle = await open(file, 'r+');
    try {
      await copySample(objects, remoteSample(manifest, position), handle, offset);
    } catch (thrown) {
      if (!(thrown instanceof BadSample)) throw thrown;
      faults.set(nameOf(position), thrown.message);
    } finally {
      await handle.close();
    }
  };
  try {
    const files = new Map(positions.map((one) => [nameOf(one), one]));
    for await (const _ of pMapIterable(files.values(), download, { concurrency }));
    return await work({ manifest: local, dataRoot: folder, faultOf: (position) => faults.get(nameOf(position)) });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** A folder of frames is downloaded as the video that it represents. */
function withFramesAsFiles(manifest: DataManifest): DataManifest {
  const sets = { ...manifest.sets };
  for (const set of splitNames) {
    if (!isFrameFolder(sets[set].paths.at(0))) continue;
    sets[set] = { ...sets[set], paths: textColumn(sets[set].paths, (one) => `${one}frames.avi`) };
  }
  return { ...manifest, sets };
}
