import { testOutcome } from './matrix.ts';

await testOutcome('diverged', ['taken over']);
