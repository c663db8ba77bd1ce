// Reads any protobuf message as its numbered fields, to look into exported files without the code that writes them.

export type Field = number | Uint8Array;
export type Fields = (field: number) => readonly Field[];

export function fieldsOf(message: Uint8Array): Fields {
  const bytes = Buffer.from(message.buffer, message.byteOffset, message.length);
  const found = new Map<number, Field[]>();
  let at = 0;
  const varint = (): number => {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = bytes.readUInt8(at++);
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return Number(BigInt.asIntN(64, value));
    }
  };
  while (at < bytes.length) {
    const key = varint();
    const [field, type] = [key >> 3, key & 7];
    let value: Field;
    if (type === 0) value = varint();
    else {
      const length = type === 2 ? varint() : type === 5 ? 4 : 8;
      value = bytes.subarray(at, at + length);
      at += length;
    }
    found.set(field, [...(found.get(field) ?? []), value]);
  }
  return (field) => found.get(field) ?? [];
}

export const textsOf = (fields: readonly Field[]): string[] =>
  fields.map((one) => Buffer.from(one as Uint8Array).toString());

export const messagesOf = (fields: readonly Field[]): Fields[] => fields.map((one) => fieldsOf(one as Uint8Array));

export const floatOf = (field: Field | undefined): number => Buffer.from(field as Uint8Array).readFloatLE();

/** Returns the integers of a repeated field, packed or not. */
export function numbersOf(fields: readonly Field[]): number[] {
  return fields.flatMap((one) => {
    if (typeof one === 'number') return [one];
    const numbers: number[] = [];
    // A packed list is a message without keys: a key of field 1 before each number makes it one.
    for (let at = 0; at < one.length; ) {
      let end = at;
      while ((one[end] as number) >= 128) end += 1;
      numbers.push(fieldsOf(Uint8Array.of(8, ...one.subarray(at, end + 1)))(1)[0] as number);
      at = end + 1;
    }
    return numbers;
  });
}
