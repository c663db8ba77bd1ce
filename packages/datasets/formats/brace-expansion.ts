// Brace expansion of paths, as in shells and WebDataset: train-{000..099}.tar or {train,val}.tar.

export interface ExpandedPath {
  /** The folder that contains all the files. */
  readonly folder: string;
  /** Paths below the folder, in the order of the pattern. */
  readonly files: readonly string[];
}

/** Expands a path with a brace pattern; null for any other path. */
export function expandPath(location: string): ExpandedPath | null {
  const files = expandBraces(location);
  if (files.length === 1 && files[0] === location) return null;
  const before = location.slice(0, location.indexOf('{'));
  const folder = before.slice(0, before.lastIndexOf('/'));
  return { folder: folder === '' ? '/' : folder, files: files.map((file) => file.slice(folder.length + 1)) };
}

/** Expands all brace groups from left to right. */
function expandBraces(text: string): string[] {
  const [braces, inner = ''] = /\{([^{}]+)\}/.exec(text) ?? [];
  const choices = braces === undefined ? null : choicesOf(inner);
  if (braces === undefined || choices === null) return [text];
  const start = text.indexOf(braces);
  const after = expandBraces(text.slice(start + braces.length));
  return choices.flatMap((choice) => after.map((rest) => text.slice(0, start) + choice + rest));
}

/** Maximum number of files in a range. */
const filesMax = 1e6;

/** Expands the content of one brace group, such as a,b or 000..099; null for anything else. */
function choicesOf(inner: string): string[] | null {
  const [, first = '', last = ''] = /^(\d+)\.\.(\d+)$/.exec(inner) ?? [];
  if (first === '') return inner.includes(',') ? inner.split(',') : null;
  const [from, count] = [Number(first), Number(last) - Number(first) + 1];
  if (count < 1 || count > filesMax) return null;
  // Numbers are zero-padded to the width of the first one.
  return Array.from({ length: count }, (_, i) => String(from + i).padStart(first.length, '0'));
}
