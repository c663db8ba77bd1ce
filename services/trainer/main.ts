// The trainer process: reads the environment, starts the comms thread, and trains until directed to finish. The exit
// status is 0 if the coordinator ended the job or released the trainer, 1 after an error, and 143 if the trainer left
// without being released. On a cluster (THAW_REPLACED=1), a finished trainer waits for SIGTERM, because exiting would
// only restart it.

import v8 from 'node:v8';
import { programFlags } from '@thaw/common/system/program-list.ts';
import { runTrainer } from './program/run-trainer.ts';

v8.setFlagsFromString(programFlags.trainer); // set here for a trainer that runs from its source
void runTrainer(process, process.env).then((status) => process.exit(status));
