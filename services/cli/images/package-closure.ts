// Finds the installed folders of npm packages and their transitive dependencies.

import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

interface PackageFile {
  readonly version?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  /** Optional dependencies, of which npm installs those that fit the platform. */
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

export interface InstalledPackage {
  readonly folder: string;
  /** The package's path relative to the image root: `node_modules/a/node_modules/b`. */
  readonly installPath: string;
  readonly version: string;
}

/**
 * Returns the packages sorted by path. `root` is a checkout or the installed thaw package. Throws if a package is not
 * installed.
 */
export function packageClosure(root: string, names: readonly string[]): InstalledPackage[] {
  const found = new Map<string, InstalledPackage>();
  const waiting = names.map((name) => folderOf(root, name) ?? missing(name, root));
  for (let folder = waiting.pop(); folder !== undefined; folder = waiting.pop()) {
    if (found.has(folder)) continue;
    const file = JSON.parse(readFileSync(path.join(folder, 'package.json'), 'utf8')) as PackageFile;
    const { dependencies = {}, optionalDependencies = {}, version = '' } = file;
    found.set(folder, { folder, installPath: folderInImage(root, folder), version });
    for (const name of Object.keys({ ...dependencies, ...optionalDependencies })) {
      const next = folderOf(folder, name);
      if (next !== null) waiting.push(next);
      else if (!(name in optionalDependencies)) missing(name, folder);
    }
  }
  return [...found.values()].sort((a, b) => (a.installPath < b.installPath ? -1 : 1));
}

/** Resolves a package's folder like Node: in the importer's node_modules, then in those of its ancestors. */
function folderOf(from: string, name: string): string | null {
  const candidate = path.join(from, 'node_modules', name);
  if (existsSync(path.join(candidate, 'package.json'))) return candidate;
  const above = path.dirname(from);
  return above === from ? null : folderOf(above, name);
}

/** Returns a package's path relative to the root, or within the node_modules folder that contains the root. */
function folderInImage(root: string, folder: string): string {
  if (folder.startsWith(root + path.sep)) return path.relative(root, folder);
  const [, ...inside] = folder.split(`${path.sep}node_modules${path.sep}`);
  return path.join(...inside.flatMap((name) => ['node_modules', name]));
}

function missing(name: string, from: string): never {
  throw new Error(`npm package ${name} is not installed for ${from}`);
}
