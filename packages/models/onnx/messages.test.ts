import assert from 'node:assert/strict';
import { test } from 'node:test';
import { attributeMessage, encoded, type MessageName } from './messages.ts';

// Thaw's own reader ignores these fields, but runtimes need them. The bytes follow from onnx.proto.
const hexOf = (message: MessageName, content: object): string => Buffer.from(encoded(message, content)).toString('hex');

test('an encoded ONNX attribute declares its type, such as float or int', () => {
  const ends = [{ float: 1 }, 1, [1]].map((value) =>
    hexOf('Graph', { nodes: [{ attribute: [attributeMessage('a', value)] }] }).slice(-6),
  );
  assert.deepEqual(ends, ['a00101', 'a00102', 'a00107']);
});

test('ONNX messages are encoded with the protobuf field numbers of the ONNX specification', () => {
  assert.equal(hexOf('Model', { irVersion: 8 }), '0808');
  assert.equal(hexOf('Tensor', { dataLocation: 1 }), '7001');
  const inputs = [{ type: { tensor: { shape: { dims: [{ name: 'n' }] } } } }];
  assert.equal(hexOf('Graph', { name: 'g', inputs }), '120167' + '5a0b12090a0712050a03' + '12016e');
});
