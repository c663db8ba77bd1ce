// Detects import cycles.

import { importsOf, resolved } from './imports.ts';
import type { Source } from './parse-sources.ts';

/** Type imports count, because readers follow them too. Each cycle is reported once. */
export function circularImports(all: readonly Source[]): string[] {
  const sources = all.filter(({ name }) => /^(services|proto)\//.test(name));
  const names = new Set(sources.map(({ name }) => name));
  const below = new Map(
    sources.map((source) => {
      const files = importsOf(source).map(({ specifier }) => resolved(source.name, specifier));
      return [source.name, files.filter((file) => file !== null && names.has(file))] as const;
    }),
  );
  const done = new Set<string>();
  const circles: string[] = [];
  const follow = (file: string, way: readonly string[]): void => {
    const from = way.indexOf(file);
    if (from >= 0) circles.push([...way.slice(from), file].join(' → '));
    if (from >= 0 || done.has(file)) return;
    for (const next of below.get(file) ?? []) follow(next as string, [...way, file]);
    done.add(file);
  };
  for (const name of names) follow(name, []);
  return circles;
}
