// Opens `hf:OWNER/NAME/FILE.onnx`: an ONNX file in a Hugging Face Hub repository.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SnapshotFile } from '@thaw/fetching/hub/fetch-hub-file.ts';
import { parseHubName } from '@thaw/fetching/hub/hub-name.ts';
import type { Snapshot } from '@thaw/fetching/hub/open-snapshot.ts';
import { processorName } from '../onnx/reading/onnx-source.ts';
import { type ImportedOnnxModel, openOnnx } from '../onnx/reading/open-onnx.ts';

const namesShownMax = 5;

/** Lists the files that opening the source may read. Returns null if the source is not an ONNX file. */
export function hubOnnxFiles({ files }: Snapshot, source: string): string[] | null {
  const { file } = parseHubName(source);
  if (file === undefined) return null;
  // Exporters prefix the names of external data files with the name of the graph file.
  return [processorName, ...files.map(({ name }) => name).filter((name) => name.startsWith(file))];
}

/** Opens the model and lists the files that were downloaded for it. */
export async function openHubOnnx(
  snapshot: Snapshot,
  name: string,
  inputShape: readonly number[],
): Promise<ImportedOnnxModel & { readonly files: readonly SnapshotFile[] }> {
  const what = `spec.model.source: hf:${snapshot.repository}/${name}`;
  const files: SnapshotFile[] = [];
  const optional = async (fileName: string): Promise<string | null> => {
    const fetched = await snapshot.fetch(fileName);
    if (fetched) files.push(fetched);
    return fetched?.file ?? null;
  };
  const required = async (fileName: string): Promise<string> => {
    const file = await optional(fileName);
    if (file !== null) return file;
    const others = snapshot.files.map((listed) => listed.name).filter((other) => other.endsWith('.onnx'));
    const expected =
      others.length > 0
        ? `an existing file such as ${others.slice(0, namesShownMax).join(', ')}`
        : 'a repository with an ONNX file';
    throw new ThawError(
      'SourceNotFound',
      `${what}: found no file ${fileName} at commit ${snapshot.commit}; expected ${expected}`,
    );
  };
  const siblingFile = (other: string) => required(path.posix.join(path.posix.dirname(name), other));
  const location = {
    what,
    file: await required(name),
    dataFile: siblingFile,
    processor: () => optional(processorName),
  };
  const { warnings, ...model } = await openOnnx(location, inputShape);
  return { ...model, files, warnings: [...(snapshot.warning === null ? [] : [snapshot.warning]), ...warnings] };
}
