// Downloads a few samples of a remote dataset, for commands that decode them on this machine.

import { mkdir, mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { textColumn } from '@thaw/common/data/columns.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { columnsOf, type DataManifest, fileNameOf, splitNames } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles, RemoteSample } from '@thaw/common/data/remote-files.ts';
import { type SamplePosition, sampleFile } from '@thaw/common/data/sample-file.ts';
import { pMapIterable } from 'p-map';
import { copySample } from './local-copy.ts';

export interface LocatedSamples {
  readonly manifest: DataManifest;
  /** The folder or URL that the manifest's paths start from. */
  readonly dataRoot: string;
  readonly remote?: RemoteFiles | undefined;
}

const concurrency = 8;

/** Calls `work` with a dataset on this machine that has at least the samples at `positions`. */
export async function withLocalSamples<T>(
  { manifest, dataRoot, remote }: LocatedSamples,
  positions: readonly SamplePosition[],
  work: (local: Omit<LocatedSamples, 'remote'>) => Promise<T>,
): Promise<T> {
  if (!remote) return work({ manifest, dataRoot });
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-samples-'));
  const local = withFramesAsFiles(manifest);
  const download = async (position: SamplePosition): Promise<void> => {
    const { file, offset } = sampleFile(local, folder, position);
    await mkdir(path.dirname(file), { recursive: true });
    await (await open(file, 'a')).close();
    const handle = await open(file, 'r+');
    await copySample(remote, remoteSample(manifest, position), handle, offset).finally(() => handle.close());
  };
  try {
    const files = new Map(positions.map((one) => [fileNameOf(columnsOf(manifest, one.set), one.index), one]));
    for await (const _ of pMapIterable(files.values(), download, { concurrency }));
    return await work({ manifest: local, dataRoot: folder });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

export function remoteSample(manifest: Pick<DataManifest, 'sets'>, { set, index }: SamplePosition): RemoteSample {
  const { paths, stamps, offsets, byteLengths } = columnsOf(manifest, set);
  return {
    path: paths.at(index) as string,
    stamp: stamps?.at(index),
    offset: offsets?.[index],
    bytes: byteLengths[index],
  };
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
