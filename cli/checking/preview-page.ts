// Builds a preview page of samples after preprocessing and augmentation, with their labels drawn. It reveals misaligned
// labels and augmentations that hide the subject.

import { columnsOf, type SetName } from '@thaw/common/data/manifest.ts';
import { annotationsOfLabel, isSpatial } from '@thaw/common/labels/annotations.ts';
import { type Label, labelCaption, type Mask } from '@thaw/common/labels/label.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { withLocalSamples } from '@thaw/datasets/remote/local-samples.ts';
import { distinctViews } from '@thaw/job/duplicate-views.ts';
import { type Markup, markup } from '@thaw/pages/markup.ts';
import { note, sectionMarkup } from '@thaw/pages/parts.ts';
import { standalonePage } from '@thaw/pages/standalone-page.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { Modality, Overlay } from '@thaw/tasks/modalities/modality.ts';
import { type ChatSettings, stopTokensOf, type TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { openTokenizer } from '@thaw/tasks/modalities/texts/tokenize.ts';
import { labelRulesOf, modalityOf } from '@thaw/tasks/tasks.ts';
import type { SampleRef } from '@thaw/training/cache/level.ts';
import { labelsOf } from '@thaw/training/data/labels.ts';
import { createRowSource } from '@thaw/training/data/row-source.ts';
import sharp from 'sharp';

/** Number of samples shown per split. */
const shown = { train: 24, validation: 8 } as const;
/** Number of augmented views shown per sample. */
const viewsShown = 2;

type Previewed = Pick<PreparedJob, 'job' | 'manifest' | 'dataRoot' | 'remote' | 'tokenizer'>;

const lossMaskStyle = `
.mistakes.talks{grid-template-columns:repeat(auto-fill,minmax(min(440px,100%),1fr))}
.talks blockquote{max-height:none;font-family:ui-monospace,monospace;color:var(--muted)}
mark{color:var(--text);background:color-mix(in srgb,var(--good) 28%,transparent);border-bottom:2px solid var(--good)}`;

const lossMaskLegend = markup` The model reads all tokens, but the loss covers only <mark>these</mark>: the assistant replies and their end-of-turn tokens.`;

interface ChatDecoder {
  /** Decodes tokens, keeping special tokens. */
  readonly spell: (ids: readonly number[]) => string;
  readonly chat: ChatSettings;
}

/** Consecutive tokens that are all included in the loss (`isLearned`) or all masked. */
interface Run {
  readonly ids: number[];
  readonly isLearned: boolean;
}

export async function previewPage(prepared: Previewed): Promise<string> {
  const { job } = prepared;
  const decoder = await chatDecoderOf(prepared);
  const noun = decoder ? 'sequence' : modalityOf(job.task).noun;
  const isAugmented = job.data.augment.length > 0;
  const views = distinctViews({ ...job, data: { ...job.data, views: augmentedViews(job) } });
  const viewsText = isAugmented ? `, each in ${Math.min(viewsShown, views)} of its ${views} augmented views` : '';
  const sets = await Promise.all(
    (['train', 'validation'] as const).map(async (set) => ({ set, cards: await cardsOf(prepared, set, decoder) })),
  );
  const sections = sets.map(({ set, cards }) =>
    sectionMarkup({
      id: set,
      title: set === 'train' ? 'Training' : 'Validation',
      body: [
        note(
          `${plural(columnsOf(prepared.manifest, set).ids.length, noun)}; here are some${set === 'train' ? viewsText : ''}.`,
        ),
        markup`<ul class="mistakes ${decoder ? 'talks' : 'large'}">${cards}</ul>`,
      ],
    }),
  );
  const heading = markup`<header><h1>${job.name}</h1><p>Model inputs after preprocessing and augmentation.${decoder ? lossMaskLegend : ''}</p></header>`;
  const body = markup`${heading}<main>${sections}</main>`;
  return standalonePage({ title: `${job.name}: samples`, body, style: decoder ? lossMaskStyle : '' });
}

/** Returns the token decoder of a chat job, or null for other jobs. */
async function chatDecoderOf({ job, tokenizer }: Previewed): Promise<ChatDecoder | null> {
  const { chat } = job.model.preprocessing as Partial<TextSettings>;
  return chat && tokenizer ? { chat, spell: (await openTokenizer(tokenizer)).spell } : null;
}

async function cardsOf(prepared: Previewed, set: keyof typeof shown, decoder: ChatDecoder | null): Promise<Markup[]> {
  const { job, manifest } = prepared;
  const settings = { ...job.model.preprocessing, tokenizer: prepared.tokenizer };
  const modality = modalityOf(job.task);
  const { augment } = job.data;
  const isLabelled = !labelRulesOf(job.task).isUnlabeled;
  const reader = await modality.open({ settings: job.model.preprocessing, augment });
  const refs = refsOf(set, {
    samples: columnsOf(manifest, set).ids.length,
    views: augment.length > 0 ? augmentedViews(job) : 1,
  });
  const bad = new Map<string, string>();
  const { input, loaded } = await withLocalSamples(prepared, refs, async (local) => {
    for (const ref of refs) {
      const fault = local.faultOf(ref);
      if (fault !== undefined) bad.set(columnsOf(manifest, set).ids.at(ref.index) as string, fault);
    }
    const downloaded = refs.filter((ref) => local.faultOf(ref) === undefined);
    const block = await createRowSource({
      manifest: local.manifest,
      root: local.dataRoot,
      reader,
      seed: job.train.seed,
      blockSize: refs.length,
      onBad: (samples) => samples.forEach(({ id, reason }) => void bad.set(id, reason)),
    }).loadBlock(downloaded, []);
    return { input: block.input, loaded: downloaded };
  });
  const labels = Array.from(labelsOf(prepared, refs));
  return Promise.all(
    refs.map(async (ref, i) => {
      const id = columnsOf(manifest, set).ids.at(ref.index) as string;
      const reason = bad.get(id);
      if (reason !== undefined)
        return card(markup`<div class="picture"><span>${reason}</span></div>`, { id, text: '' });
      const offset = loaded.indexOf(ref) * reader.rowBytes;
      const row = input.subarray(offset, offset + reader.rowBytes);
      const label = labels[i] as Label;
      if (decoder) {
        const { seen, text } = lossMaskMarkup(row, label as Mask, decoder);
        return card(seen, { id, text });
      }
      const seen = await inputMarkup(row, {
        modality,
        settings,
        label,
        names: manifest.classes,
        skeleton: manifest.skeleton,
      });
      return card(seen, { id, text: isLabelled ? labelCaption(label, manifest.classes) : '' });
    }),
  );
}

/** Selects evenly spaced samples from a split. */
function refsOf(set: keyof typeof shown, { samples, views }: { samples: number; views: number }): SampleRef[] {
  const viewCount = set === 'train' ? Math.min(viewsShown, views) : 1;
  const count = Math.min(samples, Math.floor(shown[set] / viewCount));
  return Array.from({ length: count }, (_, i) => Math.floor((i * samples) / count)).flatMap((index) =>
    Array.from({ length: viewCount }, (_, view) => ({ set: set as SetName, index, view })),
  );
}

interface InputContext {
  readonly modality: Modality;
  readonly settings: object;
  readonly label: Label;
  readonly names: readonly string[];
  readonly skeleton: Overlay['skeleton'];
}

async function inputMarkup(
  row: Uint8Array,
  { modality, settings, label, names, skeleton }: InputContext,
): Promise<Markup> {
  if (modality.quote) return markup`<blockquote>${await modality.quote(row, settings)}</blockquote>`;
  const image = await modality.preview?.(row, settings);
  if (!image) return markup`<div class="picture"><span>no image</span></div>`;
  const overlay = overlayOf(label);
  const drawn = overlay ? await modality.drawOverlays?.(image, [{ ...overlay, skeleton }], names) : image;
  const { data, info } = await sharp(drawn ?? image)
    .jpeg({ quality: 80 })
    .toBuffer({ resolveWithObject: true });
  const size = markup`width="${info.width}" height="${info.height}"`;
  return markup`<div class="picture"><img src="data:image/jpeg;base64,${data.toString('base64')}" ${size} alt=""></div>`;
}

function overlayOf(label: Label): Overlay | null {
  if (typeof label === 'number') return null;
  const regions = annotationsOfLabel(label);
  return isSpatial(regions) ? { regions } : null;
}

function card(seen: Markup, { id, text }: { readonly id: string; readonly text: string }): Markup {
  return markup`<li>${seen}<p><b>${text}</b></p><p class="file">${id}</p></li>`;
}

/** A stage with fresh views has one for each epoch. */
function augmentedViews({ stages, data }: Previewed['job']): number {
  const { length } = stages.find(({ views }) => views === 'fresh') ?? {};
  return length?.kind === 'epochs' ? length.epochs : data.views;
}

/** Renders tokenized conversations, including special tokens, and highlights the tokens that count toward the loss. */
export function lossMaskMarkup(row: Uint8Array, mask: Mask, decoder: ChatDecoder): { seen: Markup; text: string } {
  const ids = new Int32Array(Uint8Array.from(row).buffer);
  const conversations: Run[][] = [];
  for (const [position, id] of ids.entries()) {
    if (id < 0) continue;
    if ((ids[position - 1] ?? -1) < 0) conversations.push([]);
    const runs = conversations.at(-1) as Run[];
    const isLearned = mask.classes[position] === 1;
    if (runs.at(-1)?.isLearned !== isLearned) runs.push({ ids: [], isLearned });
    runs.at(-1)?.ids.push(id);
  }
  const learned = mask.classes.filter((one) => one === 1).length;
  const text = `loss on ${learned} of ${plural(ids.filter((id) => id >= 0).length, 'token')}`;
  return { seen: markup`${conversations.map((runs) => quoted(runs, decoder))}`, text };
}

function quoted(runs: readonly Run[], { spell, chat }: ChatDecoder): Markup {
  const parts = runs.map(({ ids, isLearned }, i) => {
    // Some tokenizers drop a leading space, so each run is decoded together with the previous one.
    const before = runs[i - 1]?.ids ?? [];
    const text = spell([...before, ...ids]).slice(spell(before).length);
    return isLearned ? markup`<mark>${text}</mark>` : text;
  });
  const last = runs.at(-1);
  // Many templates write a newline after the end-of-turn token.
  const isCut = last?.isLearned && chat.end !== null && !stopTokensOf(chat).some((id) => last.ids.includes(id));
  const warning = isCut ? markup` <b class="wrong">truncated: the end of this reply is not trained on</b>` : '';
  return markup`<blockquote>${parts}${warning}</blockquote>`;
}
