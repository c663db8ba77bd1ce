import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { chatErrorResponse } from './chat-errors.ts';

test('the chat endpoint maps an internal error to an OpenAI server_error with status 500', () => {
  assert.deepEqual(chatErrorResponse(new ThawError('Internal', 'x is undefined')), {
    status: 500,
    body: { error: { message: 'x is undefined', type: 'server_error', param: null, code: 'Internal' } },
  });
});
