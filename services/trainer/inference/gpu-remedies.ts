// Rewords GPU errors for inference commands. The engine's own messages name settings of a training job.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';

const onCpu = 'use --gpus 0 to run on the CPU';

export function withInferenceRemedy(error: ThawError): ThawError {
  const { code, data } = error;
  if (code === 'GpuOutOfMemory') {
    return new ThawError(
      code,
      `the GPU ran out of memory; stop other processes that use it (see nvidia-smi), or ${onCpu}`,
    );
  }
  if (code !== 'EngineUnavailable' || !('reason' in data)) return error;
  const reason = data.reason ? ` (${data.reason})` : '';
  return new ThawError(code, `TensorFlow sees no GPU${reason}; see \`thaw doctor\`, or ${onCpu}`);
}
