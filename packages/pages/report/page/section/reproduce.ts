// Report section on how to reproduce bitwise identical weights and verify them.

import { groupedText } from '@thaw/common/text/number-text.ts';
import { compileModeNames } from '@thaw/job/compilation.ts';
import { correctionText } from '@thaw/job/corrections.ts';
import { markup } from '../../../markup.ts';
import { collapsible, type Fact, factList, type Section } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

export function reproduceSection({ report, job, origin }: PageData): Section {
  const { engineClass, engineChange, corrections } = report;
  const samples = Object.entries(report.samples).map(([set, count]) => `${groupedText(count)} ${set}`);
  const facts: Fact[] = [
    ['weights', markup`<code>${report.weightsDigest}</code>`],
    ['job', markup`<code>${report.jobDigest}</code>`],
    ['data', markup`<code>${report.dataDigest}</code><br>${job.data.source}: ${samples.join(', ')}`],
    ['pretrained model', markup`<code>${report.modelDigest}</code><br>${job.model.source}: ${origin}`],
    [
      'engine class',
      `${engineClass.engine}, ${engineClass.version}, on ${engineClass.gpu || `${engineClass.device} (${engineClass.cpuFeatures || 'no CPU features reported'})`}, ${engineClass.threads} thread${engineClass.threads === 1 ? '' : 's'}`,
    ],
    ['determinism check', markup`<code>${report.probeDigest}</code>`],
    ['seed, shards', `${report.seed}, ${report.shards}`],
    ['trainers', report.trainers.join(', ')],
    ['run', markup`<code>${report.uid}</code>`],
  ];
  if (report.compilation) facts.push(['backbone', compileModeNames[report.compilation.mode]]);
  if (report.thawVersion) facts.push(['Thaw version', report.thawVersion]);
  const caveats = [
    engineChange &&
      `This run is not reproducible from step ${engineChange.step}, where it was resumed on another engine: ${engineChange.reason}.`,
    corrections &&
      `This run was resumed with other settings than it started with: ${corrections.map(correctionText).join('; ')}.`,
  ].filter(Boolean);
  const method =
    caveats.length > 0
      ? markup`<p class="note">${caveats.join(' ')}</p>`
      : markup`<p>Training is deterministic: the same job file and data give bitwise identical weights on any number of trainers of the same engine class. <code>thaw plan JOB.yaml</code> prints the job digest, which must match the one below. Then</p>
<pre><code>thaw run JOB.yaml --out ANOTHER-FOLDER</code></pre>
<p>produces the weights digest below. Another engine class rounds differently and gives a different digest.</p>`;
  const body = markup`${method}
${factList(facts)}
${collapsible('The job with every default filled in', markup`<pre tabindex="0"><code>${JSON.stringify(job, null, 2)}</code></pre>`)}`;
  return { id: 'reproduce', title: 'How to reproduce', body };
}
