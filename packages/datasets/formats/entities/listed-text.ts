// Types returned by the NER readers. Entities have their offsets as listed; align-entities.ts aligns them with the text.

import type { OffsetConvention } from '@thaw/common/text/characters.ts';
import type { RecordRoles } from '../records/record-roles.ts';

export interface ListedEntity {
  /** The classes that the file assigns to this span. */
  readonly classes: readonly [string, ...string[]];
  /** The 0-based offset of the entity's first character; `end` is exclusive. */
  readonly start: number;
  readonly end: number;
  /** The entity's text, if the file includes it. */
  readonly text?: string;
}

export interface ListedText extends RecordRoles {
  /** The 1-based line on which the text starts. */
  readonly line: number;
  readonly text: string;
  readonly names: readonly ListedEntity[];
  /** The offset unit that the file's format suggests. */
  readonly counting: OffsetConvention;
}
