// Renders the live page as a full document and as separate sections, so that only changed sections need to be sent.
// Pure.

import { contentPolicy } from '@thaw/pages/content-policy.ts';
import { type Markup, markup, trusted } from '@thaw/pages/markup.ts';
import { pageStyle } from '@thaw/pages/page-style.ts';
import { sectionMarkup } from '@thaw/pages/parts.ts';
import { isTerminal } from '../core/state/state.ts';
import type { LiveData } from './live-data.ts';
import { liveScript } from './live-script.ts';
import { curvesSection } from './section/curves.ts';
import { endingMarkup } from './section/ending.ts';
import { eventsSection } from './section/events.ts';
import { nowMarkup, pageTitle } from './section/now.ts';
import { stagesSection } from './section/stages.ts';
import { trainersSection } from './section/trainers.ts';

export interface LivePage {
  readonly name: string;
  readonly title: string;
  /** HTML of the sections in the order of the page, each an element with an id of its own. */
  readonly sections: readonly string[];
  /** Message that is shown while the connection is lost. */
  readonly lost: string;
  /** True when nothing will change any more. */
  readonly isOver: boolean;
}

const lost = 'Connection lost. Showing the last known state and reconnecting.';
const forwarded = 'If kubectl port-forward has exited, restart it.';

/** CSS of the live page, which extends that of the report. */
const liveStyle = `${pageStyle}
#now{padding-top:.25rem}
.state{font-size:1.1rem;margin:.75rem 0;overflow-wrap:anywhere}
progress{appearance:none;display:block;width:100%;height:8px;border:0;border-radius:4px;overflow:hidden;background:var(--rule)}
progress::-webkit-progress-bar{background:var(--rule)}
progress::-webkit-progress-value{background:var(--accent)}
progress::-moz-progress-bar{background:var(--accent)}
.delays{margin:1rem 0 0;padding:.6rem 1rem .6rem 2rem;border-left:3px solid var(--accent);background:var(--card);max-width:90ch}
.end{border:1px solid var(--rule);border-left:4px solid var(--good);border-radius:8px;background:var(--card);padding:1rem;margin-top:1rem}
.end.bad{border-left-color:var(--bad)}
.end h2{margin-bottom:.35rem}
.end p{overflow-wrap:anywhere;white-space:pre-wrap}
article.current{border-color:var(--accent)}
.phase{color:var(--muted);font-size:.85rem;font-weight:400}
.current .phase{color:var(--accent);font-weight:600}
.events{list-style:none;margin:0;padding:0;font-size:.92rem}
.events li{padding:.3rem 0;border-top:1px solid var(--rule);overflow-wrap:anywhere}
.events time,.note time{color:var(--muted);font-variant-numeric:tabular-nums;margin-right:.5rem;font-weight:400}
.events .bold{font-weight:600}
.events .good{color:var(--good)}
.events .warning{color:var(--bad)}
#connection{position:sticky;bottom:0;z-index:3;background:var(--bad);color:var(--page);padding:.5rem 1rem;text-align:center}
#connection:empty{display:none}
`;

export function livePage(data: LiveData): LivePage {
  const top = isTerminal(data.state) ? endingMarkup(data) : nowMarkup(data);
  const now = markup`<section id="now" aria-label="Now">${top}</section>`;
  const others = [curvesSection(data), stagesSection(data), trainersSection(data), eventsSection(data)];
  return {
    name: data.status.name,
    title: pageTitle(data),
    sections: [now, ...others.map(sectionMarkup)].map(({ text }: Markup) => text),
    lost: data.isOutElsewhere ? `${lost} ${forwarded}` : lost,
    isOver: data.isOver,
  };
}

/** Value of the page's Content-Security-Policy header. */
export const livePolicy = contentPolicy({
  style: liveStyle,
  script: liveScript,
  more: ["connect-src 'self'", "frame-ancestors 'none'"],
});

/** The page as an HTML document. In a browser without scripts it reloads itself from time to time. */
export function liveDocument({ name, title, sections, lost: whenLost }: LivePage): string {
  return markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<noscript><meta http-equiv="refresh" content="10"></noscript>
<link rel="icon" href="data:,">
<title>${title}</title>
<style>${trusted(liveStyle)}</style>
</head>
<body>
<header><p class="kind">Thaw, live</p><h1>${name}</h1></header>
<main>${sections.map(trusted)}</main>
<footer>This page is read-only. Control the run with <code>thaw scale</code>, <code>suspend</code> and <code>cancel</code>.</footer>
<p id="connection" role="status" data-lost="${whenLost}"></p>
<script>${trusted(liveScript)}</script>
</body>
</html>
`.text;
}
