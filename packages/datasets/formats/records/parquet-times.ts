// Finds the columns of a Parquet file that hold times of day or durations, which are stored as counts of a unit. Parquet
// has no type for durations. Only the Arrow schema that pyarrow stores in the file tells them from plain integers.

import type { FileMetaData, SchemaTree } from 'hyparquet';

const unitsPerSecond: Readonly<Record<string, number>> = { MILLIS: 1e3, MICROS: 1e6, NANOS: 1e9 };

/** The units per second of each such top-level column, by name. */
export function timeUnitsOf(metadata: FileMetaData, columns: readonly SchemaTree[]): Map<string, number> {
  const times = columns.flatMap(({ element: { name, logical_type: logical, converted_type: converted } }) => {
    const unit = logical?.type === 'TIME' ? logical.unit : /^TIME_(\w+)$/.exec(converted ?? '')?.[1];
    const perSecond = unitsPerSecond[unit ?? ''];
    return perSecond ? [[name, perSecond] as const] : [];
  });
  const schema = metadata.key_value_metadata?.find(({ key }) => key === 'ARROW:schema')?.value;
  return new Map([...times, ...(schema ? arrowDurations(Buffer.from(schema, 'base64')) : [])]);
}

export function inSeconds(count: unknown, perSecond: number): unknown {
  return typeof count === 'bigint' || typeof count === 'number' ? Number(count) / perSecond : count;
}

/** Field numbers and values from Message.fbs and Schema.fbs of the Arrow format. */
const arrow = { header: 2, fields: 1, name: 0, typeKind: 2, type: 3, unit: 0, duration: 18, defaultUnit: 1 } as const;

/** Reads the FlatBuffers message of an Arrow schema. A message that is not one has no durations. */
function arrowDurations(message: Buffer): (readonly [string, number])[] {
  const follow = (at: number): number => at + message.readUInt32LE(at);
  /** The position of a table's field; 0 if it has its default value. */
  const fieldOf = (table: number, field: number): number => {
    const layout = table - message.readInt32LE(table);
    const offset = 4 + 2 * field < message.readUInt16LE(layout) ? message.readUInt16LE(layout + 4 + 2 * field) : 0;
    return offset && table + offset;
  };
  try {
    // The message follows a continuation marker and its length.
    const fields = follow(fieldOf(follow(fieldOf(follow(8), arrow.header)), arrow.fields));
    const durations: (readonly [string, number])[] = [];
    for (let i = 0; i < message.readUInt32LE(fields); i++) {
      const field = follow(fields + 4 + 4 * i);
      if (message[fieldOf(field, arrow.typeKind)] !== arrow.duration) continue;
      const [name, unit] = [
        follow(fieldOf(field, arrow.name)),
        fieldOf(follow(fieldOf(field, arrow.type)), arrow.unit),
      ];
      const perSecond = 1000 ** (unit ? message.readInt16LE(unit) : arrow.defaultUnit);
      durations.push([message.toString('utf8', name + 4, name + 4 + message.readUInt32LE(name)), perSecond]);
    }
    return durations;
  } catch {
    return [];
  }
}
