// Error responses in the format of the OpenAI API, which its clients map to exceptions.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { isTooLong } from '@thaw/tasks/modalities/texts/chat-prompt.ts';
import { errorResponse, type HttpResponse } from '../http-responses.ts';

/** A request field is invalid or unsupported. */
export class InvalidField extends ThawError {
  readonly field: string;
  /** The OpenAI error code. */
  readonly mistake: 'invalid_value' | 'unsupported_parameter';

  constructor(field: string, message: string, mistake: InvalidField['mistake'] = 'invalid_value') {
    super('DataInvalid', `${field}: ${message}`);
    this.field = field;
    this.mistake = mistake;
  }
}

/** Whether a path belongs to the OpenAI-compatible API. */
export function isOpenAiPath(path: string): boolean {
  return path.startsWith('/v1/');
}

export function chatErrorResponse(error: ThawError): HttpResponse {
  const { status } = errorResponse(error);
  if (error instanceof InvalidField)
    return chatError(status, error.message, { param: error.field, code: error.mistake });
  const why = isTooLong(error) ? { param: 'messages', code: 'context_length_exceeded' } : { code: error.code };
  return chatError(status, error.message, why);
}

export function chatError(status: number, message: string, why: { param?: string; code?: string } = {}): HttpResponse {
  const { param = null, code = null } = why;
  const type = status < 500 ? 'invalid_request_error' : 'server_error';
  return { status, body: { error: { message, type, param, code } } };
}
