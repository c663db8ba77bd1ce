// The demo page of `thaw serve`: drop files or type a text to see the model's predictions.

import { contentPolicy } from '@thaw/pages/content-policy.ts';
import { markup } from '@thaw/pages/markup.ts';
import { pageStyle } from '@thaw/pages/page-style.ts';
import { standalonePage } from '@thaw/pages/standalone-page.ts';
import { labelRulesOf, modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { readsPairs, type TrainedModel } from '../model/open-trained-model.ts';
import { chatPage } from './chat/chat-page.ts';
import { generationPage, type PageParts } from './generation-page.ts';
import { predictionScript, predictionStyle } from './prediction-script.ts';

const extraPolicyDirectives = ['media-src blob:', "connect-src 'self'"];

export interface ServedPage {
  readonly html: string;
  /** The Content-Security-Policy, also sent as a header. */
  readonly policy: string;
}

export type ServedModel = Pick<TrainedModel, 'name' | 'task'> & Partial<Pick<TrainedModel, 'preprocessing'>>;

export function servingPage(result: ServedModel): ServedPage {
  const isGenerative = objectiveOf(result.task).predictions.isGenerative;
  const generativePage = result.task === 'chat' ? chatPage : generationPage;
  const parts = isGenerative ? generativePage(result) : predictionPage(result);
  const shown = { style: predictionStyle, ...parts, title: result.name, more: extraPolicyDirectives };
  return { html: standalonePage(shown), policy: contentPolicy({ ...shown, style: pageStyle + shown.style }) };
}

function predictionPage(result: ServedModel): PageParts {
  const { name, task } = result;
  const { noun, canBeInline } = modalityOf(task);
  const hasQuestion = labelRulesOf(task).textLayout === 'question';
  const first = readsPairs(result)
    ? markup`<p><label>First text<br><textarea id="first" rows="4" cols="70" required></textarea></label></p>`
    : null;
  const fields = canBeInline
    ? markup`${first}${hasQuestion ? markup`<p><label>Question<br><input id="question" size="60" required></label></p>` : null}
<p><label>${first ? 'Second text' : 'Text'}<br><textarea id="text" rows="10" cols="70" required></textarea></label></p><p><button>Predict</button></p>`
    : markup`<p><label>Drop your ${noun}s or a folder anywhere on this page, or choose files: <input id="file" type="file" multiple></label></p>`;
  const body = markup`<header><h1>${name}</h1><p class="lead">Run the model on your own ${noun}.</p></header>
<main><section><form id="form">${fields}</form></section><ul id="answers" data-noun="${noun}" aria-live="polite"></ul></main>`;
  return { body, script: predictionScript };
}
