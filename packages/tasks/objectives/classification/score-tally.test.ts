import assert from 'node:assert/strict';
import { it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { partsProblem, sumEvaluated } from '../../evaluation/evaluation-sums.ts';
import { denseOf, sparseOfMap } from '../../evaluation/sparse-counts.ts';
import { metricsOf } from './metrics.ts';
import { classesProblem } from './problems.ts';
import { scoreBin, scoreBins } from './score-bins.ts';
import { scoreTally } from './tally.ts';

it('the AUC histogram counts a sample as a positive for its class and a negative for all others', () => {
  const tally = scoreTally(3);
  tally.add(Float32Array.of(0.25, 0.5, 0.25), 1);
  tally.add(Float32Array.of(0.25, 0, 1), 2);
  const dense = new Float64Array(3 * scoreBins);
  dense[scoreBin(0.25)] = 2;
  dense[scoreBins] = 1;
  dense[2 * scoreBins + scoreBin(0.25)] = 1;
  assert.deepEqual(denseOf(tally.negatives, dense.length), dense);
  assert.deepEqual(tally.positives, {
    cells: [scoreBins + scoreBin(0.5), 2 * scoreBins + scoreBin(1)],
    counts: [1, 1],
  });
});

/** The worst case for its size: one member has all 64 parts, and every class has scores of every size. */
function evaluationOf(classes: number, samplesInPart: number) {
  const stream = keyedStream(1, 'initialise', 'scores');
  const tally = scoreTally(classes);
  const scores = new Float32Array(classes);
  const parts = Array.from({ length: 64 }, (_, part) => {
    const confusion = new Map<number, number>();
    for (let i = 0; i < samplesInPart; i++) {
      for (let c = 0; c < classes; c++) scores[c] = 2 ** (-20 * stream.uniform());
      const truth = Math.floor(stream.uniform() * classes);
      const cell = truth * classes + Math.floor(stream.uniform() * classes);
      confusion.set(cell, (confusion.get(cell) ?? 0) + 1);
      tally.add(scores, truth);
    }
    const counts = { confusion: sparseOfMap(confusion) };
    return { part, count: samplesInPart, badSamples: 0, sums: { loss: 7, topFive: 3 }, counts, kept: {} };
  });
  return { parts, counts: { positiveScores: tally.positives, negativeScores: tally.negatives } };
}

it("a trainer's evaluation report stays under 2 MB even with 1,000 classes", (context) => {
  const classes = 1000;
  const evaluated = evaluationOf(classes, blockSize);
  const { requestSerialize, requestDeserialize } = thawProto().Session.service.Open;
  const start = performance.now();
  const bytes = requestSerialize({ report: { term: 1, revision: 1, evaluated } });
  const received = requestDeserialize(bytes).report?.evaluated ?? assert.fail('no evaluation came through');
  const encoded = performance.now();
  const partOwners = evaluated.parts.map(() => 0);
  assert.equal(partsProblem(received, { member: 0, partOwners }), null);
  assert.equal(classesProblem(received, { outputs: classes, samples: 64 * blockSize, temperatures: [] }), null);
  const metrics = metricsOf(sumEvaluated([received]), classes);
  const summed = performance.now();
  assert.deepEqual(received, evaluated);
  assert.equal(metrics.count, 64 * blockSize);
  assert.ok(bytes.length < 2e6, `${bytes.length} bytes`);
  const [coding, summing] = [encoded - start, summed - encoded].map((taken) => `${taken.toFixed(0)} ms`);
  context.diagnostic(`${(bytes.length / 1e6).toFixed(2)} MB, coded in ${coding}, checked and summed in ${summing}`);
});
