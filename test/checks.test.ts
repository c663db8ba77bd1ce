// Runs the static checks as tests, so that their failures appear in the test summary. `npm run check` runs this file and
// the tidy rules.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { repositoryRoot } from '../packages/setup/locations.mjs';
import { compiledScript } from './support/compiled-script.ts';

/** The tools are run from here, never from PATH. */
const modules = path.join(repositoryRoot, 'node_modules');

const generator = JSON.stringify(path.join(repositoryRoot, 'scripts', 'generate.ts'));

const checks = {
  // Each additional thread's checker would resolve the shared types again.
  'the sources pass the type check': () => [
    path.join(modules, 'typescript', 'bin', 'tsc'),
    '--singleThreaded',
    '-p',
    'tsconfig.source.json',
  ],
  'all files pass the lint and format checks': () => [
    path.join(modules, '@biomejs', 'biome', 'bin', 'biome'),
    'check',
    '--error-on-warnings',
  ],
  'generated files are up to date': async (context: TestContext) => [
    await compiledScript(context, `import ${generator};`),
    '--check',
  ],
};

for (const [name, argumentsOf] of Object.entries(checks)) {
  test(name, async (context) => {
    const { ok, output } = await runNode(await argumentsOf(context));
    assert.ok(ok, output);
  });
}

function runNode(args: readonly string[]): Promise<{ readonly ok: boolean; readonly output: string }> {
  return new Promise((resolve, reject) => {
    // TypeScript's compiler is written in Go; GOGC makes it collect garbage less often.
    const env = { GOGC: '400', ...process.env };
    const child = spawn(process.execPath, args, { cwd: repositoryRoot, env, stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    const take = (data: Buffer): void => {
      output += data;
    };
    child.stdout.on('data', take);
    child.stderr.on('data', take);
    child.on('error', reject);
    child.on('close', (code, signal) => resolve({ ok: code === 0, output: signal ? `${output}${signal}\n` : output }));
  });
}
