// Finds a dataset's class names in classes.txt, obj.names, data.yaml, _classes.csv or _darknet.labels.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { requireText } from '@thaw/common/text/decode-text.ts';
import { parse } from 'yaml';
import { z } from 'zod';
import { nullIfMissing, readFile } from '../../../storage/mounts.ts';
import { datasetFile, type Encoding, yamlText } from '../../records/read-text.ts';
import { depthOf } from '../../shared/path-parts.ts';
import type { AnnotationSource, ListedSkeleton } from '../listed-image.ts';

export interface ClassList {
  readonly file: string;
  /** Class names by index; some indices may be unnamed. */
  readonly names: readonly (string | undefined)[];
  /** The keypoints that follow each box, and the number of values per keypoint; absent without keypoints. */
  readonly points?: ListedSkeleton & { readonly numbers: number };
}

const nameSchema = z.union([z.string(), z.number(), z.boolean()]).transform(String);
const yamlSchema = z.object({
  names: z.union([z.array(nameSchema), z.record(z.string(), nameSchema)]),
  kpt_shape: z.array(z.number()).optional(),
  flip_idx: z.array(z.number()).optional().catch(undefined),
  kpt_oks_sigmas: z.array(z.number()).optional().catch(undefined),
  // Ultralytics has one list of keypoint names per class.
  kpt_names: z
    .union([z.array(nameSchema), z.record(z.string(), z.array(nameSchema)).transform((all) => Object.values(all)[0])])
    .optional()
    .catch(undefined),
});

/** Files that may list the classes, the most likely first. */
const listNames = [
  /^data\.ya?ml$/i,
  /^(classes|class_?names|labels)\.txt$/i,
  /^[^/]*\.names$/i,
  /^_classes\.csv$/i,
  /\.ya?ml$/i,
  /^_darknet\.labels$/,
];

export function isClassList(file: string): boolean {
  return listNames.some((name) => name.test(path.posix.basename(file)));
}

type Folder = Pick<AnnotationSource, 'root' | 'files' | 'named' | 'encoding'>;

/**
 * Returns a folder's class list, or null. Also searches the parent folder, because the folder may be a single split.
 * Throws DataInvalid.
 */
export async function findClassList(folder: Folder): Promise<ClassList | null> {
  const { root, files, named } = folder;
  const explicitList = named === undefined ? null : await readClassList(named, folder);
  if (explicitList) return explicitList;
  for (const name of listNames) {
    const found = files.filter((file) => name.test(path.posix.basename(file))).sort((a, b) => depthOf(a) - depthOf(b));
    const above = ['data.yaml', 'classes.txt'].filter((one) => name.test(one)).map((one) => path.join('..', one));
    for (const file of [...found, ...above]) {
      const list = await readClassList(path.join(root, file), folder);
      if (list) return list;
    }
  }
  return null;
}

async function readClassList(file: string, source: Encoding): Promise<ClassList | null> {
  const bytes = await readFile(file).catch(nullIfMissing);
  return bytes && classListIn(bytes, file, source);
}

/** Parses a class list file; null if it lists no classes. Throws DataInvalid. */
export function classListIn(bytes: Uint8Array, file: string, source: Encoding = {}): ClassList | null {
  if (/\.ya?ml$/i.test(file)) return yamlList(yamlText(bytes, file), file);
  const text = requireText(bytes, datasetFile(file, source, 'class names'));
  const lines = text.split(/\r\n?|\n/).map((line) => line.trim());
  if (/\.csv$/i.test(file)) return { file, names: numberedNames(lines) };
  while (lines.at(-1) === '') lines.pop();
  return lines.length === 0 ? null : { file, names: lines };
}

function yamlList(text: string, file: string): ClassList | null {
  let value: unknown;
  try {
    value = parse(text);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message.split('\n')[0] : cause;
    throw new ThawError('DataInvalid', `${file} is not valid YAML: ${why}`, { cause });
  }
  const { data } = yamlSchema.safeParse(value);
  if (!data) return null;
  const names: (string | undefined)[] = [];
  for (const [number, name] of Object.entries(data.names)) names[Number(number)] = name;
  if (!data.kpt_shape) return { file, names };
  const [count = 1, numbers = 1] = data.kpt_shape;
  // Roboflow writes an empty list if no flip pairs are defined.
  const mirrored = data.flip_idx?.length ? data.flip_idx : undefined;
  const points = { location: file, count, numbers, names: data.kpt_names, mirrored, sigmas: data.kpt_oks_sigmas };
  return { file, names, ...(count * numbers > 0 && { points }) };
}

/** Parses Roboflow's class file for masks, which has the header "Pixel Value, Class" and one line per class. */
function numberedNames(lines: readonly string[]): (string | undefined)[] {
  const names: (string | undefined)[] = [];
  for (const line of lines) {
    const [, number, name] = /^(\d+)\s*,\s*(.+)$/.exec(line) ?? [];
    if (number !== undefined) names[Number(number)] = name;
  }
  return names;
}
