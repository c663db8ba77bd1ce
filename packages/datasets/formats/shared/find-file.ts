// Finds the images or videos that a table or annotation file refers to. Tools write paths from their own storage, with
// other folders or with a prefix on the file name. A path that exists as written always wins.

import path from 'node:path';
import { drawingsMarkName } from '@thaw/results/migration/unmarked-outputs.ts';
import { readMarks } from '@thaw/results/output-marks.ts';
import { kindOf, resolveListed, storageOf } from '../../storage/mounts.ts';
import { type Entry, isSystemEntry } from '../../storage/storage.ts';
import { FileSpellings } from './file-spellings.ts';

export interface SearchPaths {
  /** Folders to search, most likely first. */
  readonly folders: readonly string[];
  /** Absolute paths of all candidate files, as a fallback for matching by path suffix. */
  readonly others?: readonly string[];
  /** A folder whose subfolders contain further candidates. It is walked only if a file is not found elsewhere. */
  readonly below?: string | undefined;
  /** Extensions to try if a listed name has none. */
  readonly extensions?: ReadonlySet<string>;
  /** Returns all listed paths, so that two of them are never taken for one file. Called after the first miss. */
  readonly listed?: () => Iterable<string>;
}

interface Match {
  readonly file: string;
  /** Number of trailing path components that agree; infinite if the path exists as written. */
  readonly length: number;
}

/** The different listed paths that match one file best. */
interface Claim {
  readonly length: number;
  readonly paths: Set<string>;
}

export class FileFinder {
  readonly #spellings: FileSpellings;
  readonly #paths: SearchPaths;
  /** The candidates by each suffix of their paths; null if the suffix is ambiguous. */
  #bySuffix: Map<string, string | null> | undefined;
  /** The candidates by uploadedName(); null if the name is ambiguous. */
  #byUploadedName: Map<string, string | null> | undefined;
  #claims: Map<string, Claim> | undefined;
  /** The matches of listed paths that do not exist as written. */
  readonly #inexact = new Map<string, Match>();
  /** Why the first ambiguous path was not resolved. */
  #ambiguity: string | undefined;

  constructor(paths: SearchPaths) {
    this.#spellings = new FileSpellings(paths.extensions);
    this.#paths = { ...paths, folders: [...new Set(paths.folders)] };
  }

  /** Where files were looked for, as a phrase to follow "searched". */
  get searched(): string {
    const { folders, below, others = [] } = this.#paths;
    const isCovered = (folder: string) => below !== undefined && `${folder}/`.startsWith(`${below}/`);
    const uncovered = folders.filter((folder) => !isCovered(folder) && isFolder(folder));
    if (below !== undefined) uncovered.unshift(`${below} and its subfolders`);
    else if (others.length > 0) uncovered.push("the dataset's other folders");
    return uncovered.join(', ') + (this.#ambiguity ? `, where ${this.#ambiguity}` : '');
  }

  /** Returns the file's absolute path; null if it is missing or ambiguous. */
  find(name: string): string | null {
    const match = this.#inexact.get(name) ?? this.#match(name);
    if (!match || match.length === Infinity) return match?.file ?? null;
    const claim = this.#allClaims().get(match.file);
    const listedPath = pathKey(name);
    for (const rival of claim && claim.length >= match.length ? claim.paths : []) {
      if (rival === listedPath) continue;
      this.#ambiguity ??= `${listedPath} and ${rival} both match ${match.file}`;
      return null;
    }
    return match.file;
  }

  #match(name: string): Match | null {
    const written = name.replaceAll('\\', '/');
    const exact = written === '' ? null : this.#inFolders(written);
    if (exact !== null) return { file: exact, length: Infinity };
    const parts = pathKey(name).split('/');
    for (let length = parts.length; length > 1; length--) {
      const suffix = parts.slice(-length).join('/');
      const candidate = this.#candidates().get(suffix);
      const mayExist = candidate !== undefined || this.#candidates().size === 0;
      const file = mayExist && (this.#inFolders(suffix) ?? candidate);
      if (file) return { file, length };
    }
    const names = namesOf(name);
    let file: string | null | undefined;
    for (const one of names) if (one !== written) file ??= this.#inFolders(one);
    file ??= this.#byName(written, names);
    for (const one of uploadedNamesOf(name)) file ??= this.#originalOf(one);
    return file ? { file, length: 1 } : null;
  }

  #originalOf(uploaded: string): string | null | undefined {
    if (!this.#byUploadedName) {
      this.#byUploadedName = new Map();
      for (const [suffix, file] of this.#candidates()) {
        const key = suffix.includes('/') ? null : uploadedName(suffix);
        if (key !== null) this.#byUploadedName.set(key, this.#byUploadedName.has(key) ? null : file);
      }
    }
    return this.#byUploadedName.get(uploadedName(uploaded));
  }

  #byName(written: string, names: readonly string[]): string | undefined {
    const found = names.map((one) => this.#candidates().get(one));
    const file = found.find((one) => typeof one === 'string');
    if (file === undefined && found.includes(null)) this.#ambiguity ??= `several files match ${written}`;
    const { below } = this.#paths;
    if (file === undefined || below === undefined) return file;
    // If cats/ exists, a missing cats/1.jpg is not dogs/1.jpg.
    const folder = path.resolve(below, path.dirname(written));
    return file.startsWith(folder + path.sep) || !folder.startsWith(below) || !isFolder(folder) ? file : undefined;
  }

  #inFolders(written: string): string | null {
    for (const folder of this.#paths.folders) {
      const location = resolveListed(folder, written);
      const found = location && this.#spellings.find(location);
      if (found !== null) return found;
    }
    return null;
  }

  #candidates(): ReadonlyMap<string, string | null> {
    if (this.#bySuffix) return this.#bySuffix;
    const { others = [], below, extensions } = this.#paths;
    const bySuffix = new Map<string, string | null>();
    for (const file of new Set([...others, ...(below === undefined ? [] : filesBelow(below))])) {
      const extension = path.extname(file);
      const parts = file.split(path.sep).slice(-suffixPartsMax);
      const suffixes = parts.map((_, i) => parts.slice(i).join('/'));
      const stems = extensions?.has(extension.toLowerCase())
        ? suffixes.map((one) => one.slice(0, -extension.length))
        : [];
      for (const key of [...suffixes, ...stems]) bySuffix.set(key, bySuffix.has(key) ? null : file);
    }
    this.#bySuffix = bySuffix;
    return bySuffix;
  }

  #allClaims(): ReadonlyMap<string, Claim> {
    if (this.#claims) return this.#claims;
    this.#claims = new Map();
    for (const name of new Set(this.#paths.listed?.())) {
      const { file, length = 0 } = this.#match(name) ?? {};
      if (file === undefined) continue;
      if (length < Infinity) this.#inexact.set(name, { file, length });
      const claim = this.#claims.get(file);
      if (!claim || length > claim.length) this.#claims.set(file, { length, paths: new Set([pathKey(name)]) });
      else if (length === claim.length) claim.paths.add(pathKey(name));
    }
    return this.#claims;
  }
}

const suffixPartsMax = 4;
/** Limits of the walk, because a table may be in a home folder. */
const [walkedEntriesMax, walkedDepthMax] = [300_000, 5];

/**
 * Lists the files below a folder, breadth first. Unreadable folders count as empty. Files with one of the `wanted`
 * extensions do not count against the limit.
 */
export function* filesBelow(root: string, wanted?: ReadonlySet<string>): Generator<string> {
  const queue = [{ folder: root, depth: 0 }];
  const visited = new Set<string>();
  let count = 0;
  for (const { folder, depth } of queue) {
    if (count > walkedEntriesMax) return;
    for (const entry of unvisitedEntries(folder, visited, depth === 0)) {
      const file = path.join(folder, entry.name);
      if (!wanted?.has(path.extname(entry.name).toLowerCase())) count += 1;
      if (!entry.isFolder) yield file;
      else if (depth < walkedDepthMax) queue.push({ folder: file, depth: depth + 1 });
    }
  }
}

function unvisitedEntries(folder: string, visited: Set<string>, isRoot: boolean): Entry[] {
  const storage = storageOf(folder);
  const real = storage.realPath(folder);
  if (visited.has(real)) return [];
  visited.add(real);
  const entries = storage.entriesOf(folder) ?? [];
  const shown = entries.filter(({ name }) => !isSystemEntry(name));
  if (shown.length === entries.length || storage.isRemote) return shown;
  // Drawings and the copies in pre-labels have the names of their samples, which would become ambiguous.
  const marks = readMarks(folder);
  const isCopy = marks.some(({ kind, name }) => kind === 'labelFolder' && name === path.basename(folder));
  if (!isRoot && (isCopy || entries.some(({ name }) => name === drawingsMarkName))) return [];
  const drawn = new Set(marks.filter(({ kind }) => kind === 'drawing' || kind === 'mask').map(({ name }) => name));
  return shown.filter(({ name }) => !drawn.has(name));
}

function isFolder(location: string): boolean {
  return kindOf(location) === 'folder';
}

/** Returns one spelling for equivalent paths. */
export function pathKey(name: string): string {
  return path.posix.normalize(decoded(name).replaceAll('\\', '/'));
}

/**
 * Returns the names to try: the path as written, its base name, and the base name without Label Studio's prefix.
 */
export function namesOf(name: string): string[] {
  const written = name.replaceAll('\\', '/');
  const last = written.slice(written.lastIndexOf('/') + 1);
  const plain = [written, last, last.replace(/^([0-9a-f]{8}-|\?d=)/, '')];
  return [...new Set([...plain, ...plain.map(decoded)])].filter((one) => one !== '');
}

/** Returns a file name as Django stores it for Label Studio: "Camera (3).mp4" becomes "Camera_3.mp4". */
export function uploadedName(name: string): string {
  return name
    .normalize('NFD')
    .trim()
    .replaceAll(' ', '_')
    .replace(/[^\p{L}\p{N}_.-]/gu, '');
}

/** Returns the name of a Label Studio upload, also without the suffix of a repeated one; none for any other path. */
export function uploadedNamesOf(listed: string): string[] {
  const [, name] = /(?:(?:^|[/\\])[0-9a-f]{8}-|\/upload\/(?:\d+\/)?(?![0-9a-f]{8}-))([^/\\]+)$/.exec(listed) ?? [];
  // The random suffix has seven characters. A word or a number of that length is part of the name.
  const suffix = /_(?=\w+[A-Z])(?=\w*[a-z])[A-Za-z0-9]{7}(?=\.\w+$)/;
  return name === undefined ? [] : [decoded(name), decoded(name).replace(suffix, '')];
}

/** Decodes URL percent-escapes. */
function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
}
