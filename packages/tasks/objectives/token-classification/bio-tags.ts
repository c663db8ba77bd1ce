// The BIO (IOB2) tagging scheme used by transformers models: B- starts an entity, I- continues it, and O is outside.

/** The tag of a token that belongs to no entity. */
export const outside = 'O';

/** Returns the tag names in output order. */
export function tagsOf(types: readonly string[]): string[] {
  return [outside, ...types.flatMap((type) => [`B-${type}`, `I-${type}`])];
}

/** Returns the entity types in a list of tag names. */
export function typesIn(tags: readonly string[]): string[] {
  return tags.filter((tag) => tag.startsWith('B-')).map(typeName);
}

/** Returns a tag's entity type, or -1 for O. */
export function typeOf(tag: number): number {
  return tag === 0 ? -1 : (tag - 1) >> 1;
}

export function tagOf(type: number, isFirst: boolean): number {
  return 1 + 2 * type + (isFirst ? 0 : 1);
}

/** Returns the entity type of a tag name: `PER` for `B-PER`. */
export function typeName(tag: string): string {
  return tag.slice(2);
}

export interface Entity {
  readonly type: number;
  /** The index of the entity's first tag; `end` is exclusive. */
  readonly start: number;
  readonly end: number;
}

/** Decodes tags to entities. As in conlleval, an I- tag after a different type starts a new entity. */
export function entitiesIn(tags: readonly number[]): Entity[] {
  const found: Entity[] = [];
  let open: { type: number; start: number } | null = null;
  for (const [position, tag] of [...tags, 0].entries()) {
    const type = typeOf(tag);
    const continues = open !== null && type === open.type && tag !== tagOf(type, true);
    if (continues) continue;
    if (open) found.push({ ...open, end: position });
    open = type < 0 ? null : { type, start: position };
  }
  return found;
}
