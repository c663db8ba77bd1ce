// Assigns class indices to the labels of a multi-label table, and packs them for the manifest.

import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import { tagSet } from '@thaw/common/labels/label.ts';
import type { ListedSample } from '../../sample-list.ts';

export class TagIndices {
  readonly #numbers = new Map<string, number>();
  /** The packed form of each combination of labels, of which there are few. */
  readonly #packed = new Map<string, Uint8Array>();

  get names(): readonly string[] {
    return [...this.#numbers.keys()];
  }

  /** Returns the sample with packed labels. Its `label` must be a JSON array of names. */
  tagged(sample: ListedSample): ListedSample {
    const regions = this.#packed.get(sample.label) ?? this.#pack(sample.label);
    return { ...sample, label: '', regions };
  }

  #pack(label: string): Uint8Array {
    const numbers = (JSON.parse(label) as readonly string[]).map((name) => {
      const number = this.#numbers.get(name) ?? this.#numbers.size;
      this.#numbers.set(name, number);
      return number;
    });
    const packed = packAnnotations(tagSet(numbers));
    this.#packed.set(label, packed);
    return packed;
  }
}
