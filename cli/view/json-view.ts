// The machine-readable view. It prints each job event to stdout as a JSON line, as in OUT/events.jsonl, followed by a
// line with the outcome. The first event has the extra field `page`, the URL of the live page. Human-readable text goes
// to stderr.

import { newEvents } from '@thaw/results/job-event.ts';
import { leakOf, metricsIn } from '@thaw/results/metric-text.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import type { RunEnded, RunUnfinished } from '@thaw/results/run-ended.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import type { RunEnding } from './ending.ts';
import type { RunView, ViewOptions } from './run-view.ts';

export function createJsonView({ stdout, stderr }: Pick<ViewOptions, 'stdout' | 'stderr'>): RunView {
  let sequence = 0;
  let ended = false;
  let page: string | null = null;
  return {
    starting: () => undefined,
    page({ url, command }) {
      if (command === undefined) page = url;
    },
    update({ events }) {
      const lines = newEvents(events, sequence);
      sequence = lines.at(-1)?.event.sequence ?? sequence;
      for (const { text, event } of lines) {
        writeText(stdout, `${page === null ? text : JSON.stringify({ ...event, page })}\n`);
        page = null;
      }
    },
    warn: (message) => void writeText(stderr, `warning: ${message}\n`),
    stopping: (how) => void writeText(stderr, `${how}\n`),
    end(ending) {
      if (ended) return;
      ended = true;
      writeText(stdout, `${JSON.stringify(endedLine(ending))}\n`);
    },
  };
}

function endedLine(ending: RunEnding): Record<string, unknown> {
  const kind = 'runEnded';
  switch (ending.kind) {
    case 'succeeded': {
      const { out, report } = ending;
      const { weightsDigest, jobDigest, test, badSamples } = report;
      return {
        kind,
        outcome: 'succeeded',
        out,
        report: resultFiles(out).report,
        weightsDigest,
        jobDigest,
        test: test.count === 0 ? null : { ...metricsIn(test), ...leakOf(test) },
        badSamples: badSamples.counts,
        ...(ending.checked && { checks: ending.checked.checks }),
        predictCommand: ending.predictCommand,
      } satisfies RunEnded;
    }
    case 'failed': {
      // `kept` describes the saved progress that `--resume` continues from.
      const { code, message, kept, logLines } = ending;
      return { kind, outcome: 'failed', code, message, kept, logLines } satisfies RunUnfinished;
    }
    case 'cancelled':
      return { kind, outcome: 'cancelled', kept: ending.kept } satisfies RunUnfinished;
    case 'succeededWithoutReport': {
      // The job succeeded on a cluster, but its report could not be read. `next` suggests follow-up commands.
      const { out, weightsDigest, next } = ending;
      return { kind, outcome: 'succeeded', out, weightsDigest, next };
    }
    case 'left':
      // The user detached from the progress view. The job continues on the cluster.
      return { kind: 'viewLeft', name: ending.name };
  }
}
