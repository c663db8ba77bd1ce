// Over 2,000 steps, no process's memory grows, and the engine has the same number of tensors after every epoch.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { jsonLines } from '../support/json-lines.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { eventsOf, startThaw, until } from '../support/thaw-process.ts';

const steps = 2000;
/** A small heap forces frequent GC. Otherwise V8 accumulates 100 MB of garbage, which looks like a leak. */
const smallHeap = '--max-old-space-size=96 --max-semi-space-size=2';
/** The relative growth of a trainer that leaks 25 kB per step. */
const growthMax = 0.05;
const megabyte = 1e6;

interface Reading {
  readonly step: number;
  readonly residentBytes: number;
  readonly tensors: number;
}

const folder = await temporaryFolder({ after });

describe('a run of 2,000 training steps', { skip: await skipWithoutEngine() }, () => {
  before(async () => {
    const stages = [{ name: 'long', trainable: ['head/**', 'last(2)'], steps }];
    await writeTinyJob(folder, {
      images: { perClass: 50 },
      changes: {
        spec: {
          data: { shards: 2 },
          trainers: { max: 2 },
          train: { optimizer: { adam: { learningRate: 0.001 } }, schedule: { stages } },
        },
      },
    });
  });

  it('shows no growth in memory use or in the number of live tensors', async (context) => {
    const out = path.join(folder, 'out');
    const thaw = await startThaw(['run', 'job.yaml', '--trainers', '2', '--out', out, '--json'], {
      cwd: folder,
      env: { NODE_OPTIONS: smallHeap },
    });
    await until(thaw, () => eventsOf(thaw.stdout()).find(({ kind }) => kind === 'epochEvaluated'));
    const readings = new Map<string, Reading[]>();
    const ports = await metricsPorts(out);
    let over = false;
    void thaw.ended.then(() => {
      over = true;
    });
    while (!over) {
      for (const [name, port] of ports) await read(name, port, readings);
      await delay(200);
    }
    const { status, stdout, said } = await thaw.ended;
    assert.equal(status, 0, said);
    assert.equal(eventsOf(stdout).find(({ kind }) => kind === 'jobSucceeded')?.steps, steps);
    for (const [name, all] of readings) assertFlat(context, name, all);
  });
});

/** Reads each process's metrics port from its log. */
async function metricsPorts(out: string): Promise<Map<string, number>> {
  const ports = new Map<string, number>();
  for (const name of ['coordinator', 'trainer-0', 'trainer-1']) {
    const log = await readFile(path.join(resultFiles(out).logs, `${name}.jsonl`), 'utf8');
    const lines = jsonLines<{ msg: string; metricsPort?: number }>(log);
    const port = lines.find(({ msg }) => msg === 'ready')?.metricsPort;
    assert.ok(port, `${name} did not log its metrics port`);
    ports.set(name, port);
  }
  return ports;
}

async function read(name: string, port: number, readings: Map<string, Reading[]>): Promise<void> {
  const text = await fetch(`http://127.0.0.1:${port}/metrics`).then(
    (response) => response.text(),
    () => '',
  );
  const value = (metric: string): number =>
    Number(new RegExp(`^${metric}(?:{.*})? (\\S+)$`, 'm').exec(text)?.[1] ?? Number.NaN);
  const role = name === 'coordinator' ? 'coordinator' : 'trainer';
  const reading = {
    step: value(`thaw_${role}_step`),
    residentBytes: value('thaw_process_resident_memory_bytes'),
    tensors: role === 'trainer' ? value('thaw_trainer_engine_tensors') : 0,
  };
  if (Number.isFinite(reading.residentBytes)) readings.set(name, [...(readings.get(name) ?? []), reading]);
}

function assertFlat(context: { diagnostic(message: string): void }, name: string, all: readonly Reading[]): void {
  const between = (from: number, to: number): Reading[] =>
    all.filter(({ step }) => step >= from * steps && step < to * steps);
  const largest = (some: readonly Reading[]): number => Math.max(...some.map(({ residentBytes }) => residentBytes));
  // Readings after the last step would include the export and the report, depending on the time of the scrape.
  const [early, late] = [between(0.25, 0.5), between(0.75, 1)];
  assert.ok(early.length > 1 && late.length > 1, `${name}: ${all.length} readings`);
  const tensors = new Set([...early, ...late].map((reading) => reading.tensors));
  const peaks = [largest(early), largest(late)].map((bytes) => (bytes / megabyte).toFixed(1));
  context.diagnostic(
    `${name}: ${peaks[0]} MB by step ${steps / 2}, ${peaks[1]} MB by step ${steps}, tensors ${[...tensors]}`,
  );
  assert.equal(tensors.size, 1, `${name} holds ${[...tensors].join(', ')} tensors`);
  assert.ok(largest(late) <= largest(early) * (1 + growthMax), `${name} grew from ${peaks[0]} to ${peaks[1]} MB`);
}
