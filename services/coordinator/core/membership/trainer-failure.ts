// Converts a trainer's failure report into a job failure with error code, stage, step and tensor.

import { errorCodeOf } from '@thaw/common/errors/catalogue.ts';
import type { JobFailure } from '@thaw/common/results/phase.ts';
import type { Failure__Output } from '@thaw/proto/gen/thaw/v1/Failure.ts';
import type { Member } from '../state/state.ts';

export function failureOf({ name }: Member, failure: Failure__Output): JobFailure {
  const { message, stage, step, tensor } = failure;
  const location = step > 0 || tensor !== '' ? { stage, step, ...(tensor !== '' && { tensor }) } : {};
  return { code: errorCodeOf(failure.code), message: `${name}: ${message}`, trainer: name, ...location };
}
