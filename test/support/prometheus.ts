// Runs a real Prometheus on a free loopback port.

import { spawn, spawnSync } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { freePorts } from './free-ports.ts';

/** Returns the reason to skip tests that need Prometheus or promtool, or false. */
export function skipWithoutPrometheus(): false | string {
  if (['prometheus', 'promtool'].every((program) => spawnSync(program, ['--version']).status === 0)) return false;
  const reason = 'prometheus and promtool are not on PATH (Debian: prometheus)';
  console.error(`\nNOT TESTED: dashboard queries and alerts, because ${reason}\n`);
  return reason;
}

export interface Prometheus {
  /** http://host:port */
  readonly server: string;
  /** Labels of all series that the query finds now, with their values. */
  ask(query: string): Promise<readonly { readonly metric: Readonly<Record<string, string>>; readonly value: number }[]>;
  stop(): Promise<void>;
}

/** Starts Prometheus with the content of a prometheus.yml. Its data stays in `folder`. */
export async function runPrometheus(folder: string, config: object): Promise<Prometheus> {
  await mkdir(folder, { recursive: true });
  const file = path.join(folder, 'prometheus.yml');
  await writeFile(file, JSON.stringify(config));
  const address = `127.0.0.1:${await freePorts()}`;
  const server = `http://${address}`;
  const child = spawn(
    'prometheus',
    [`--config.file=${file}`, `--storage.tsdb.path=${folder}/data`, `--web.listen-address=${address}`],
    { stdio: ['ignore', 'ignore', 'pipe'] },
  );
  let lastWords = '';
  child.stderr.on('data', (data) => (lastWords = String(data)));
  const ended = new Promise((resolve) => child.once('close', resolve));
  while (!(await fetch(`${server}/-/ready`).catch(() => null))?.ok) {
    await delay(100);
    if (child.exitCode !== null) throw new Error(`prometheus exited: ${lastWords}`);
  }
  return {
    server,
    async ask(query) {
      const response = await fetch(`${server}/api/v1/query?${new URLSearchParams({ query })}`);
      const { data } = (await response.json()) as {
        readonly data: {
          readonly result: readonly { readonly metric: Record<string, string>; readonly value: [number, string] }[];
        };
      };
      return data.result.map(({ metric, value }) => ({ metric, value: Number(value[1]) }));
    },
    async stop() {
      child.kill();
      await ended;
    },
  };
}
