// Finds the tests that a change affects, from the sources that esbuild bundled into each test.

import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { repositoryRoot } from '../packages/setup/locations.mjs';

/** A test that imports this file starts complete runs, so every change affects it. */
const startsRuns = 'test/support/thaw-process.ts';
/** A test that imports the file (key) starts a process whose sources are in the folders (value). */
const starts = {
  'packages/inference/process/inference-process.ts': [
    'packages/engine/',
    'packages/training/',
    'packages/inference/process/',
  ],
};

/**
 * Files that differ between a commit and the working tree.
 * @param {string} since
 * @returns {ReadonlySet<string>}
 */
export function changedFiles(since) {
  const git = (...args) => execFileSync('git', args, { cwd: repositoryRoot, encoding: 'utf8' }).split('\n');
  return new Set([...git('diff', '--name-only', since), ...git('ls-files', '--others', '--exclude-standard')]);
}

/**
 * Tests that import a changed source. End-to-end tests and the slow and extended ones in test/ are only counted, in
 * `left`, unless they changed too.
 * @template {{ readonly in: string }} Test
 * @param {ReadonlySet<string>} changed
 * @param {readonly Test[]} tests
 * @param {Pick<import('esbuild').Metafile, 'outputs'>} metafile
 * @returns {{ reached: Test[], left: number }}
 */
export function affectedTests(changed, tests, { outputs }) {
  const reached = [];
  let left = 0;
  for (const test of tests) {
    const sources = sourcesOf(test.in, outputs);
    const isLong = sources.has(startsRuns) || /^test\/.*\.(slow|extended)\.test\.ts$/.test(test.in);
    if (isLong && !changed.has(test.in)) left++;
    else if (isAffected(sources, changed)) reached.push(test);
  }
  return { reached, left };
}

function isAffected(sources, changed) {
  if ([...sources].some((source) => changed.has(source))) return true;
  const folders = Object.keys(starts).flatMap((file) => (sources.has(file) ? starts[file] : []));
  return [...changed].some((file) => folders.some((folder) => file.startsWith(folder) && !file.endsWith('.test.ts')));
}

/** All sources in a compiled test and in the chunks that it shares with others. */
function sourcesOf(entry, outputs) {
  const sources = new Set();
  const seen = new Set();
  const visit = (output) => {
    if (seen.has(output) || !outputs[output]) return;
    seen.add(output);
    for (const input of Object.keys(outputs[output].inputs)) sources.add(path.normalize(input));
    for (const { path: next } of outputs[output].imports) visit(next);
  };
  visit(Object.keys(outputs).find((output) => outputs[output].entryPoint === entry));
  return sources;
}
