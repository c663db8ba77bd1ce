// Writes entities as a class for every token, in the form that transformers' networks have: O for none, B- for the
// first token of an entity and I- for the others.

/** The tag of a token that belongs to no entity. */
export const outside = 'O';

/** The classes of a network, in the order of its outputs. */
export function tagsOf(types: readonly string[]): string[] {
  return [outside, ...types.flatMap((type) => [`B-${type}`, `I-${type}`])];
}

/** The names of the kinds of entities that a network's classes tell apart. */
export function typesIn(tags: readonly string[]): string[] {
  return tags.filter((tag) => tag.startsWith('B-')).map(typeName);
}

/** The kind of entity that a tag is of; -1 where it is of none. */
export function typeOf(tag: number): number {
  return tag === 0 ? -1 : (tag - 1) >> 1;
}

export function tagOf(type: number, isFirst: boolean): number {
  return 1 + 2 * type + (isFirst ? 0 : 1);
}

/** The name of an entity's kind: `PER` of `B-PER`. */
export function typeName(tag: string): string {
  return tag.slice(2);
}

export interface Entity {
  readonly type: number;
  /** Where the entity begins in the list of tags; `end` is the place after it. */
  readonly start: number;
  readonly end: number;
}

/** The entities that tags spell out. An I- after another kind begins an entity, as conlleval reads it. */
export function entitiesIn(tags: readonly number[]): Entity[] {
  const found: Entity[] = [];
  let open: { type: number; start: number } | null = null;
  for (const [place, tag] of [...tags, 0].entries()) {
    const type = typeOf(tag);
    const goesOn = open !== null && type === open.type && tag !== tagOf(type, true);
    if (goesOn) continue;
    if (open) found.push({ ...open, end: place });
    open = type < 0 ? null : { type, start: place };
  }
  return found;
}
