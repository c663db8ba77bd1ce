// Runs an exported model in a real browser. transformers.js loads its folder as docs/results.md describes, and the top
// class must match `thaw predict`. Probabilities differ slightly because browsers use their own resize filters. Needs a
// run with `output: {formats: [onnx]}`, and downloads 700 MB from npm. `--pipeline image-segmentation`, or another
// transformers.js pipeline, prints that pipeline's output.
// Usage: `node --import tsx test/parity/exports/browser.check.ts out/digits examples/pictures/seven.png`

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { cacheDirectory } from '../../../packages/setup/locations.mjs';
import { chromiumFile, type Page, withPage } from '../../support/chromium.ts';
import { runThaw } from '../../support/thaw-process.ts';

const packages = ['@huggingface/transformers@4.3.2'];
const library = 'node_modules/@huggingface/transformers';
const waitMilliseconds = 120_000;

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { pipeline: { type: 'string', default: 'image-classification' }, packages: { type: 'string' } },
});
const [out = 'out/digits', ...inputs] = positionals;
const browser = chromiumFile();
assert.ok(browser && inputs.length > 0, 'expected a browser on PATH, and OUT FILE… or OUT TEXT…');
const isOfImages = values.pipeline.startsWith('image');
const fetched = values.packages ?? (await mkdtemp(path.join(tmpdir(), 'thaw-browser-')));

/** The page of docs/results.md, with the library from this machine. */
const page = `<!doctype html><script type="module">
  import { env, pipeline } from '/library/dist/transformers.min.js';
  env.backends.onnx.wasm.wasmPaths = '/runtime/';
  [env.allowLocalModels, env.allowRemoteModels] = [true, false];
  env.localModelPath = '/out/';
  const masks = (_, value) => (value?.channels ? value.data.reduce((sum, one) => sum + one / 255, 0) / value.data.length : value);
  const ask = async () => {
    const model = await pipeline('${values.pipeline}', 'model', { subfolder: '', dtype: 'fp32' });
    return model(...${JSON.stringify(isOfImages ? inputs.map((_, i) => `/input/${i}`) : inputs)});
  };
  ask().then((said) => { window.said = JSON.stringify(said, masks); }, (error) => { window.said = String(error.stack); });
</script>`;

const types: Readonly<Record<string, string>> = {
  '.js': 'text/javascript',
  '.mjs': 'text/javascript',
  '.wasm': 'application/wasm',
};
const server = createServer(async (request, answer) => {
  const [, place = '', ...rest] = decodeURI(request.url ?? '/').split('/');
  if (place === '') return answer.setHeader('content-type', 'text/html').end(page);
  // npm installs the runtime next to the library or nested inside it.
  const runtime = [`${library}/node_modules`, 'node_modules'].map((at) =>
    path.join(fetched, at, 'onnxruntime-web', 'dist'),
  );
  const roots: Readonly<Record<string, string>> = {
    library: path.join(fetched, library),
    runtime: runtime.find((folder) => existsSync(folder)) ?? '',
    out,
  };
  const file = place === 'input' ? (inputs[Number(rest[0])] ?? '') : path.join(roots[place] ?? '', ...rest);
  const bytes = await readFile(file).catch(() => null);
  answer.statusCode = bytes ? 200 : 404;
  answer.setHeader('content-type', types[path.extname(file)] ?? 'application/octet-stream').end(bytes);
});

try {
  if (!values.packages)
    execFileSync('npm', ['install', '--ignore-scripts', '--silent', '--prefix', fetched, ...packages]);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const said = await withPage(browser, `http://127.0.0.1:${port}/`, answered);
  console.log(said);
  if (values.pipeline === 'image-classification') await compare(JSON.parse(said) as { readonly label: string }[]);
} finally {
  server.close();
  if (!values.packages) await rm(fetched, { recursive: true });
}

async function answered(opened: Page): Promise<string> {
  for (let waited = 0; waited < waitMilliseconds; waited += 200) {
    const said = await opened.evaluate<string | null>('window.said ?? null');
    if (said !== null) return said;
    await delay(200);
  }
  return assert.fail(`no prediction; ${opened.complaints.join('\n')}`);
}

async function compare([best]: readonly { readonly label: string }[]): Promise<void> {
  const env = { THAW_CACHE: cacheDirectory(process.env) };
  const { stdout, said } = await runThaw(['predict', out, inputs[0] as string, '--json'], { cwd: process.cwd(), env });
  assert.ok(stdout, said);
  assert.equal(best?.label, JSON.parse(stdout).label);
}
