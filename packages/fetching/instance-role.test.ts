import assert from 'node:assert/strict';
import { test } from 'node:test';
import { folderWith, temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { limitInstanceRole, mayQueryMetadata } from './s3-keys.ts';

test('the EC2 metadata service is queried only on an EC2 machine or if an environment variable enables it', async (context) => {
  const firmware = await temporaryFolder(context);
  const may = (variables: NodeJS.ProcessEnv) => mayQueryMetadata(variables, firmware);
  assert.deepEqual([await may({}), await may({ AWS_EC2_METADATA_SERVICE_ENDPOINT: 'http://own' })], [false, true]);
  const variables: NodeJS.ProcessEnv = {};
  await limitInstanceRole(variables, firmware);
  assert.equal(variables.AWS_EC2_METADATA_DISABLED, 'true');
  await writeFiles(firmware, { board_asset_tag: 'i-0123456789abcdef0\n' });
  assert.equal(await may({}), true);
  const told = ['true', 'TRUE', 'false', 'False', ''].map((disabled) => may({ AWS_EC2_METADATA_DISABLED: disabled }));
  assert.deepEqual(await Promise.all(told), [false, false, true, true, true]);
});

test('a machine is detected as an EC2 instance if its firmware information says "Amazon EC2"', async (context) => {
  for (const file of ['sys_vendor', 'chassis_asset_tag']) {
    const firmware = await folderWith(context, { [file]: 'Amazon EC2\n' });
    assert.equal(await mayQueryMetadata({}, firmware), true, file);
  }
});
