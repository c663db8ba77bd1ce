// Keeps nonstandard terms out of the product's identifiers. The glossary is in CONTRIBUTING.md.

import { SyntaxKind } from 'typescript/unstable/ast';
import { lineOfNode, type Source, visit } from './parse-sources.ts';

/** Each pattern is matched against an identifier's words, in lowercase and separated by spaces. */
const terms: readonly (readonly [nonstandard: RegExp, standard: string])[] = [
  [/\bask(?:s|ed|ing)?\b/, 'request'],
  [/\bheld\b(?! (?:out|back))/, 'stored, cached or current'],
  [/\bfigures?\b/, 'metric or chart'],
  [/\bhand(?:ed)? over\b/, 'transfer'],
  [/(?<!\bin )\bplace[sd]?\b/, 'position, index or location'],
  [/\bstretch(?:es)?\b/, 'time range'],
  [/\bpictures?\b/, 'image or frame'],
  [/\b(?:heard|said|tell)\b/, 'received, output or a callback such as onProgress'],
  [/\blooks?\b(?! (?:up|like|unlabeled))/, 'file stamp'],
  [/\b(?:alike|lookalikes?)\b/, 'near-duplicate'],
  [/\boutlines?\b/, 'instance mask'],
  [/\bproved\b/, 'verified'],
  [/\bold (?:task|graph)\b/, 'previous'],
  [/\b(?:reign|dealt|sure)\b/, 'the standard term'],
];

const answers = [/\banswer(?:s|ed)?\b/, 'output, prediction or reply'] as const;
/** Files that deal with question answering or chat, where an answer is an answer. */
const aboutAnswers = [
  /question|answer|chat|conversation|text-generation|export-check|countries/,
  /common\/(?:labels\/|modalities\/(?:texts\/|modality))|datasets\/guessing\/|formats\/(?:formats|tables\/missing)/,
  /inference\/process\/|commands\/generate|page\/thumbnails|tokenizer-files/,
];

/** Names in released output, stored files and other programs' formats, each with the only files that may use it. */
const releasedNames: readonly (readonly [name: RegExp, files: RegExp])[] = [
  // Job states and manifests
  [/./, /core\/state\/migrate/],
  [/^(?:hasLooks|looksDigest)$/, /manifest-file/],
  // Model graphs and layer paths
  [/^(?:alike|places?|places_norm)$/, /^services\/(?:models|common\/(?:layers|model))\//],
  // Digests and records in output folders
  [/^oldGraph$/, /stage-key/],
  [/^place$/, /embeddings\/embedder|mlflow-run/],
  [/^picture$/, /find-queries/],
  [/^outlines$/, /label-kinds|formats\/formats|guessing\//],
  // Reports, events and --json
  [/^oldTask$/, /common\/results\/|plan-summary|commands\/plan|core\/reports|build-report|section\/forgetting/],
  [/^figures$/, /comparing\/|test-details|language-modeling|section\/mistakes/],
  [/^proved$/, /results\/report|feature-gain|section\/feature-cache/],
  [/^place$/, /export-check/],
  // The status of jobs and sweeps
  [/^trainersAsked$/, /operator\/|autoscaler|advice-text|progress\/status|progress-metrics/],
  [/^asked$/, /fine-tune-job|repeats\//],
  [/^(?:figure|_?places)$/, /sweep|job-facts|status-lines/],
  // The public API, an environment variable and a program's name
  [/^Answer$/, /^services\/api\//],
  [/^THAW_TRAINER_PLACES$/, /local-run|environment/],
  [/^lookalikes$/, /program-list/],
  // ONNX and Prodigy
  [/^stretch$/, /operations\/resize/],
  [/^answer$/, /read-entities/],
];

function wordsOf(identifier: string): string {
  return identifier
    .replace(/([a-z\d])([A-Z])/g, '$1 $2')
    .replaceAll('_', ' ')
    .toLowerCase();
}

export function nonstandardIdentifiers(sources: readonly Source[]): string[] {
  const found: string[] = [];
  for (const source of sources) {
    const { name } = source;
    if (!/^(?:services|grafana)\//.test(name) || /\.test\.ts$|\/testing\//.test(name)) continue;
    const applying = aboutAnswers.some((files) => files.test(name)) ? terms : [...terms, answers];
    const seen = new Set<string>();
    visit(source.tree, (node) => {
      if (node.kind !== SyntaxKind.Identifier || !('text' in node)) return;
      const identifier = String(node.text);
      if (seen.has(identifier)) return;
      seen.add(identifier);
      const words = wordsOf(identifier);
      const [, standard] = applying.find(([nonstandard]) => nonstandard.test(words)) ?? [];
      if (standard && !releasedNames.some(([released, files]) => released.test(identifier) && files.test(name)))
        found.push(`${lineOfNode(source, node)}: ${identifier}; write ${standard}`);
    });
  }
  return found;
}
