// `npm run sim` compiles and runs the simulation. `--bug NAME` injects one bug from bugs.json at compile time, so
// production code contains no bug hooks.

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { repositoryRoot } from '../../packages/setup/locations.mjs';
import { compileModules } from '../../scripts/compile-modules.mjs';

const bugs = JSON.parse(readFileSync(new URL('./bugs.json', import.meta.url), 'utf8'));
const at = process.argv.indexOf('--bug');
const name = at < 0 ? null : process.argv[at + 1];
const bug = bugs.find((one) => one.name === name) ?? null;
if (name !== null && bug === null)
  throw new Error(`found --bug ${name}; expected one of ${bugs.map((one) => one.name).join(', ')}`);

const directory = path.join('.cache', 'simulation', name ?? 'sound');
await compileModules(['test/sim/main.ts'], directory, bug);
await import(pathToFileURL(path.join(repositoryRoot, directory, 'main.mjs')).href);
