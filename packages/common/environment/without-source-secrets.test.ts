import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withoutSourceSecrets } from './without-source-secrets.ts';

test("S3, Hugging Face and MLflow secrets are removed from a child process's environment", () => {
  const secrets = { HF_TOKEN: 'token', HUGGING_FACE_HUB_TOKEN: 'token', AWS_SECRET_ACCESS_KEY: 'key' };
  const env = { PATH: '/bin', ...secrets, MLFLOW_TRACKING_URI: 'https://user:word@host' };
  assert.deepEqual(withoutSourceSecrets(env), { PATH: '/bin' });
});
