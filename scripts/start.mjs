// Entry point of `./thaw`: sets up the checkout if needed, then runs the CLI in the same process, because starting Node
// a second time would take as long as the fastest commands.

import { createRequire } from 'node:module';
import { reportProblems } from '../packages/setup/problems.mjs';

// Ignore SIGHUP under nohup (heed-nohup.sh), because setup may take minutes.
if (process.env.THAW_NOHUP === '1') process.on('SIGHUP', () => undefined);
// `thaw doctor` diagnoses missing components, so it must run without setup, and even if setup fails.
if (process.argv[2] === 'doctor') await import('../packages/setup/before-doctor.mjs');
else await reportProblems(async () => (await import('../packages/setup/set-up.mjs')).setUpCheckout());
if (!process.exitCode) createRequire(import.meta.url)('../.cache/programs/cli.cjs');
