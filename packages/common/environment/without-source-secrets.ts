// Removes Hub, S3 and MLflow credentials from the environment of processes that do not need them.

import { withoutMlflow } from './mlflow-environment.ts';
import { withoutS3 } from './s3-environment.ts';

export function withoutSourceSecrets(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const { HF_TOKEN: _token, HUGGING_FACE_HUB_TOKEN: _older, ...rest } = withoutS3(withoutMlflow(env));
  return rest;
}
