// A coordinator for tests, with in-memory ports that record their calls.

import { createLogger } from '@thaw/common/system/logger.ts';
import type { JobState } from '../../core/state/state.ts';
import { Coordinator, type FirstEvent } from '../coordinator.ts';
import type { CoordinatorPorts } from '../ports.ts';

interface World {
  readonly coordinator: Coordinator;
  /** The calls to the ports, in order. */
  readonly journal: string[];
  readonly saved: JobState[];
}

export function aWorld(taken: JobState, changes: Partial<CoordinatorPorts> = {}, firstEvent?: FirstEvent): World {
  const journal: string[] = [];
  const saved: JobState[] = [];
  const ports: CoordinatorPorts = {
    clock: { monotonic: () => 0, wall: () => 5_000_000 },
    log: createLogger({ name: 'test', level: 'silent' }),
    natsUrl: 'nats://nowhere',
    store: {
      async save(state) {
        journal.push(`store ${state.phase}`);
        saved.push(state);
      },
    },
    stream: {
      append: async ({ entry }) => void journal.push(`stream ${entry.kind}`),
      project: async ({ entry }) => void journal.push(`file ${entry.kind}`),
    },
    sessions: {
      send: (to, { welcome, directive, syncPoint }) => {
        const what = syncPoint
          ? `syncPoint ${syncPoint.number}`
          : welcome
            ? 'welcome'
            : directive?.finish
              ? `finish ${directive.finish.outcome}`
              : 'directive';
        journal.push(`${what} to ${Number.parseInt(to, 16)}`);
      },
      disconnect: (to) => void journal.push(`disconnect ${Number.parseInt(to, 16)}`),
      refuse: (_, code) => void journal.push(`refuse ${code}`),
      open: () => 0,
      closeAll: () => void journal.push('close sessions'),
    },
    exporter: {
      async export() {
        journal.push('export');
        return { weightsDigest: 'sha256:w' };
      },
    },
    replan: () => ({}),
    withdraw: async () => void journal.push('withdraw'),
    discard: () => async () => undefined,
    loadCheckpoint: async () => ({ checkpoint: null, restorePoints: [], badSamples: [], damaged: [] }),
    checkpoints: { keep: async () => `sha256:${'5'.repeat(64)}` },
    stages: { find: async () => ({ results: [], badSamples: [] }), keep: async () => undefined },
    ...changes,
  };
  return { coordinator: new Coordinator(taken, ports, firstEvent), journal, saved };
}

/** Runs all pending callbacks without waiting for real time. */
export async function settled(): Promise<void> {
  for (let i = 0; i < 20; i++) await new Promise((resolve) => setImmediate(resolve));
}
