// Runs a real local Prometheus that scrapes a local run or the pods of the test cluster.

import { spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

const firstPort = 9480;
const processes = 7;
const address = '127.0.0.1:9490';
export const server = `http://${address}`;
/** The settings that let Prometheus find a run. */
export const metricsEnvironment = { THAW_METRICS_LISTEN: `127.0.0.1:${firstPort}` };

export interface Prometheus {
  /** Labels of all series that the query finds now, with their values. */
  ask(query: string): Promise<readonly { readonly metric: Readonly<Record<string, string>>; readonly value: number }[]>;
  stop(): Promise<void>;
}

/** `rules` is the content of an alerting rules file. */
export async function startPrometheus(folder: string, rules?: string): Promise<Prometheus> {
  await mkdir(folder, { recursive: true });
  if (rules !== undefined) await writeFile(path.join(folder, 'rules.yaml'), rules);
  const targets = Array.from({ length: processes }, (_, i) => `127.0.0.1:${firstPort + i}`);
  return runPrometheus(folder, {
    global: { scrape_interval: '1s', evaluation_interval: '1s' },
    rule_files: rules === undefined ? [] : ['rules.yaml'],
    scrape_configs: [{ job_name: 'thaw', static_configs: [{ targets }] }],
  });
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
