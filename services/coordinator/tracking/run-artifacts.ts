// The files that a tracker gets from a finished run. Others can read a tracker, so they have no samples or file names.

import { figuresPage } from '@thaw/pages/report/page/figures-page.ts';
import { runHistory } from '@thaw/pages/run-history.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readOptional, readReport, readRunSummary } from '@thaw/results/run-files.ts';
import type { Artifact } from './mlflow/mlflow-store.ts';

/** Returns the model card and the report's figures; nothing if the run has exported no model. */
export async function runArtifacts(out: string): Promise<Artifact[]> {
  const files = resultFiles(out);
  const card = await readOptional(files.card, 'reading the model card');
  if (card === null) return [];
  const report = await readReport(out);
  const history = runHistory(report.stages, await readRunSummary(files.events));
  return [
    { name: 'model-card.md', text: card },
    { name: 'figures.html', text: figuresPage({ report, history }) },
  ];
}
