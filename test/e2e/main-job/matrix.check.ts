// The whole matrix, of which the slow tests run each row and each column once. It takes about a quarter of an hour.

import { disturbances, outcomes, testOutcome } from './matrix.ts';

for (const outcome of Object.keys(outcomes) as (keyof typeof outcomes)[]) await testOutcome(outcome, disturbances);
