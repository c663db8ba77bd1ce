// Runs before `./thaw doctor`, which needs a supported Node.js and the npm packages. If these are missing, lists the
// prerequisites and fails; otherwise prints nothing. Depends only on Node.js.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { repositoryRoot } from './locations.mjs';
import { checkNode } from './node-version.mjs';
import { setUpTools, toolVersion } from './tools.mjs';

const problem = nodeProblem() ?? packagesProblem() ?? (await programsProblem());
if (problem !== null) {
  const lines = [`thaw doctor: ${problem}`, '', 'Setup requires:'];
  for (const tool of setUpTools) {
    const version = await toolVersion(tool, process.env);
    const found = version === null ? `not found. ${tool.advice}` : version;
    lines.push(`  ${version === null ? 'MISSING' : 'ok     '}  ${tool.name.padEnd(16)}  ${found}`);
  }
  process.stderr.write(`${lines.join('\n')}\n`);
  process.exitCode = 1;
}

function nodeProblem() {
  try {
    checkNode(process.versions.node);
    return null;
  } catch (error) {
    return error.message;
  }
}

/** Checks the npm packages. An interrupted setup leaves node_modules without the stamp file. */
function packagesProblem() {
  const modules = path.join(repositoryRoot, 'node_modules');
  const needed = ['.thaw-set-up.json', 'esbuild', 'commander'].map((name) => path.join(modules, name));
  if (needed.every((file) => existsSync(file))) return null;
  const found = existsSync(modules) ? 'the npm packages are not complete' : 'nothing is installed yet';
  return `${found}. \`./thaw --version\` installs them.`;
}

/** Checks that the programs compile. Imported lazily, because the earlier checks must work with nothing installed. */
async function programsProblem() {
  const { compileChangedPrograms } = await import('./set-up.mjs');
  try {
    await compileChangedPrograms();
    return null;
  } catch (error) {
    return `the programs could not be compiled: ${error.message}`;
  }
}
