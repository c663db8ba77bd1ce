import assert from 'node:assert/strict';
import { it } from 'node:test';
import { someData } from '@thaw/coordinator/testing/some-page-data.ts';
import type { Report } from '@thaw/results/report.ts';
import { reportPage } from '../report-page.ts';

/** The text of the page's section on time. */
function timeText(changes: Partial<Report>): string {
  const data = someData();
  const page = reportPage({ ...data, report: { ...data.report, ...changes } });
  const [section = ''] = /<section[^>]* id="time".*?<\/section>/s.exec(page) ?? [];
  return section.replace(/(<[^>]*>|\s)+/g, ' ');
}

it("the time section shows each activity's duration and its share of the total", () => {
  const text = timeText({
    secondsByActivity: { startup: 10, features: 5, steps: 25, exchange: 4, evaluation: 3, checkpoints: 2, export: 1 },
  });
  assert.match(text, / 50\.0 s of wall time /);
  assert.match(text, / Start-up 10\.0 s 20\.0 % .* Steps 25\.0 s 50\.0 % .* Export 1\.0+ s 2\.0 % /);
});

it('the time section shows a note instead of a table if the run recorded no timings', () => {
  assert.match(timeText({}), /did not record its time[^%]*$/);
});
