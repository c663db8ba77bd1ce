// Detects a straggler from heartbeats sampled once per second. Many samples are needed to distinguish a slow trainer
// from one that happened to finish last.

export interface Look {
  readonly trainer: string;
  /** Names of the trainers that this one waits for at this moment. */
  readonly waitingFor: readonly string[];
}

export interface Awaited {
  readonly trainer: string;
  /** Share of their time that the others spent waiting for this trainer, from 0 to 1. */
  readonly share: number;
}

export interface Waits {
  /** Records the heartbeats of all members in one second. */
  note(looks: readonly Look[]): void;
  /** The trainer that the others wait for most. Null if they rarely wait or there are too few observations. */
  longest(): Awaited | null;
}

const looksMax = 60;
const looksMin = 15;
const shareMin = 0.15;

export function createWaits(): Waits {
  let seconds: (readonly Look[])[] = [];
  let members = '';
  return {
    note(looks) {
      const now = looks.map(({ trainer }) => trainer).join();
      // A membership change reassigns shards, which invalidates earlier observations.
      if (now !== members) seconds = [];
      members = now;
      seconds = [...seconds, looks].slice(-looksMax);
    },
    longest() {
      if (seconds.length < looksMin) return null;
      const names = seconds.at(-1)?.map(({ trainer }) => trainer) ?? [];
      const all = names.map((trainer): Awaited => ({ trainer, share: shareOf(trainer, seconds.flat()) }));
      const [most] = all.sort((a, b) => b.share - a.share);
      return most && most.share >= shareMin ? most : null;
    },
  };
}

function shareOf(name: string, looks: readonly Look[]): number {
  const others = looks.filter(({ trainer }) => trainer !== name);
  const waiting = others.filter(({ waitingFor }) => waitingFor.includes(name));
  return others.length === 0 ? 0 : waiting.length / others.length;
}
