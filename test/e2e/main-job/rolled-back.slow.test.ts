import { testOutcome } from './matrix.ts';

await testOutcome('rolled back', ['interrupted']);
