// Inspects a few samples of each split before training, and warns about anomalies.

import { DigestCache } from '@thaw/common/data/digest-cache.ts';
import { type DataManifest, splitNames, timeRangeOf } from '@thaw/common/data/manifest.ts';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { readSampleFile, sampleFile, viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import type { Modality } from '@thaw/tasks/modalities/modality.ts';
import { once } from './formats/shared/once.ts';
import { spread } from './formats/shared/typical.ts';
import { isRefusal, withFaultsAsBadSamples } from './remote/object-faults.ts';

/** Number of samples inspected per split. All splits together take a few tenths of a second. */
const samplesMax = 8;

export interface SampleFolder extends Pick<DataManifest, 'sets'> {
  /** Folder where the manifest's relative paths start. */
  readonly root: string;
  readonly remote?: Pick<RemoteFiles, 'read'> | undefined;
}

interface InspectionKey {
  readonly cacheDirectory: string;
  /** False for a command that writes nothing. */
  readonly keepsDigests?: boolean | undefined;
  /** The digest of the manifest. */
  readonly data: DataManifest['digest'];
  /** Other settings that affect how samples are read. */
  readonly settings: object;
}

/**
 * Runs the inspection unless it has already passed for this dataset; for clips it takes a second. Warnings are never
 * cached, because their cause may be outside the data.
 */
export async function inspectUnlessPassed(
  { cacheDirectory, keepsDigests: keeps, data, settings }: InspectionKey,
  inspect: () => Promise<string[]>,
): Promise<string[]> {
  const findings = new DigestCache({ cacheDirectory, name: 'sound-samples-2', keeps });
  const key = findings.keyOf({ data, settings });
  if (findings.find(key)) return [];
  const warnings = await inspect();
  if (warnings.length === 0) findings.keep(key, data);
  return warnings;
}

/** Warnings about the samples, as sentences for the user. Throws the server's error if most objects are refused. */
export async function sampleWarnings(
  { warnings }: Pick<Modality, 'warnings'>,
  { sets, root, remote }: SampleFolder,
): Promise<string[]> {
  const found: string[] = [];
  const objects = remote && withFaultsAsBadSamples(remote, { sets });
  // The checks report every error as an unreadable sample.
  const sourceErrors: unknown[] = [];
  const noteError = (thrown: unknown): never => {
    if (isRefusal(thrown)) sourceErrors.push(thrown);
    throw thrown;
  };
  for (const set of splitNames) {
    const { ids, paths, byteLengths } = sets[set];
    const rows = Array.from({ length: ids.length }, (_, row) => row).filter(
      (row) => (byteLengths[row] ?? 0) <= viewedBytesMax,
    );
    const samples = spread(rows, samplesMax).map((row) => ({
      id: ids.at(row) as string,
      timeRange: timeRangeOf(sets[set], row),
      // Several checks share one download.
      read: once(() => {
        const sample = { ...sampleFile({ sets }, root, { set, index: row }), content: undefined };
        return objects
          ? objects.read({ ...sample, path: paths.at(row) as string }).catch(noteError)
          : readSampleFile(sample);
      }),
    }));
    found.push(...(await warnings(set, samples)));
    if (sourceErrors.length > 0) throw sourceErrors[0];
  }
  return found;
}
