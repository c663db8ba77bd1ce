// Runs a real local Prometheus that scrapes the pods of the test cluster.

import { spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

const address = '127.0.0.1:9490';
export const server = `http://${address}`;

export interface Prometheus {
  /** Labels of all series that the query finds now, with their values. */
  ask(query: string): Promise<readonly { readonly metric: Readonly<Record<string, string>>; readonly value: number }[]>;
  stop(): Promise<void>;
}

/** Starts Prometheus with the content of a prometheus.yml. Its data stays in `folder`. */
export async function runPrometheus(folder: string, config: object): Promise<Prometheus> {
  await mkdir(folder, { recursive: true });
  const file = path.join(folder, 'prometheus.yml');
  await writeFile(file, JSON.stringify(config));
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
