// The protobuf messages of TensorBoard's event files, reduced to the fields that Thaw writes.
// https://github.com/tensorflow/tensorboard/tree/master/tensorboard/compat/proto, and hparams in
// https://github.com/tensorflow/tensorboard/blob/master/tensorboard/plugins/hparams/plugin_data.proto

import protobuf from 'protobufjs';
import type { Parameters } from '../job-parameters.ts';

const root = protobuf.Root.fromJSON({
  nested: {
    Event: {
      fields: {
        wallTime: { type: 'double', id: 1 },
        step: { type: 'int64', id: 2 },
        fileVersion: { type: 'string', id: 3 },
        summary: { type: 'Summary', id: 5 },
      },
    },
    Summary: { fields: { value: { rule: 'repeated', type: 'Value', id: 1 } } },
    Value: {
      fields: {
        tag: { type: 'string', id: 1 },
        simpleValue: { type: 'float', id: 2 },
        tensor: { type: 'Tensor', id: 8 },
        metadata: { type: 'Metadata', id: 9 },
      },
    },
    Tensor: {
      fields: {
        dtype: { type: 'int32', id: 1 },
        shape: { type: 'Shape', id: 2 },
        strings: { rule: 'repeated', type: 'bytes', id: 8 },
      },
    },
    Shape: { fields: { dim: { rule: 'repeated', type: 'Dim', id: 2 } } },
    Dim: { fields: { size: { type: 'int64', id: 1 } } },
    Metadata: { fields: { plugin: { type: 'Plugin', id: 1 } } },
    Plugin: { fields: { name: { type: 'string', id: 1 }, content: { type: 'bytes', id: 2 } } },
    HParams: {
      fields: { start: { type: 'SessionStart', id: 3 }, end: { type: 'SessionEnd', id: 4 } },
    },
    SessionStart: {
      fields: {
        /** A map, which is written as a list of its entries. */
        hparams: { rule: 'repeated', type: 'Entry', id: 1 },
        startSeconds: { type: 'double', id: 5 },
      },
    },
    SessionEnd: { fields: { status: { type: 'int32', id: 1 }, endSeconds: { type: 'double', id: 2 } } },
    Entry: { fields: { key: { type: 'string', id: 1 }, value: { type: 'HParam', id: 2 } } },
    /** A subset of google.protobuf.Value. The fields are named after the `typeof` of their values. */
    HParam: {
      fields: {
        number: { type: 'double', id: 2 },
        string: { type: 'string', id: 3 },
        boolean: { type: 'bool', id: 4 },
      },
    },
  },
});
const eventMessage = root.lookupType('Event');
const hparamsMessage = root.lookupType('HParams');

interface Value {
  readonly tag: string;
  readonly simpleValue?: number;
  readonly tensor?: object;
  readonly metadata?: object;
}

export interface TimedValues {
  /** Unix time in milliseconds. */
  readonly at: number;
  readonly step: number;
  readonly values: readonly Value[];
}

/** CRC-32C's polynomial, bits reversed. */
const polynomial = 0x82f63b78;
const maskDelta = 0xa282ead8;

const table = Uint32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte;
  for (let bit = 0; bit < 8; bit++) rest = rest & 1 ? (rest >>> 1) ^ polynomial : rest >>> 1;
  return rest;
});

function encoded(event: object): Buffer {
  return framed(eventMessage.encode(eventMessage.fromObject(event)).finish());
}

/** The record that every event file starts with. */
export function firstRecord(at: number): Buffer {
  return encoded({ wallTime: at / 1000, fileVersion: 'brain.Event:2' });
}

export function valuesRecord({ at, step, values }: TimedValues): Buffer {
  return encoded({ wallTime: at / 1000, step, summary: { value: values } });
}

/** A summary value in an event file. `value` is null unless it is a scalar. */
export interface FoundValue {
  readonly tag: string;
  readonly step: number;
  readonly value: number | null;
}

export function valuesIn(file: Buffer): FoundValue[] {
  return recordsIn(file).flatMap((record) => {
    const { step = 0, summary } = eventMessage.toObject(eventMessage.decode(record), { longs: Number }) as {
      readonly step?: number;
      readonly summary?: { readonly value?: readonly Value[] };
    };
    return (summary?.value ?? []).map(({ tag, simpleValue: value = null }) => ({ tag, step, value }));
  });
}

const floatDtype = 1;
const stringDtype = 7;

export function textValue(tag: string, markdown: string): Value {
  const tensor = { dtype: stringDtype, shape: {}, strings: [Buffer.from(markdown)] };
  return { tag, tensor, metadata: { plugin: { name: 'text' } } };
}

function hparamsValue(tag: string, content: object): Value {
  const plugin = { name: 'hparams', content: hparamsMessage.encode(hparamsMessage.fromObject(content)).finish() };
  return { tag, tensor: { dtype: floatDtype, shape: { dim: [{ size: 0 }] } }, metadata: { plugin } };
}

export function parametersValue(parameters: Parameters, startedAt: number): Value {
  const hparams = Object.entries(parameters).map(([key, value]) => ({ key, value: { [typeof value]: value } }));
  return hparamsValue('_hparams_/session_start_info', { start: { hparams, startSeconds: startedAt / 1000 } });
}

export function endingValue(hasSucceeded: boolean, endedAt: number): Value {
  const status = hasSucceeded ? 1 : 2;
  return hparamsValue('_hparams_/session_end_info', { end: { status, endSeconds: endedAt / 1000 } });
}

/**
 * TFRecord framing: length, length checksum, data, data checksum. The checksums are CRC-32C, masked as in TensorFlow so
 * that nested records do not validate by chance.
 * https://www.tensorflow.org/tutorials/load_data/tfrecord#tfrecords_format_details
 */
export function maskedCrc32c(bytes: Uint8Array): number {
  let rest = 0xffffffff;
  for (const byte of bytes) rest = (table[(rest ^ byte) & 0xff] as number) ^ (rest >>> 8);
  const crc = ~rest >>> 0;
  return (((crc >>> 15) | (crc << 17)) + maskDelta) >>> 0;
}

const lengthBytes = 8;
const crcBytes = 4;
const headBytes = lengthBytes + crcBytes;

export function framed(record: Uint8Array): Buffer {
  const frame = Buffer.alloc(headBytes + record.length + crcBytes);
  frame.writeBigUInt64LE(BigInt(record.length), 0);
  frame.writeUInt32LE(maskedCrc32c(frame.subarray(0, lengthBytes)), lengthBytes);
  frame.set(record, headBytes);
  frame.writeUInt32LE(maskedCrc32c(record), headBytes + record.length);
  return frame;
}

/** Reads the complete records up to the first corrupt one. A killed writer can leave the last one truncated. */
export function recordsIn(file: Buffer): Buffer[] {
  const records: Buffer[] = [];
  for (let at = 0; at + headBytes + crcBytes <= file.length; ) {
    const length = Number(file.readBigUInt64LE(at));
    const record = file.subarray(at + headBytes, at + headBytes + length);
    const end = at + headBytes + length;
    if (end + crcBytes > file.length || maskedCrc32c(record) !== file.readUInt32LE(end)) break;
    records.push(record);
    at = end + crcBytes;
  }
  return records;
}
