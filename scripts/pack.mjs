// Builds dist/ for the npm package: the compiled programs, the `thaw` command and the public API. npm runs this script
// before packing and when installing the package from a Git repository.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { copyPrograms } from '../packages/setup/copy-programs.mjs';
import { repositoryRoot } from '../packages/setup/locations.mjs';
import { compiledPrograms } from '../packages/setup/programs.mjs';
import { packagesAreInstalled, rememberPackages, setUpCheckout } from '../packages/setup/set-up.mjs';

const heedNohup = readFileSync(path.join(repositoryRoot, 'packages', 'setup', 'heed-nohup.sh'), 'utf8');
/**
 * A polyglot file: the shell part runs Node on the same file, and Node sees that part as a comment. The JavaScript is
 * simple enough for old Node versions to reach the version check.
 */
const commandText = (folder) => `#!/bin/sh
':' /* for the shell:
${heedNohup}exec node "$0" "$@"
*/
const [major, minor] = process.versions.node.split('.').map(Number);
if (major < 20 || (major === 20 && minor < 19)) {
  process.stderr.write('thaw: found Node.js ' + process.versions.node + '; expected 20.19 or newer (see nodejs.org)\\n');
  process.exit(1);
}
process.env.THAW_COMMAND = process.env.THAW_COMMAND || (process.env.npm_command === 'exec' ? 'npx thaw' : 'thaw');
require('./${folder}/cli.cjs');
`;

const dist = path.join(repositoryRoot, 'dist');
rmSync(dist, { recursive: true, force: true });
mkdirSync(dist);
// During `npm install`, npm has just installed the dependencies itself.
if (process.env.npm_command === 'install' && !packagesAreInstalled()) await rememberPackages();
await setUpCheckout();
const { folder, names } = compiledPrograms();
const copied = copyPrograms(folder, repositoryRoot, names);
writeFileSync(path.join(dist, 'thaw.cjs'), commandText(path.relative('dist', copied)), { mode: 0o755 });
// A fresh clone has esbuild only after the setup.
const { compileApi } = await import('./compile-api.mjs');
await compileApi(dist);
