// Reports setup errors that the user can fix.

import { checkNode } from './node-version.mjs';
import { SetupError } from './run.mjs';
import { storageProblem } from './storage-problem.mjs';

/** Runs `work`. Prints a user-fixable error and sets the exit status to 1. @param {() => Promise<void>} work */
export async function reportProblems(work) {
  try {
    checkNode(process.versions.node);
    await work();
  } catch (error) {
    const problem = error instanceof SetupError ? error.message : storageProblem(error);
    if (problem === null) throw error; // a bug in setup
    process.stderr.write(`thaw setup: ${problem}\n`);
    process.exitCode = 1;
  }
}
