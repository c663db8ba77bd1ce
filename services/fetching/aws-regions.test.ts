import assert from 'node:assert/strict';
import { test } from 'node:test';
import { s3Bucket } from './s3-server.ts';

for (const [region, host] of [
  ['us-east-1', 's3.us-east-1.amazonaws.com'],
  ['us-gov-west-1', 's3.us-gov-west-1.amazonaws.com'],
  ['cn-north-1', 's3.cn-north-1.amazonaws.com.cn'],
  ['eusc-de-east-1', 's3.eusc-de-east-1.amazonaws.eu'],
  ['eu-isoe-west-1', 's3.eu-isoe-west-1.cloud.adc-e.uk'],
  ['us-iso-east-1', 's3.us-iso-east-1.c2s.ic.gov'],
  ['us-isob-east-1', 's3.us-isob-east-1.sc2s.sgov.gov'],
  ['us-isof-south-1', 's3.us-isof-south-1.csp.hci.ic.gov'],
] as const) {
  test(`a bucket of ${region} is asked for at ${host}`, () => {
    assert.equal(s3Bucket('models', { region }).url.href, `https://models.${host}/`);
  });
}
