// Opens `hf:OWNER/NAME/FILE.onnx`: a file of ONNX in a model of the hub.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SnapshotFile } from '@thaw/fetching/hub/fetch-hub-file.ts';
import { parseHubName } from '@thaw/fetching/hub/hub-name.ts';
import type { Snapshot } from '@thaw/fetching/hub/open-snapshot.ts';
import { processorName } from '../onnx/reading/onnx-places.ts';
import { type OnnxNetwork, openOnnx } from '../onnx/reading/open-onnx.ts';

const namesShownMax = 5;

/** Names the files that opening the source may read; null for a source that names no file of ONNX. */
export function hubOnnxFiles({ files }: Snapshot, source: string): string[] | null {
  const { file } = parseHubName(source);
  if (file === undefined) return null;
  // Exporters begin the names of the files with weights with that of the graph.
  return [processorName, ...files.map(({ name }) => name).filter((name) => name.startsWith(file))];
}

/** Opens the network, and lists the files that were taken for it. */
export async function openHubOnnx(
  snapshot: Snapshot,
  name: string,
  inputShape: readonly number[],
): Promise<OnnxNetwork & { readonly files: readonly SnapshotFile[] }> {
  const what = `spec.model.source: hf:${snapshot.repository}/${name}`;
  const files: SnapshotFile[] = [];
  const optional = async (wanted: string): Promise<string | null> => {
    const fetched = await snapshot.fetch(wanted);
    if (fetched) files.push(fetched);
    return fetched?.file ?? null;
  };
  const required = async (wanted: string): Promise<string> => {
    const file = await optional(wanted);
    if (file !== null) return file;
    const others = snapshot.files.map((listed) => listed.name).filter((other) => other.endsWith('.onnx'));
    const expected =
      others.length > 0 ? `one such as ${others.slice(0, namesShownMax).join(', ')}` : 'a model with one';
    throw new ThawError(
      'SourceNotFound',
      `${what}: found no file ${wanted} at commit ${snapshot.commit}; expected ${expected}`,
    );
  };
  const beside = (other: string) => required(path.posix.join(path.posix.dirname(name), other));
  const place = { what, file: await required(name), beside, processor: () => optional(processorName) };
  const { warnings, ...network } = await openOnnx(place, inputShape);
  return { ...network, files, warnings: [...(snapshot.warning === null ? [] : [snapshot.warning]), ...warnings] };
}
