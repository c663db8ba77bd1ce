// Detects import cycles between files, and between the folders of `common`.

import { importsOf, resolved } from './imports.ts';
import { isProduct } from './packages.ts';
import type { Source } from './parse-sources.ts';

/** Type imports count, because readers follow them too. Each cycle is reported once. */
export function circularImports(all: readonly Source[]): string[] {
  const sources = all.filter(({ name }) => isProduct(name));
  const names = new Set(sources.map(({ name }) => name));
  const below = new Map(
    sources.map((source) => {
      const files = importsOf(source).map(({ specifier }) => resolved(source.name, specifier));
      return [source.name, files.filter((file) => file !== null && names.has(file))] as const;
    }),
  );
  return cyclesIn(below);
}

/** Tests and test helpers may import any folder. */
export function circularFolders(sources: readonly Source[]): string[] {
  const folderOf = (file: string | null) => /^packages\/common\/([^/]+)/.exec(file ?? '')?.[1];
  const below = new Map<string, Set<string>>();
  for (const source of sources) {
    const folder = folderOf(source.name);
    if (!folder || /\.test\.ts$|\/testing\//.test(source.name)) continue;
    const imported = importsOf(source).flatMap(({ specifier }) => folderOf(resolved(source.name, specifier)) ?? []);
    below.set(folder, new Set([...(below.get(folder) ?? []), ...imported.filter((other) => other !== folder)]));
  }
  return cyclesIn(below);
}

function cyclesIn(below: ReadonlyMap<string, Iterable<string | null>>): string[] {
  const done = new Set<string>();
  const circles: string[] = [];
  const follow = (file: string, way: readonly string[]): void => {
    const from = way.indexOf(file);
    if (from >= 0) circles.push([...way.slice(from), file].join(' → '));
    if (from >= 0 || done.has(file)) return;
    for (const next of below.get(file) ?? []) follow(next as string, [...way, file]);
    done.add(file);
  };
  for (const name of below.keys()) follow(name, []);
  return circles;
}
