import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parse } from 'yaml';
import { folderWith, temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { capturedWorld } from '../../testing/captured-world.ts';
import { k8sCommand } from './k8s.ts';

it('k8s manifest expands a shorthand job file into a full FineTuneJob resource', async (context) => {
  const cwd = await folderWith(context, {
    'no.yaml': 'task: imageClassification\nmodel: hf:timm/resnet18.a1_in1k\ndata: photos\n',
  });
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  await k8sCommand(world).parseAsync(['manifest', 'no.yaml', '--set', 'trainers.replicas=3'], { from: 'user' });
  const { kind, metadata, spec } = parse(world.stdoutText(), { version: '1.1' });
  assert.deepEqual(
    [kind, metadata.name, spec.data.source, spec.trainers.replicas],
    ['FineTuneJob', 'no', 'file:photos', 3],
  );
});

it('k8s manifest rejects a data source outside the job folder', async (context) => {
  const cwd = await temporaryFolder(context);
  const stages = '[{name: a, trainable: &head [head/**], epochs: 1}, {name: b, trainable: *head, epochs: 1}]';
  const job = `task: imageClassification\nmodel: hf:timm/resnet18.a1_in1k\ntrain: {schedule: {stages: ${stages}}}\n`;
  await writeFiles(cwd, { 'job.yaml': `${job}data: photos\n`, 'outside.yaml': `${job}data: ../photos\n` });
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  const print = (file: string) => k8sCommand(world).parseAsync(['manifest', file], { from: 'user' });
  await print('job.yaml');
  assert.equal(world.stdoutText().match(/- head\/\*\*$/gm)?.length, 2);
  await assert.rejects(print('outside.yaml'), {
    code: 'JobInvalid',
    message: /^outside\.yaml:4:7: .*\.\.\/photos is outside/,
  });
});
