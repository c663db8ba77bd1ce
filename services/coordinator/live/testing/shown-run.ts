// A run for tests of the live page. The real core decides, and the log is a file as a coordinator writes it.

import { appendFile } from 'node:fs/promises';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import { jobStatus } from '../../core/progress/status.ts';
import { eventLine } from '../../core/state/event-log.ts';
import { isTerminal } from '../../core/state/state.ts';
import { aPlan, JobDriver } from '../../testing/builders.ts';
import { type JobPage, openJobPage, type ShownJob } from '../job-page.ts';

export interface ShownRun {
  readonly play: JobDriver;
  readonly job: ShownJob;
  readonly page: JobPage;
  /** The trainers' last heartbeats, by incarnation. */
  readonly beats: Map<string, Heartbeat__Output>;
  /** Writes the events since the last call into the log. */
  write(): Promise<void>;
}

export function showRun(eventsFile: string, plan: Partial<JobPlan> = {}, out = '/out/digits'): ShownRun {
  const play = new JobDriver(aPlan(plan));
  const beats = new Map<string, Heartbeat__Output>();
  let written = 0;
  const job: ShownJob = {
    get state() {
      return play.state;
    },
    get ended() {
      return isTerminal(play.state);
    },
    status: () => ({ ...jobStatus(play.state, [...beats.values()], play.now), advice: null, slowExchange: null }),
    heartbeat: (incarnation) => beats.get(incarnation) ?? null,
  };
  const clock = { monotonic: () => play.now };
  return {
    play,
    job,
    beats,
    page: openJobPage({ job, eventsFile, out, isOutElsewhere: false, clock }),
    async write() {
      const fresh = play.state.outbox.filter(({ sequence }) => sequence > written);
      written = fresh.at(-1)?.sequence ?? written;
      await appendFile(eventsFile, fresh.map((event) => `${eventLine(event)}\n`).join(''));
    },
  };
}
