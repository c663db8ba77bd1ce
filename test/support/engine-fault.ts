// Injects a fault into a trainer's calls to TensorFlow, in a phase that may be too brief for another process to hit.

import path from 'node:path';
import { newBoardBuffer, type Phase, phases, progressBoard } from '@thaw/training/link/progress-board.ts';
import { repositoryRoot } from '../../packages/setup/locations.mjs';

export interface EngineFault {
  /** `nullDriver` creates NULL_GPU_FAULT_FILE. */
  readonly effect: 'hang' | 'slow' | 'abort' | 'error' | 'nullDriver';
  readonly phase: Exclude<Phase, 'loading'>;
  /** By default, the fault affects every stage and every trainer. */
  readonly stage?: number;
  readonly pid?: number;
}

/** The faults of the trainers that start while the control file has nodeFaultText(). */
export const nodeFaults = ['noDevice', 'otherDriver', 'longCompile'] as const;
export type NodeFault = (typeof nodeFaults)[number];

export function nodeFaultText(node: NodeFault): string {
  return JSON.stringify({ node });
}

export const engineFaultPreload = path.join(repositoryRoot, 'test/support/engine-fault.cjs');

/** The variables with which a trainer follows a control file. It is healthy while the file is missing or empty. */
export function engineFaultEnv(file: string, preload = engineFaultPreload) {
  return { NODE_OPTIONS: `--require ${JSON.stringify(preload)}`, THAW_TEST_ENGINE_FAULT: file };
}

/** The control file's content. It gives the phase and the stage as indices and values of the progress board. */
export function engineFaultText({ phase, stage, ...fault }: EngineFault): string {
  const values = new Float64Array(newBoardBuffer());
  const board = progressBoard(values.buffer);
  board.enter(phase);
  board.set({ stage: -1 });
  const number = phases.indexOf(phase);
  const when = [[values.indexOf(number), number], ...(stage === undefined ? [] : [[values.indexOf(-1), stage]])];
  return JSON.stringify({ ...fault, when });
}
