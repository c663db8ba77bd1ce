import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { smallHub } from '@thaw/fetching/hub/testing/small-hub.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { compareCommand } from './model-compare.ts';

const cases: readonly [readonly string[], RegExp][] = [
  [['--folds', '1'], /found "1"; expected an integer from 2 to 20/],
  [['model', 'modle'], /^file:modle does not exist/],
  [['model', 'timm/resnet18.a1_in1k'], / hf:timm\/resnet18\.a1_in1k$/],
  [['model', 'hf:resnet18'], /found "hf:resnet18"; expected hf:OWNER\/NAME/],
  [['model', '--samples', '4'], /--samples: found 4 for 3 classes; expected at least 6/],
  [
    ['--set', 'task=imageTagging', '--set', 'output.metric=loss'],
    /spec\.task: found imageTagging; expected one of imageClassification, .*sweep/,
  ],
];

it('thaw model compare rejects invalid arguments before computing any features', async (context) => {
  const cwd = await temporaryFolder(context);
  const cacheDirectory = path.join(cwd, 'cache');
  await writeTinyJob(cwd);
  for (const [args, message] of cases) {
    const command = compareCommand(capturedWorld({ cwd, cacheDirectory }));
    command.exitOverride().configureOutput({ writeErr: () => undefined });
    await assert.rejects(command.parseAsync(['job.yaml', ...args], { from: 'user' }), { message });
  }
  assert.ok(!(await readdir(cacheDirectory).catch((): string[] => [])).includes('features'));
});

it('thaw model compare rejects an unsupported Hub model before downloading its weights', async (context) => {
  const cwd = await temporaryFolder(context);
  await writeTinyJob(cwd);
  const config = Buffer.from(JSON.stringify({ architecture: 'unheard_of' }));
  const hub = await smallHub({ 'config.json': config, 'model.safetensors': Buffer.alloc(2000) });
  context.after(() => hub.close());
  const world = { ...capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') }), hub: { endpoint: hub.endpoint } };
  // The first model would be refused too, but only when it is opened.
  const comparing = compareCommand(world).parseAsync(['job.yaml', 'absent', 'hf:owner/net'], { from: 'user' });
  await assert.rejects(comparing, { code: 'NotSupported', message: /^hf:owner\/net: found unheard_of; expected/ });
  assert.ok(!hub.asked.some((request) => request.includes('model.safetensors')));
});

it('thaw model compare accepts 2 to 20 folds', async (context) => {
  const cwd = await temporaryFolder(context);
  for (const [folds, code] of [
    ['2', 'SourceNotFound'],
    ['20', 'SourceNotFound'],
    ['21', 'commander.invalidArgument'],
    ['2.5', 'commander.invalidArgument'],
  ] as const) {
    const command = compareCommand(capturedWorld({ cwd, cacheDirectory: cwd }));
    command.exitOverride().configureOutput({ writeErr: () => undefined });
    await assert.rejects(command.parseAsync(['gone.yaml', '--folds', folds], { from: 'user' }), { code });
  }
});

it('thaw model compare fits its results to the terminal width', async (context) => {
  const cwd = await temporaryFolder(context);
  const spec = {
    trainers: { engine: 'cpu' },
    train: { schedule: { stages: [{ name: 'head', trainable: ['head/**'], epochs: 1 }] } },
  };
  await writeTinyJob(cwd, { images: { perClass: 10, classes: ['a', 'b'], size: 8 }, changes: { spec } });
  let isStopped = false;
  scriptedModels(context, {
    computeFeatures({ subject: { refs } }) {
      if (isStopped) return new Promise(() => process.emit('SIGINT', 'SIGINT'));
      return { features: { rows: refs.map(() => Float32Array.of(1)), computed: 0, sampleSeconds: 0.25 } };
    },
  });
  const compare = async () => {
    const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache') });
    Object.assign(world.stdout, { isTTY: true, columns: 66 });
    await compareCommand(world).parseAsync(['job.yaml', 'model', '--folds', '2'], { from: 'user' });
    return world;
  };
  const text = (await compare()).stdoutText();
  assert.match(text, /\n {2}thaw run job\.yaml\n$/);
  assert.doesNotMatch(text, /.{67}/);
  isStopped = true;
  const world = await compare();
  assert.match(world.stderrText(), /\nstopped; .*resume.*\n$/);
  assert.deepEqual([world.stdoutText(), world.status()], ['', 130]);
});
