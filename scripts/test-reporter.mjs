// Node's spec reporter, with locations in compiled tests mapped back to their sources. With --enable-source-maps, every
// process would read megabytes of source maps even if no test fails.

import { readFileSync } from 'node:fs';
import { SourceMap } from 'node:module';
import path from 'node:path';
import { compose } from 'node:stream';
import { spec } from 'node:test/reporters';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';

/** A location (URL or path, line, column) in a compiled test. On a terminal it may contain color codes. */
const compiledLocation = /[^\s('"]*\.cache\/tests\/[^\s:]+\.mjs:(\d+):(\d+)/g;
const color = new RegExp(`${String.fromCharCode(27)}\\[\\d+m`, 'g');
/** @type {Map<string, SourceMap>} */
const maps = new Map();

/** @param {AsyncIterable<object>} events */
// biome-ignore lint/style/noDefaultExport: Node takes a reporter from there.
export default async function* report(events) {
  for await (const text of compose(events, new spec())) yield withSources(String(text));
}

/** Replaces each compiled location that has a source map with its source location. @param {string} text */
export function withSources(text) {
  if (!text.includes('.cache/tests/')) return text;
  return text.replaceAll(compiledLocation, (location, line, column) => {
    const name = stripVTControlCharacters(location).slice(0, -`:${line}:${column}`.length);
    const file = name.startsWith('file:') ? fileURLToPath(name) : path.resolve(name);
    const found = mapOf(file)?.findEntry(line - 1, column - 1) ?? {};
    if (!('originalSource' in found)) return location;
    const source = path.join(path.dirname(file), found.originalSource);
    const colors = location.match(color)?.join('') ?? '';
    return `${colors}${source}:${found.originalLine + 1}:${found.originalColumn + 1}`;
  });
}

/** @param {string} file */
function mapOf(file) {
  try {
    if (!maps.has(file)) maps.set(file, new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8'))));
    return maps.get(file);
  } catch {
    return undefined; // A missing source map must not hide the test failure.
  }
}
