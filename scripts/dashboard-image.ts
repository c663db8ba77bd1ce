// Draws the README's image of the job dashboard from a Prometheus that has scraped one job (docs/monitoring.md), as of
// the job's last training step. Needs Chromium, and installs Grafana's UI packages on first use.
// Usage: `node --import tsx scripts/dashboard-image.ts http://127.0.0.1:9090 CAPTION`

import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { build } from 'esbuild';
import sharp from 'sharp';
import { repositoryRoot } from '../packages/setup/locations.mjs';
import { ask, firstScreen, readDashboard, withResults } from '../test/grafana/dashboard-data.ts';
import { grafanaDataPackages } from '../test/grafana/panel-data.mjs';
import { chromiumFile, withPage } from '../test/support/chromium.ts';
import { installedPackages } from '../test/support/npm-packages.ts';

const [server = 'http://127.0.0.1:9090', label = ''] = process.argv.slice(2);
const browser = chromiumFile();
if (!browser) process.exit(1);
const folder = path.join(repositoryRoot, 'out', 'dashboard');
await mkdir(folder, { recursive: true });
const page = await writePage(await queryDashboard());
const image = await withPage(browser, page, async (shown) => {
  await shown.show({ width: 1366, height: 798 });
  await shown.evaluate('draw()');
  return shown.picture();
});
await sharp(image)
  .png({ palette: true })
  .toFile(path.join(repositoryRoot, 'docs', 'images', 'dashboard.png'));

async function queryDashboard(): Promise<object> {
  const now = Date.now() / 1000;
  const lastDay = { server, from: now - 24 * 3600, to: now, variables: {}, stepSeconds: 10 };
  const [steps] = await ask(lastDay, { expr: 'thaw_coordinator_step' });
  const lastStep = steps?.points.at(-1)?.[1];
  const [from, to] = [steps?.points[0]?.[0], steps?.points.findLast(([, step]) => step !== lastStep)?.[0]];
  if (!steps || !from || !to) throw new Error(`${server} has no metrics of a job that trained in the last 24 hours`);
  const { namespace = '', finetunejob: job = '' } = steps.labels;
  const look = { ...lastDay, from, to, variables: { namespace, job } };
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
