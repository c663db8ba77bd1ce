// OUT/README.md: the model card, for people who receive the model without having trained it. It has no samples, file
// names or local paths.

import { markdownCode, markdownText } from '@thaw/common/text/markdown-text.ts';
import { metricValueText, none, plural, shareText } from '@thaw/common/text/number-text.ts';
import type { Format } from '@thaw/graph/export-formats.ts';
import { correctionText } from '@thaw/job/corrections.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { chosenHeadText } from '@thaw/results/head-text.ts';
import {
  leakLabel,
  mainMetric,
  metricText,
  namedMetricsIn,
  namedMetricText,
  operatingPointText,
} from '@thaw/results/metric-text.ts';
import type { Report } from '@thaw/results/report.ts';
import { definedTest, notTestedText } from '@thaw/results/undefined-metrics.ts';
import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import type { MetricTable, ReportedClass } from '@thaw/tasks/evaluation/test-details.ts';
import type { StatedSampling } from '@thaw/tasks/modalities/clips/settings.ts';
import { testViewsText } from '@thaw/tasks/modalities/test-views.ts';
import { withUndefinedAsNaN } from '@thaw/tasks/objectives/classification/undefined-metrics.ts';
import { inferenceCommand, modalityOf, modelDescription, nounOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { calibratedByText, codeLines, type ExportFacts, formatLines, useHeading } from './card-exports.ts';
import { retainedStageCount, shownSelection } from './trained-blocks.ts';

interface CardFacts {
  /** Where the pretrained model comes from, in a sentence. */
  readonly origin: string;
  /** Whether the adapters were also exported in PEFT format. */
  readonly isForPeft?: boolean;
  /** Whether the export has the config.json without which transformers.js cannot load a model. */
  readonly hasConfig?: boolean;
  /** The export formats that support this model. */
  readonly possible?: readonly Format[];
  /** The calibration temperature. */
  readonly temperature?: number;
}

export function modelCard(
  job: ResolvedJob,
  report: Report,
  { origin, isForPeft = false, hasConfig = false, possible = job.output.formats, temperature = 1 }: CardFacts,
): string {
  const stages = retainedStageCount(report);
  const test = definedTest(report.test);
  const { perClass } = report.test;
  const format = objectiveOf(job.task).predictions;
  const predictions = { ...format, ...format.byLoss?.[job.train.loss.kind] };
  const exports: ExportFacts = {
    task: job.task,
    preprocessing: job.model.preprocessing,
    written: job.output.formats,
    possible,
    hasConfig,
    isForPeft,
    temperature,
    testViews: report.testViews,
    ending: job.train.loss.kind === 'binaryCrossEntropy' ? 'sigmoid' : 'softmax',
  };
  return [
    `# ${markdownText(report.name)}`,
    '',
    `${modelDescription(report.task, report.test.classes)}, fine-tuned in ${stages} ${stages === 1 ? 'stage' : 'stages'} by Thaw.`,
    '',
    `**Pretrained model.** ${markdownText(withoutFolders(origin))}`,
    '',
    ...testLines(report),
    '',
    ...(test.operatingPoint
      ? [`On the test set, \`thaw predict\` has ${operatingPointText(test.operatingPoint)}.`, '']
      : []),
    ...unknownLines(report),
    ...testViewLines(report),
    useHeading,
    '',
    ...formatLines(exports),
    ...(isForPeft ? [peftLine(job)] : []),
    `- \`thaw ${inferenceCommand('THIS-FOLDER', job.task)}\``,
    '',
    `Input: ${modalityOf(job.task).describe(job.model.preprocessing)} (also in \`preprocessing.json\`).`,
    modalityOf(job.task).resizing(job.model.preprocessing),
    ...clipShapeLines(job),
    `The output is ${predictions.output}.`,
    ...viterbiLines(job),
    ...(predictions.code ? ['', '```python', withThreshold(predictions.code, report).trimEnd(), '```'] : []),
    ...calibrationLines(report, job.output.formats),
    '',
    ...codeLines(exports),
    ...(perClass ? classLines(perClass) : []),
    ...(report.test.tables ?? []).flatMap(tableLines),
    '## Training',
    '',
    '| stage | trainable layers | optimizer | learning rate | epochs | steps | validation |',
    '| --- | --- | --- | --- | --- | --- | --- |',
    ...report.stages.map((_, i) => stageRow(job, report, i)),
    '',
    `- data: ${samplesSentence(report)}, digest \`${report.dataDigest}\``,
    `- unreadable samples skipped: ${Object.values(report.badSamples.counts).reduce((sum, count) => sum + count, 0)}`,
    ...(report.head ? [`- head: ${markdownText(chosenHeadText(report.head))}`] : []),
    `- augmentation: ${job.data.augment.map(({ kind }) => kind).join(', ') || 'none'}`,
    `- seed ${report.seed}, ${plural(report.shards, 'shard')}, ${plural(report.steps, 'step')}`,
    `- engine: ${report.engineClass.engine} ${report.engineClass.version} on ${report.engineClass.gpu || report.engineClass.device}`,
    ...(report.engineChange
      ? [`- not reproducible from step ${report.engineChange.step}, where the engine changed`]
      : []),
    ...(report.corrections ?? []).map((one) => `- correction: ${markdownText(correctionText(one))}`),
    ...(report.warnings?.length ? [`- ${plural(report.warnings.length, 'warning')} in the run's report`] : []),
    `- job \`${report.jobDigest}\``,
    `- weights \`${report.weightsDigest}\``,
    '',
  ].join('\n');
}

function withoutFolders(origin: string): string {
  return origin.replace(/(?<=^|\s)(file:|\.{0,2}\/).*\/(?=[^/])/, '');
}

function testLines(report: Report): string[] {
  const test = definedTest(report.test);
  if (test.count === 0) return [`This model was ${notTestedText}.`];
  const metrics = namedMetricsIn(test).filter(({ name }) => name !== 'loss');
  return [
    `| test metric${leakLabel(test)} | value |`,
    '| --- | --- |',
    ...metrics.map(({ name, title, value }) => `| ${title} | ${metricText(name, value)}${beforeText(report, name)} |`),
    `| loss | ${metricValueText(test.loss)} |`,
    `| ${nounOf(report.task)}s | ${test.count} |`,
  ];
}

/** States the number of frames in the input, because `frames` in preprocessing.json counts only one segment. */
function clipShapeLines({ task, model: { preprocessing } }: ResolvedJob): string[] {
  const { segments = 1 }: StatedSampling = preprocessing;
  if (segments === 1) return [];
  const [frames] = modalityOf(task).inputShape(preprocessing);
  return [`The input's time axis has ${frames} frames: \`segments\` x \`frames\` in \`preprocessing.json\`.`];
}

function viterbiLines({ model: { head } }: ResolvedJob): string[] {
  if (!head.some((layer) => layer.kind === 'dense' && layer.decoding === 'viterbi')) return [];
  return [
    "The metrics use each word's first token, and Viterbi decoding of the most probable valid BIO sequence.",
    'Punctuation separates words, except in `@mention`, `#hashtag` and `user_name`.',
  ];
}

function withThreshold(code: string, { test: { operatingPoint } }: Report): string {
  return operatingPoint ? code.replace(/\bscore_min=[\d.]+/g, `score_min=${operatingPoint.threshold}`) : code;
}

function testViewLines({ testViews }: Report): string[] {
  if (!testViews) return [];
  return [
    `**Test-time augmentation.** These metrics use probabilities averaged over ${testViewsText(testViews)}, ` +
      'evenly spaced across each sample. `thaw predict` and `thaw serve` do the same; an exported model predicts ' +
      'from the single view that it receives.',
    '',
  ];
}

function beforeText({ baseline }: Report, name: string): string {
  const before = baseline?.[name];
  return before === undefined ? '' : ` (${metricText(name, before)} before training)`;
}

function validationText(validation: Metrics): string {
  const main = mainMetric(validation);
  return main ? namedMetricText(main) : '';
}

function classLines(perClass: readonly ReportedClass[]): string[] {
  return [
    '## Per-class metrics',
    '',
    '| class | precision | recall | F1 | test samples | training samples |',
    '| --- | --- | --- | --- | --- | --- |',
    ...perClass.map(classRow),
    '',
  ];
}

function tableLines({ title, columns, rows }: MetricTable): string[] {
  const line = (cells: readonly (string | number)[]): string => {
    return `| ${cells.map((cell) => markdownText(String(cell))).join(' | ')} |`;
  };
  return [`## ${title}`, '', line(columns), line(columns.map(() => '---')), ...rows.map(line), ''];
}

function classRow(one: ReportedClass): string {
  const { precision, recall, f1 } = withUndefinedAsNaN(one);
  const metrics = [shareText(precision), shareText(recall), Number.isNaN(f1) ? none : f1.toFixed(3)];
  return `| ${[markdownText(one.class), ...metrics, one.support, one.samples?.train ?? none].join(' | ')} |`;
}

/** The PyTorch model has no layer for rescaling regression outputs, so the card states the factors. */
function peftLine({ task, model: { head } }: ResolvedJob): string {
  if (modalityOf(task).hasTimeRanges)
    return '- PEFT adapter for the pretrained model: `model/adapter/video_classifier.py`.';
  const last = head.at(-1);
  const scaled = last?.kind === 'rescaling' ? ` Multiply its output by ${last.scale} and add ${last.offset}.` : '';
  return `- PEFT adapter for the pretrained model: \`PeftModel.from_pretrained(model, "model/adapter")\`.${scaled}`;
}

function unknownLines({ test: { unknown, count } }: Report): string[] {
  if (unknown === undefined) return [];
  return [
    `\`thaw predict\` marks a prediction as unknown if its probability is below ${unknown.threshold} (\`thresholds.json\`). ` +
      `That rejects ${unknown.count} of the ${count} test samples, which all show a trained class.`,
    '',
  ];
}

function calibrationLines({ test: { calibrated } }: Report, formats: ResolvedJob['output']['formats']): string[] {
  if (calibrated === undefined) return [];
  const { temperature, samples, errorBefore, errorAfter } = calibrated;
  return [
    '',
    `**Calibration.** Temperature scaling with T = ${temperature} (\`calibration.json\`), fitted on ${samples} validation samples. ` +
      'Divide the logits by T before the softmax, or raise the probabilities to the power 1/T and renormalize. ' +
      `${calibratedByText(formats)}, but is not folded into the exported weights. ` +
      'Expected calibration error on the test set: ' +
      `${errorBefore.toFixed(4)} before scaling, ${errorAfter.toFixed(4)} after.`,
  ];
}

function stageRow(job: ResolvedJob, report: Report, index: number): string {
  const stage = report.stages[index] as Report['stages'][number];
  const resolved = job.stages[index];
  return [
    '',
    markdownText(stage.rolledBack ? `${stage.name} (rolled back)` : stage.name),
    shownSelection(job, report, index).map(markdownCode).join(', '),
    resolved?.optimizer.kind ?? '',
    stage.restarts?.at(-1)?.nextLearningRate ?? resolved?.learningRate ?? '',
    stage.epochs,
    stage.steps,
    stage.validation ? validationText(stage.validation) : '',
    '',
  ]
    .join(' | ')
    .trim();
}

function samplesSentence({ samples }: Report): string {
  return Object.entries(samples)
    .map(([set, count]) => `${count} ${set}`)
    .join(', ');
}
