// Accounts for the members and JSON fields of one tar. The result is cached with the tar's index, so it does not
// depend on `data.ignore`.

import { InputLedger, type SkippedInput } from '../accounting/input-ledger.ts';
import { isMetadataFile } from '../accounting/metadata.ts';
import type { LabelSources, Sidecar } from './tar-labels.ts';

const metadata =
  'key __key__ status error_message width height original_width original_height exif filename file_name fps duration'.split(
    ' ',
  );
const exampleCharactersMax = 80;

export class UnusedMembers {
  /** The extensions and fields that supply labels, by their names in `data.ignore`. */
  readonly labelNames = new Set<string>();
  readonly #ledger = new InputLedger();
  readonly #sources: LabelSources;

  constructor(sources: LabelSources) {
    this.#sources = sources;
  }

  get entries(): SkippedInput[] {
    return this.#ledger.entries.map(({ status, value, ...entry }) => {
      const text = typeof value === 'object' ? JSON.stringify(value) : value;
      return { ...entry, value: typeof text === 'string' ? text.slice(0, exampleCharactersMax) : text };
    });
  }

  addLink(location: string): void {
    const remedy = 'to store linked files themselves, run tar with --dereference --hard-dereference';
    this.#ledger.skip({ kind: 'member', name: 'links', location, remedy });
  }

  /** Adds a member that belongs to no sample. */
  addUnmatched({ name, extension }: Sidecar): void {
    const isMetadata = isMetadataFile(name);
    this.#ledger.skip({
      kind: 'member',
      name: isMetadata ? name : `unmatched ${extension || 'files'}`,
      location: name,
      isMetadata,
    });
  }

  /** Adds the members that accompany a sample. `used` supplies its label, and the field `group` its group. */
  addSidecars(sidecars: readonly Sidecar[], used: Sidecar | undefined, group?: string): void {
    const [rank, label] = used?.label ?? [];
    // img2dataset stores the caption twice, next to its download status.
    const isDownload = sidecars.some(({ fields }) => fields && 'caption' in fields && 'status' in fields);
    if (used) this.labelNames.add(used.extension);
    for (const sidecar of sidecars) {
      const { name: location, extension, fields } = sidecar;
      if (fields) {
        const keys = Object.keys(fields).filter((key) => this.#sources.rankOfField(key) >= 0);
        const read = keys.filter((key) => this.#sources.rankOfField(key) === rank && sidecar === used);
        for (const key of read) this.labelNames.add(`json.${key}`);
        const repeated = keys.filter((key) => String(fields[key]) === label);
        const known = {
          parent: 'json',
          used: [...read, ...repeated, ...(group === undefined ? [] : [group])],
          metadata: isDownload ? [...metadata, 'caption'] : metadata,
        };
        this.#ledger.useFields(fields, known, location);
      } else if (sidecar !== used) {
        const isMetadata =
          (isDownload && extension === '.txt') || (label !== undefined && sidecar.label?.[1] === label);
        this.#ledger.skip({ kind: 'member', name: extension || 'no extension', location, isMetadata });
      }
    }
  }
}
