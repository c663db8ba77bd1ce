// The stages of the schedule: done, reused, running, suspended or pending.

import { durationWithUnits } from '@thaw/common/text/number-text.ts';
import { epochsOf, type StagePlan } from '@thaw/job/job-plan.ts';
import { markup } from '@thaw/pages/markup.ts';
import { type Fact, factList, type Section } from '@thaw/pages/parts.ts';
import { metricText, metricTitle } from '@thaw/results/metric-text.ts';
import { dueStages } from '../../core/state/accepted-stages.ts';
import type { StageRecord } from '../../core/state/stage-record.ts';
import type { LiveData } from '../live-data.ts';

export function stagesSection(data: LiveData): Section {
  const { state, isOver } = data;
  const cards = dueStages(state).map((plan, index) => {
    const record = state.stages.find(({ stage }) => stage === index) ?? null;
    const words = record ? stageStatus(record, data) : isOver ? 'not started' : 'pending';
    const facts = record ? recordFacts(plan, record) : [atMost(plan)];
    return markup`<article class="${words === 'running' ? 'current' : 'other'}"><h3><span class="ordinal">${index + 1}</span> ${plan.name} <em class="phase">${words}</em></h3>${factList(facts)}</article>`;
  });
  return { id: 'stages', title: 'Stages', body: markup`<div class="cards">${cards}</div>` };
}

function stageStatus({ reused, rolledBack, endedAt }: StageRecord, { state, isOver }: LiveData): string {
  if (rolledBack) return 'rolled back';
  if (reused) return 'reused';
  if (endedAt !== null) return 'done';
  if (isOver) return 'not finished';
  if (state.phase === 'Suspended') return 'suspended';
  return state.phase === 'Gathering' ? 'waiting for trainers' : 'running';
}

function atMost(plan: StagePlan): Fact {
  return ['epochs', `at most ${epochsOf(plan)}`];
}

function recordFacts(plan: StagePlan, record: StageRecord): Fact[] {
  const { reused, best, epochsDone, ended, startedAt, endedAt } = record;
  return [
    ['epochs', endedAt === null ? `${epochsDone} done, at most ${epochsOf(plan)}` : String(epochsDone)],
    ...(best ? [bestFact(plan, best.value)] : []),
    ...(reused ? ([['trained by', reused.job]] as const) : []),
    ...(endedAt === null
      ? []
      : ([[reused ? 'original time' : 'time', durationWithUnits((endedAt - startedAt) / 1000)]] as const)),
    ...(ended === null ? [] : ([['ended because', ended]] as const)),
  ];
}

function bestFact({ metric }: StagePlan, value: number): Fact {
  return ['best', `${metricText(metric, value)} validation ${metricTitle(metric)}`];
}
