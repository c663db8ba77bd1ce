// The heartbeat that a trainer sends to its coordinator every second, with the values on its progress board.

import type { ProgressBoard } from './progress-board.ts';

export const heartbeatMilliseconds = 1000;

/** `waitingFor` names the members that the step is blocked on. */
export function heartbeat(board: ProgressBoard, waitingFor: string) {
  const accuracy = board.get('accuracy');
  return {
    generation: board.get('generation'),
    step: board.get('step'),
    phase: board.phase(),
    ticks: board.get('ticks'),
    waitingFor,
    metrics: { loss: board.get('loss'), ...(!Number.isNaN(accuracy) && { accuracy }) },
    learningRate: board.get('learningRate'),
    gradientNorm: board.get('gradientNorm'),
    samplesPerSecond: board.get('samplesPerSecond'),
    stepSeconds: board.get('stepSeconds'),
    done: board.get('done'),
    total: board.get('total'),
    phaseSeconds: board.phaseSeconds(),
    waitedSeconds: board.get('waitedSeconds'),
    ownSeconds: board.get('ownSeconds'),
    exchangeSeconds: board.get('exchangeSeconds'),
    gradientBytes: board.get('gradientBytes'),
    activitySeconds: board.activitySeconds(),
  };
}
