import assert from 'node:assert/strict';
import { test } from 'node:test';
import { s3Environment, withoutS3 } from './s3-environment.ts';

const none = {
  accessKeyId: undefined,
  secretAccessKey: undefined,
  sessionToken: undefined,
  region: undefined,
  endpoint: undefined,
  addressingStyle: undefined,
};

for (const [what, env, expected] of [
  ['no credentials, region or endpoint', { AWS_PROFILE: 'work' }, {}],
  [
    'credentials',
    { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key', AWS_SESSION_TOKEN: 'token' },
    { accessKeyId: 'id', secretAccessKey: 'key', sessionToken: 'token' },
  ],
  ['a key with a trailing newline', { AWS_ACCESS_KEY_ID: 'id\n' }, { accessKeyId: 'id' }],
  ['empty variables', { AWS_ACCESS_KEY_ID: '', AWS_REGION: '', AWS_ENDPOINT_URL: '' }, {}],
  ['a region', { AWS_REGION: 'eu-west-1', AWS_DEFAULT_REGION: 'us-west-2' }, { region: 'eu-west-1' }],
  ['the default region', { AWS_DEFAULT_REGION: 'us-west-2' }, { region: 'us-west-2' }],
  [
    'the S3-specific endpoint before the global endpoint',
    { AWS_ENDPOINT_URL_S3: 'http://a', AWS_ENDPOINT_URL: 'http://b' },
    { endpoint: 'http://a' },
  ],
  ['the global endpoint', { AWS_ENDPOINT_URL: 'http://b' }, { endpoint: 'http://b' }],
  ['the addressing style', { AWS_S3_ADDRESSING_STYLE: 'virtual' }, { addressingStyle: 'virtual' }],
] as const) {
  test(`S3 settings are read from the environment: ${what}`, () =>
    assert.deepEqual(s3Environment(env), { ...none, ...expected, variables: env }));
}

test('AWS variables are removed from the environment of child processes that do not use S3', () => {
  const aws = {
    AWS_ACCESS_KEY_ID: 'id',
    AWS_SECRET_ACCESS_KEY: 'key',
    AWS_ENDPOINT_URL_S3: 'http://a',
    AWS_PROFILE: 'a',
  };
  assert.deepEqual(withoutS3({ PATH: '/bin', MY_AWS_NOTE: 'a', ...aws }), { PATH: '/bin', MY_AWS_NOTE: 'a' });
});
