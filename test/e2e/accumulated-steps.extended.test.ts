import { testAccumulatedSteps } from './accumulated-steps.ts';

testAccumulatedSteps('host');
