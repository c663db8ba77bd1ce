import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { globPattern } from '@thaw/common/text/glob.ts';
import { tinyGraph } from '../../../test/support/fixtures/tiny-graph.ts';
import { selectionProblem, selectTrainable } from './select.ts';

const graph = tinyGraph();
const layersOf = (...patterns: string[]): string[] =>
  selectTrainable(graph, patterns).layers.map((path) => path.replace('backbone/', ''));

test('a layer glob must match the whole layer path, with * for one level and ** for several', () => {
  for (const [glob, path, matches] of [
    ['head/**', 'head/output', true],
    ['head/**', 'head/a/b', true],
    ['head/**', 'backbone/head/output', false],
    ['head/*', 'head/a/b', false],
    ['*', 'head/output', false],
    ['**', 'head/output', true],
    ['backbone/block5_*', 'backbone/block5_conv1', true],
    ['backbone/block5', 'backbone/block5_conv1', false],
    ['block5_*', 'backbone/block5_conv1', false],
    ['**/conv?', 'backbone/a/conv1', true],
    ['**/conv?', 'backbone/a/conv12', false],
    ['backbone/a.b', 'backbone/axb', false],
    ['backbone/(a|b)', 'backbone/a', false],
  ] as const) {
    assert.equal(globPattern(glob).test(path), matches, `${glob} on ${path}`);
  }
});

test('selected layers are in graph order, without duplicates or layers that have no trainable weights', () => {
  assert.deepEqual(layersOf('head/**', 'backbone/**', '**'), [
    'block1_conv',
    'block1_bn',
    'block2_conv',
    'block2_bn',
    'block3_conv',
    'head/output',
  ]);
});

test("the layer pattern last(n) selects the layers of the backbone's last n blocks", () => {
  assert.deepEqual(layersOf('last(1)'), ['block3_conv']);
  assert.deepEqual(layersOf('last(2)'), ['block2_conv', 'block2_bn', 'block3_conv']);
  assert.deepEqual(layersOf('last(3)', 'head/**').length, 6);
});

test('a trainable batch norm layer trains only gamma and beta, not its moving statistics', () => {
  assert.deepEqual(
    selectTrainable(graph, ['backbone/block1_bn']).tensors.map(({ name }) => name),
    ['backbone/block1_bn/gamma', 'backbone/block1_bn/beta'],
  );
});

test('a pattern that selects nothing is rejected with suggestions', () => {
  for (const [pattern, message] of [
    ['backbone/block3_covn', /"backbone\/block3_covn" matches no layer.*include backbone\/block3_conv,/],
    ['block1_conv', /include backbone\/block1_conv,/],
    ['backbone/*_relu', /matches no layer with trainable tensors/],
    [
      'last(0)',
      /found "last\(0\)"; expected last\(1\) to last\(3\), because the backbone has 3 blocks: block1, block2, block3/,
    ],
    ['last(4)', /found "last\(4\)"; expected last\(1\) to last\(3\)/],
    ['last(x)', /"last\(x\)" matches no layer/],
    ['block(none)', /expected one of the backbone's 3 blocks, such as block3$/],
    ['backbone/block1_rel', /include backbone\/block1_bn, \S+_(bn|conv), \S+_(bn|conv) \(/],
    ['z'.repeat(40), /include backbone\/block2_bn, backbone\/block3_conv, head\/output \(/],
  ] as const) {
    assert.throws(
      () => selectTrainable(graph, ['head/**', pattern]),
      (thrown) => {
        assert.ok(thrown instanceof ThawError && thrown.code === 'JobInvalid');
        assert.match(thrown.message, message);
        assert.equal(thrown.data.pattern, pattern);
        return true;
      },
    );
  }
});

test('a selection of trainable layers reports which of those layers are batch norm layers', () => {
  assert.deepEqual(selectTrainable(graph, ['backbone/block2_*', 'head/**']).normalizations, ['backbone/block2_bn']);
});

test('validation reports a layer pattern that asks for more blocks than the backbone has', () => {
  assert.equal(selectionProblem(graph, ['last(3)']), null);
  assert.match(selectionProblem(graph, ['last(4)']) ?? '', /^trainable: found "last\(4\)"/);
});
