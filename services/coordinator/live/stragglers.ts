// Detects a straggler from heartbeats sampled once per second. Many samples are needed to distinguish a slow trainer
// from one that happened to finish last.

export interface Observation {
  readonly trainer: string;
  /** Names of the trainers that this one waits for at this moment. */
  readonly waitingFor: readonly string[];
}

export interface Straggler {
  readonly trainer: string;
  /** Share of their time that the others spent waiting for this trainer, from 0 to 1. */
  readonly share: number;
}

export interface StragglerDetector {
  /** Records the heartbeats of all members in one second. */
  note(observations: readonly Observation[]): void;
  /** The trainer that the others wait for most. Null if they rarely wait or there are too few observations. */
  longest(): Straggler | null;
}

const observationsMax = 60;
const observationsMin = 15;
const shareMin = 0.15;

export function createStragglerDetector(): StragglerDetector {
  let history: (readonly Observation[])[] = [];
  let members = '';
  return {
    note(observations) {
      const currentMembers = observations.map(({ trainer }) => trainer).join();
      // A membership change reassigns shards, which invalidates earlier observations.
      if (currentMembers !== members) history = [];
      members = currentMembers;
      history = [...history, observations].slice(-observationsMax);
    },
    longest() {
      if (history.length < observationsMin) return null;
      const names = history.at(-1)?.map(({ trainer }) => trainer) ?? [];
      const all = names.map((trainer): Straggler => ({ trainer, share: shareOf(trainer, history.flat()) }));
      const [slowest] = all.sort((a, b) => b.share - a.share);
      return slowest && slowest.share >= shareMin ? slowest : null;
    },
  };
}

function shareOf(name: string, observations: readonly Observation[]): number {
  const others = observations.filter(({ trainer }) => trainer !== name);
  const waiting = others.filter(({ waitingFor }) => waitingFor.includes(name));
  return others.length === 0 ? 0 : waiting.length / others.length;
}
