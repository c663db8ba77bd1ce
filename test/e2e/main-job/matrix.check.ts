// The whole matrix, of which the slow tests run each column and all rows but `restarted`. It takes about 40 minutes of CPU time.

import { disturbances, outcomes, testOutcome } from './matrix.ts';

for (const outcome of Object.keys(outcomes) as (keyof typeof outcomes)[]) await testOutcome(outcome, disturbances);
