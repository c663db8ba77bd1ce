import { testOutcome } from './matrix.ts';

await testOutcome('kept', []);
