// Renders the report screenshot (with Chromium) and the example predictions for the docs:
// `./thaw run examples/find-objects.yaml && node --import tsx scripts/manual-images.ts out/find-objects`

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { exampleScenes } from '@thaw/datasets/examples/scenes.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import sharp from 'sharp';
import { repositoryRoot } from '../packages/setup/locations.mjs';
import { run } from '../packages/setup/run.mjs';
import { chromiumFile, withPage } from '../test/support/chromium.ts';

const images = path.join(repositoryRoot, 'docs', 'images');
/** Test samples, whose emoji and photographs the model has not seen. */
const samples = ['0003', '0007', '0012'];
const [width, height] = [320, 240];
/** The report down to its first example predictions. */
const reportHeight = 900;

const [out = 'out/find-objects'] = process.argv.slice(2);
await drawReport(resultFiles(path.resolve(out)).page);
await drawDetections(path.resolve(out));

async function drawReport(page: string): Promise<void> {
  const browser = chromiumFile();
  if (!browser) return;
  const image = await withPage(browser, page, async (shown) => {
    await shown.show({ width: 1280, height: reportHeight });
    return shown.picture();
  });
  const { width = 0 } = await sharp(image).metadata();
  const top = sharp(image).extract({ left: 0, top: 0, width, height: reportHeight });
  await top.png({ palette: true, colours: 128 }).toFile(path.join(images, 'report.png'));
}

/** Draws the model's detections on some samples, side by side. */
async function drawDetections(model: string): Promise<void> {
  const folder = await mkdtemp(path.join(tmpdir(), 'thaw-found-'));
  const scenes = await exampleScenes(cacheDirectory(process.env));
  const files = samples.map((name) => path.join(scenes, 'test', `${name}.jpg`));
  await run(path.join(repositoryRoot, 'thaw'), ['predict', model, ...files, '--draw', folder]);
  const drawn = samples.map((name) =>
    sharp(path.join(folder, `${name}.png`))
      .resize(width, height)
      .toBuffer(),
  );
  const parts = (await Promise.all(drawn)).map((input, i) => ({ input, left: i * width, top: 0 }));
  await sharp({ create: { width: samples.length * width, height, channels: 3, background: 'white' } })
    .composite(parts)
    .jpeg({ quality: 80 })
    .toFile(path.join(images, 'found.jpg'));
  await rm(folder, { recursive: true });
}
