import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { capturedWorld } from '../../testing/captured-world.ts';
import { examplesOf } from './example-files.ts';

it("an upload includes a job's example datasets and weights, unless they ship in the container image", async (context) => {
  const cwd = await temporaryFolder(context);
  const [list, weights] = ['examples/licences-v1/licences.csv', 'examples/vgg16-imagenet-v1/vgg16.safetensors'];
  await writeFiles(cwd, { [list]: 'path,family\n', [weights]: '' });
  const spec = {
    model: { source: 'builtin:vgg16', weights: { source: 'example:vgg16-imagenet' } },
    data: { source: 'example:mnist-digits' },
    retention: { source: 'example:licences' },
  };
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  const examples = await examplesOf(world, parseJobFile(aTinyJob({ spec }), 'job.yaml'));
  assert.deepEqual(
    examples.map(({ source, folder, files }) => [
      source,
      folder,
      ...files.map(({ path, bytes }) => `${path} ${bytes}`),
    ]),
    [
      ['example:licences', 'cache/examples/licences-v1', `cache/${list} 12`],
      ['example:vgg16-imagenet', 'cache/examples/vgg16-imagenet-v1', `cache/${weights} 0`],
    ],
  );
});
