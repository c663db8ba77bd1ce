// Reads a single conversation record in tests.

import type { Turn } from '@thaw/tasks/modalities/texts/conversation.ts';
import { InputLedger } from '../formats/accounting/input-ledger.ts';
import { conversationReader } from '../formats/conversations/read-conversation.ts';

/** Throws DataInvalid. */
export function parseConversation(record: object, ledger = new InputLedger()): readonly Turn[] {
  return conversationReader()({ ...record }, { ledger, location: 'a.jsonl:1' }) ?? [];
}
