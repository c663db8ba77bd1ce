// Copies the compiled programs into the npm package and container images.

import { cpSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';

/** Same depth as in a checkout, because programs locate their data files relative to this folder. */
export const programsFolder = 'dist/programs';

/**
 * Copies the named programs and their bundled packages from `from` into `target`. Skips V8 code caches, which are
 * specific to this Node.js build. Returns the programs' folder relative to `target`.
 * @param {string} from @param {string} target @param {readonly string[]} names
 */
export function copyPrograms(from, target, names) {
  const starts = names.map((name) => `${name}.cjs`);
  const [, packages = ''] = /'\.\.\/(packages-\w+)'/.exec(readFileSync(path.join(from, starts[0] ?? ''), 'utf8')) ?? [];
  const wanted = new Set([...starts, ...names.map((name) => `${name}.program.cjs`), 'start-program.cjs']);
  const folder = path.join(programsFolder, path.basename(from));
  mkdirSync(path.join(target, folder), { recursive: true });
  for (const file of readdirSync(from)) {
    if (wanted.has(file.replace(/\.map$/, ''))) cpSync(path.join(from, file), path.join(target, folder, file));
  }
  cpSync(path.join(from, '..', packages), path.join(target, programsFolder, packages), {
    recursive: true,
    filter: (file) => !file.endsWith('.code'),
  });
  return folder;
}
