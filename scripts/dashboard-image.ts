// Draws the README's image of the job dashboard: `node --import tsx scripts/dashboard-image.ts out/dashboard`. Runs a small
// `lora-speedup` case of the large-video benchmark, unless the folder already has its metrics. Needs Prometheus and
// Chromium, and installs Grafana's UI packages on first use.

import { mkdir, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { build } from 'esbuild';
import sharp from 'sharp';
import { slowed, unfrozenJob } from '../bench/large-video/unfrozen.ts';
import { watchJob } from '../bench/large-video/watched-run.ts';
import { repositoryRoot } from '../services/setup/locations.mjs';
import { firstScreen, readDashboard, withResults } from '../test/grafana/dashboard-data.ts';
import { grafanaDataPackages } from '../test/grafana/panel-data.mjs';
import { chromiumFile, withPage } from '../test/support/chromium.ts';
import { installedPackages } from '../test/support/npm-packages.ts';
import { type Prometheus, runPrometheus } from '../test/support/prometheus.ts';

const clips = 320;
const replicas = 2;
const slowdown = 96;
/** The image shows the job after this share of its LoRA stage. */
const stageShare = 0.75;
const label = `Benchmark: ${clips} synthetic clips on ${replicas} simulated GPUs, slowed ${slowdown}×. They compute nothing, so the accuracies are meaningless. Drawn with Grafana's components.`;

const browser = chromiumFile();
if (!browser) process.exit(1);
const folder = path.resolve(process.argv[2] ?? 'out/dashboard');
await mkdir(folder, { recursive: true });
const prometheus = await runPrometheus(await recordedMetrics(), {});
const page = await writePage(await queryDashboard(prometheus).finally(prometheus.stop));
const image = await withPage(browser, page, async (shown) => {
  await shown.show({ width: 1366, height: 798 });
  await shown.evaluate('draw()');
  return shown.picture();
});
await sharp(image)
  .png({ palette: true })
  .toFile(path.join(repositoryRoot, 'docs', 'images', 'dashboard.png'));

/** Returns the folder of the Prometheus that has scraped the job. */
async function recordedMetrics(): Promise<string> {
  const recorded = (await readdir(folder)).find((name) => name.startsWith('prometheus-'));
  if (recorded) return path.join(folder, recorded);
  const model = { source: 'hf:facebook/vjepa2-vitl-fpc64-256', cut: 'block_5_add2' };
  const setup = { folder, model, clips, classes: 40, clipSeconds: 10, clipBytes: 1e6, latencyMilliseconds: 60 };
  const job = unfrozenJob('default job', slowed(setup, slowdown, replicas));
  await watchJob(job.setup, { ...job.options, replicas });
  return recordedMetrics();
}

async function queryDashboard({ server, ask }: Prometheus): Promise<object> {
  const scrapeTime = async (which: 'min' | 'max', stage: string) => {
    const times = `${which}_over_time(timestamp(thaw_coordinator_stage_info{stage="${stage}"})[1w:10s])`;
    const [found] = await ask(times);
    if (!found) throw new Error(`${folder} has no recent metrics of the stage ${stage}; remove it and try again`);
    return found;
  };
  const { value: from, metric } = await scrapeTime('min', 'head');
  const { value: start } = await scrapeTime('min', 'lora');
  const { value: end } = await scrapeTime('max', 'lora');
  const to = start + stageShare * (end - start);
  const variables = { namespace: String(metric.namespace), job: String(metric.finetunejob) };
  // A cluster's Prometheus scrapes every ten seconds.
  const look = { server, from, to, variables, stepSeconds: 10 };
  const panels = await Promise.all(firstScreen(await readDashboard('job')).map((panel) => withResults(look, panel)));
  return { label, panels, from, to };
}

async function writePage(dashboard: object): Promise<string> {
  await build({
    entryPoints: [path.join(import.meta.dirname, 'dashboard-image', 'page.jsx')],
    nodePaths: [await installedPackages([...grafanaDataPackages, '@grafana/ui@11.6.0', '@fontsource/inter@5.2.5'])],
    outdir: folder,
    bundle: true,
    // Only the code editor needs this large package.
    external: ['monaco-editor'],
    jsx: 'automatic',
    loader: { '.woff': 'empty', '.woff2': 'dataurl' },
    define: {
      global: 'window',
      'process.env.NODE_ENV': '"production"',
      'process.env': '{}',
      'window.dashboard': JSON.stringify(dashboard),
    },
  });
  const file = path.join(folder, 'page.html');
  await writeFile(
    file,
    '<!doctype html><link rel="stylesheet" href="page.css"><body style="margin: 0"><main></main><script src="page.js"></script>',
  );
  return file;
}
