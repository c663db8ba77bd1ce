// The top of the page during a run: current activity, progress, metrics, remaining time and bottlenecks.

import {
  countText,
  durationWithUnits,
  groupedText,
  metricValueText,
  none,
  rateText,
  shortText,
} from '@thaw/common/text/number-text.ts';
import { type Insert, type Markup, markup } from '@thaw/pages/markup.ts';
import { adviceText, idleText, slowExchangeText } from '@thaw/results/advice-text.ts';
import {
  describeBottleneck,
  describePhase,
  isInEpoch,
  isPreprocessing,
  isWaiting,
  percentDone,
  trainersExpected,
} from '@thaw/results/describe-phase.ts';
import { mainMetric, metricsOfSplit, metricText, namedMetricText } from '@thaw/results/metric-text.ts';
import type { LiveData } from '../live-data.ts';

/** Smallest share of an epoch's steps that is worth mentioning. */
const shareMin = 0.2;

export function nowMarkup(data: LiveData): Markup {
  const sentences = delays(data).map((sentence) => markup`<li>${sentence}</li>`);
  const slow = sentences.length > 0 ? markup`<ul class="delays">${sentences}</ul>` : null;
  return markup`<p class="state">${stateText(data)}</p>${progressMarkup(data)}${slow}`;
}

/** Title of the browser tab, which shows the progress even while the page is hidden behind others. */
export function pageTitle({ status, isOver }: LiveData): string {
  const { name, progress, state } = status;
  if (isOver || (isWaiting(state) && !isPreprocessing(status))) return `${name}: ${state.toLowerCase()}`;
  return progress && progress.ratio > 0 ? `${percentDone(progress)} % ${name}` : name;
}

function stateText({ status }: LiveData): string {
  const words = describePhase(status);
  const sentence = words.charAt(0).toUpperCase() + words.slice(1);
  const { progress } = status;
  if (!progress || isWaiting(status.state) || status.generation === 0 || !isInEpoch(progress)) return sentence;
  const { stage, stages, stageName, epochInStage, epochsInStage, stepInEpoch, stepsInEpoch } = progress;
  const step = `step ${groupedText(Math.min(stepInEpoch, stepsInEpoch))} of ${groupedText(stepsInEpoch)}`;
  return `Stage ${stage + 1} of ${stages} “${stageName}”, epoch ${epochInStage + 1} of at most ${epochsInStage}, ${step}: ${words}`;
}

function progressMarkup({ status }: LiveData): Insert {
  const { progress, trainersReady } = status;
  const trainers: Tile = ['trainers', `${trainersReady} of ${trainersExpected(status)}`, 'ready'];
  // Before training has started there is nothing to measure.
  if (!progress || (status.generation === 0 && !isPreprocessing(status))) return tiles([trainers]);
  const { ratio, remainingSeconds, loss, metrics, pace, paceUnit, learningRate } = progress;
  const validation = metricsOfSplit(metrics, 'validation');
  const [trained, validated] = [mainMetric(metrics), validation && mainMetric(validation)];
  const known = (value: number, text: string): string => (value > 0 ? text : none);
  const percent = (Math.floor(1000 * ratio) / 10).toFixed(1);
  const bottleneck = describeBottleneck(progress);
  // A suspended job has neither a speed nor a time left.
  const whileWorking = (tile: Tile): Tile[] => (status.state === 'Suspended' ? [] : [tile]);
  return [
    markup`<progress max="100" value="${percent}" aria-label="done">${percent} %</progress>`,
    tiles([
      ['done', `${percent} %`, 'of the whole job'],
      ...whileWorking([
        'time left',
        known(remainingSeconds, durationWithUnits(remainingSeconds)),
        bottleneck ? `bottleneck: ${bottleneck}` : 'at the current speed',
      ]),
      ['training loss', known(loss, metricValueText(loss)), trained && loss > 0 ? namedMetricText(trained) : ''],
      validation && validated
        ? [
            `validation ${validated.title}`,
            metricText(validated.name, validated.value),
            `loss ${metricValueText(validation.loss)}`,
          ]
        : ['validation', none, 'after the first epoch'],
      ...whileWorking([
        `${paceUnit} per second`,
        known(pace, rateText(pace)),
        `learning rate ${known(learningRate, shortText(learningRate))}`,
      ]),
      trainers,
    ]),
  ];
}

type Tile = readonly [term: string, value: string, about: string];

function tiles(shown: readonly Tile[]): Markup {
  return markup`<dl class="tiles">${shown.map(([term, value, about]) => markup`<div><dt>${term}</dt><dd><b>${value}</b><span>${about}</span></dd></div>`)}</dl>`;
}

/** Describes a run's bottlenecks, one sentence each. Reports only measured facts, never generic advice. */
export function delays(data: LiveData): string[] {
  if (data.status.state === 'Suspended') return [];
  return [
    ...missingTrainers(data),
    ...scalingAdvice(data),
    ...(data.status.idle ? [`${idleText(data.status.idle)}.`] : []),
    ...slowExchange(data),
    ...straggler(data),
    ...cacheMisses(data),
    ...slowReading(data),
  ];
}

function missingTrainers({ status: { state, trainersReady, trainersWanted } }: LiveData): string[] {
  if (state === 'Gathering' || trainersReady >= trainersWanted) return [];
  const verb = trainersReady === 1 ? 'is' : 'are';
  return [`Only ${trainersReady} of ${countText(trainersWanted, 'trainer')} ${verb} ready.`];
}

function scalingAdvice({ status }: LiveData): string[] {
  const advice = adviceText(status);
  return advice === null ? [] : [`${advice}.`];
}

function slowExchange({ status: { slowExchange: slow } }: LiveData): string[] {
  return slow ? [`${slowExchangeText(slow).replace(/^./, (first) => first.toUpperCase())}.`] : [];
}

function straggler({ status, awaited }: LiveData): string[] {
  if (!awaited || status.state !== 'Training') return [];
  const share = Math.round(100 * awaited.share);
  return [`The other trainers wait for ${awaited.trainer} ${share} % of the time: it is slower or has more work.`];
}

function cacheMisses({ state: { featureGain } }: LiveData): string[] {
  if (!featureGain || featureGain.misses === 0) return [];
  const times = groupedText(featureGain.misses);
  return [`Features were recomputed ${times} times because they did not fit in the cache; increase trainers.cache.`];
}

function slowReading({ lastEpoch }: LiveData): string[] {
  const parts = lastEpoch?.parts;
  if (!parts) return [];
  const total = parts.data + parts.features + parts.compute + parts.exchange + parts.apply;
  const share = total > 0 ? parts.data / total : 0;
  return share < shareMin ? [] : [`Data loading took ${Math.round(100 * share)} % of the last epoch's step time.`];
}
