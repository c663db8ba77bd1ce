import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import { aPlan, aStage, JobDriver, someEvaluated } from '@thaw/coordinator/testing/builders.ts';
import type { Evaluated__Output } from '@thaw/proto/gen/thaw/v1/Evaluated.ts';
import type { EvaluatedPart__Output } from '@thaw/proto/gen/thaw/v1/EvaluatedPart.ts';
import { sparseOf } from '../../evaluation/sparse-counts.ts';
import { classesProblem } from './problems.ts';

const good = someEvaluated([0, 1], 0, 7);

type Changed = { readonly [Field in 'sums' | 'counts' | 'kept']?: EvaluatedPart__Output[Field] };

function withPart({ sums, counts, kept }: Changed): Evaluated__Output {
  const parts = good.parts.map((part) => ({
    ...part,
    sums: { ...part.sums, ...sums },
    counts: { ...part.counts, ...counts },
    kept: { ...part.kept, ...kept },
  }));
  return { ...good, parts };
}

const confidence = { confidence: sparseOf([0, 10]), confidenceRight: sparseOf([0, 7]) };
const mistake = { sample: 0, rank: 0.9, about: { truth: 0, prediction: 1 } };
const mistakes = (...samples: (typeof mistake)[]): Evaluated__Output => withPart({ kept: { mistakes: { samples } } });

const cases: readonly (readonly [string, Evaluated__Output, RegExp | null])[] = [
  ['accepts valid totals', good, null],
  [
    'rejects an empty confusion matrix',
    withPart({ counts: { confusion: sparseOf([]) } }),
    /0 samples .*confusion.*; expected 10/,
  ],
  [
    'rejects a confusion matrix cell out of range',
    withPart({ counts: { confusion: { cells: [4], counts: [10] } } }),
    /with cell 4/,
  ],
  [
    'rejects a confusion matrix that misses a sample',
    withPart({ counts: { confusion: sparseOf([7, 2]) } }),
    /part 0, which has 9 samples in/,
  ],
  [
    'rejects more top-5 hits than samples',
    withPart({ sums: { topFive: 11 * fixedPointScale } }),
    /11 of 10 .*top five/,
  ],
  [
    'rejects a missing loss sum',
    { ...good, parts: good.parts.map((part) => ({ ...part, sums: {} })) },
    /part 0, which has no sum of loss$/,
  ],
  ['rejects missing score histograms', { ...good, counts: {} }, /reported 0 positive scores; expected 10/],
  [
    'rejects a score histogram with too few entries',
    { ...good, counts: { ...good.counts, negativeScores: sparseOf([9]) } },
    /reported 9 negative scores; expected 10/,
  ],
  [
    'rejects a score for a nonexistent class',
    { ...good, counts: { ...good.counts, negativeScores: { cells: [512], counts: [10] } } },
    /negative scores with cell 512/,
  ],
  ['accepts valid confidence bins', withPart({ counts: confidence }), null],
  [
    'rejects an eleventh confidence bin',
    withPart({ counts: { confidence: { cells: [10], counts: [10] } } }),
    /confidences with cell 10/,
  ],
  [
    'rejects a wrong count of temperature-scaled confidences',
    withPart({ counts: { ...confidence, temperedConfidence: sparseOf([9]) } }),
    /has 9 confidences; expected 10/,
  ],
  [
    'rejects correct predictions in an empty confidence bin',
    withPart({ counts: { ...confidence, confidenceRight: sparseOf([1]) } }),
    /more correct/,
  ],
  [
    'accepts confidence bins in which every prediction is correct',
    withPart({ counts: { ...confidence, confidenceRight: confidence.confidence } }),
    null,
  ],
  [
    'rejects more correct predictions than samples in one confidence bin',
    withPart({ counts: { confidence: sparseOf([4, 6]), confidenceRight: sparseOf([1, 7]) } }),
    /more correct/,
  ],
  [
    'accepts a part without samples or sums',
    { parts: [{ part: 0, count: 0, badSamples: 3, sums: {}, counts: {}, kept: {} }], counts: {} },
    null,
  ],
  ['accepts mistakes with probabilities of 1 and 0', mistakes({ ...mistake, rank: 1 }, { ...mistake, rank: 0 }), null],
  ['accepts a valid retained mistake', mistakes(mistake), null],
  [
    'rejects more than eight retained mistakes',
    mistakes(...new Array<typeof mistake>(9).fill(mistake)),
    /9 samples; expected at most 8/,
  ],
  ['rejects a sample index out of range', mistakes({ ...mistake, sample: 20 }), /invalid .*"sample":20/],
  ['rejects a true class out of range', mistakes({ ...mistake, about: { truth: 2, prediction: 1 } }), /invalid/],
  ['rejects a predicted class out of range', mistakes({ ...mistake, about: { truth: 0, prediction: 2 } }), /invalid/],
  ['rejects a probability below 0', mistakes({ ...mistake, rank: -0.5 }), /invalid/],
  [
    'rejects a mistake whose prediction is correct',
    mistakes({ ...mistake, about: { truth: 1, prediction: 1 } }),
    /invalid/,
  ],
  ['rejects a probability of NaN', mistakes({ ...mistake, rank: Number.NaN }), /invalid/],
  ['rejects a probability above 1', mistakes({ ...mistake, rank: 1.5 }), /invalid/],
];

describe("validation of a trainer's classification evaluation report", () => {
  for (const [name, evaluated, said] of cases) {
    it(name, () => {
      const problem = classesProblem(evaluated, { outputs: 2, samples: 20, temperatures: [] });
      if (said === null) assert.equal(problem, null);
      else assert.match(problem ?? 'nothing wrong', said);
    });
  }

  it('rejects a report that lacks the loss for one of the calibration temperatures', () => {
    const expected = { outputs: 2, samples: 20, temperatures: [1, 2] };
    assert.match(
      classesProblem(withPart({ sums: { crossEntropy0: 1 } }), expected) ?? '',
      /has no sum of crossEntropy1$/,
    );
    assert.equal(classesProblem(withPart({ sums: { crossEntropy0: 1, crossEntropy1: 0 } }), expected), null);
  });

  it('fails the job if a report has an out-of-range sample index, and names the trainer', () => {
    const play = new JobDriver(aPlan({ replicas: 1, stages: [aStage({ steps: 4 })] })).gather(1).reportAll();
    const [[from, report] = assert.fail('no report')] = play.reports();
    const { parts = [], counts = {} } = report.evaluated ?? {};
    const kept = { mistakes: { samples: [{ ...mistake, sample: 20 }] } };
    const evaluated = { parts: parts.map((part) => ({ ...part, kept })), counts };
    play.dispatch({ kind: 'report', from, report: { ...report, evaluated } });
    assert.equal(play.state.failure?.code, 'ProtocolViolation');
    assert.match(play.state.failure?.message ?? '', /^trainer-0 reported part 0, .*invalid sample/);
  });
});
