// What Thaw knows of a family of transformers' networks, and of one network by its config.json. All that sets a family
// apart stands in its own file in families/: other files ask its members, and never which family it is.

import type { DropoutRates } from '@thaw/common/model/dropout.ts';
import type { Graph, Tensor } from '@thaw/common/model/graph.ts';
import type { z } from 'zod';
import type { GgufLayout } from '../gguf/gguf-layout.ts';
import type { OriginModule } from '../peft/peft-modules.ts';
import type { ModelSource } from '../sources/model-source.ts';
import type { Add, BlockSizes } from './add-blocks.ts';

export type Family = TextFamily | PictureFamily | ClipFamily;

interface FamilyOf<Facts> {
  /** The `model_type` of config.json. */
  readonly type: string;
  /** The name that people know. */
  readonly title: string;
  /** Reads config.json. A setting that would make another network of it is refused by its name. */
  readonly config: z.ZodType<Omit<Facts, 'family'>>;
  readonly names: FamilyNames;
  /** Set where files have matrices as [in, out]; others have [out, in]. */
  readonly hasInputsFirst?: true;
  /** Makes the tensors that `graph` takes, where files have them in pieces, joined or not at all. */
  fold?(tensors: Tensors, facts: TransformerFacts, graph: Graph): void;
  /** Reverses fold(), so that transformers opens what is written. */
  unfold?(tensors: Tensors, facts: TransformerFacts): void;
  /**
   * The module whose matrix `name` is, or is a part of. Null where the module there has another matrix than the graph.
   */
  moduleOf?(name: string): OriginModule | null;
  /**
   * What a module or a tensor of the files is called once transformers has loaded it, where that differs: PEFT looks for
   * those names. A name that is such a one already stays as it is.
   */
  asLoaded?(name: string): string;
}

export interface FamilyNames {
  /** Prefix of the network's names in classes that have a head of their own. */
  readonly network: string;
  /** Beginning of a block's names, before its number. */
  readonly block: string;
  /** Names of modules by the last part of a layer's path, in a block or outside of all. */
  readonly modules: Readonly<Record<string, string>>;
  /** Names of modules of layers that belong to the classifier, not to the network. They go before `modules`. */
  readonly classifier: Readonly<Record<string, string>>;
}

/** A file's tensors, by their names in transformers. */
export type Tensors = Map<string, Tensor>;

export interface TextFamily extends FamilyOf<TextFacts> {
  /** How the names of its classes in transformers begin. */
  readonly className: string;
  /**
   * How the name of the class ends that tells which token comes next; absent where the network tells something else.
   */
  readonly writer?: 'ForCausalLM' | 'LMHeadModel';
  /** The activation that classifiers have between the first token and the classes; absent where there are none. */
  readonly pooling?: 'relu' | 'tanh';
  /** Adds the network behind its table of tokens. Returns the path of the last layer. */
  build(add: Add, tokens: string, facts: TextFacts, ending: TextEnding): string;
  /**
   * How llama.cpp knows the network, or the setting of config.json that it lacks for this family. Absent where the family
   * is not written as GGUF.
   */
  gguf?(facts: TextFacts): GgufLayout | string;
}

export interface TextEnding {
  /** Path of the text itself. */
  readonly text: string;
  /** Whether the file has the layer that transformers puts between the first token and a classifier. */
  readonly isPooled: boolean;
  /** Whether to add the layer that answers for each token, where the facts tell of one. */
  readonly hasTokenHead?: boolean | undefined;
  /**
   * The token behind the first of two texts that are read together; absent where texts come alone. Networks without
   * types have no use for it.
   */
  readonly separator?: number | undefined;
}

export interface PictureFamily extends FamilyOf<PictureFacts> {
  readonly className: string;
  /**
   * Adds what makes features of the layer `normed`, [places, width], whose first place is that of the whole picture.
   */
  features(add: Add, normed: string, shape: readonly [places: number, width: number]): string;
}

export interface ClipFamily extends FamilyOf<ClipFacts> {
  /** What suits the network where a job says nothing. */
  readonly usual?: Pick<ModelSource, 'preprocessing' | 'usualRate' | 'usualFeatures' | 'usualHead'>;
}

export type TransformerFacts = TextFacts | PictureFacts | ClipFacts;

export interface NetworkFacts extends BlockSizes {
  /** Class names of the network's own classifier; none without one. */
  readonly labels: readonly string[];
  /** What the network tells of each token of a text: classes by their names, or where an answer begins and ends. */
  readonly ofTokens?: { readonly kind: 'entities' | 'answers'; readonly labels: readonly string[] };
  /** What transformers drops when it trains the network. */
  readonly dropout: DropoutRates;
}

export interface TextFacts extends NetworkFacts {
  readonly family: TextFamily;
  /** How many rows the table of tokens has; `places` is the same for places. */
  readonly tokens: number;
  readonly places: number;
  /** Row of the table of places that a text's first place has; the first one where it is absent. */
  readonly firstPlace?: number;
  /** For how many types of texts files have a vector; absent where they have none. */
  readonly types?: number;
  /** Set where the second of two texts has another type than the first. */
  readonly hasSecondType?: boolean;
}

export interface PictureFacts extends NetworkFacts {
  readonly family: PictureFamily;
  /** Height and width of a patch, in pixels. */
  readonly patch: number;
  /** Height and width of the pictures that it was made for. */
  readonly side: number;
}

export interface ClipFacts extends NetworkFacts {
  readonly family: ClipFamily;
  readonly patch: number;
  /** How many frames a patch reaches over. */
  readonly tubelet: number;
  /** Frames and side of a clip, where a job says nothing. */
  readonly usualSize: { readonly frames: number; readonly side: number };
  /**
   * Whether patches have numbered places, those of a clip of the usual size. Otherwise places are turned, for any size.
   */
  readonly hasPlaces: boolean;
  /** Whether the vectors of patches are normalised at the end. */
  readonly isNormed: boolean;
}

export function isOfPictures(facts: TransformerFacts): facts is PictureFacts {
  return 'patch' in facts && !isOfClips(facts);
}

export function isOfClips(facts: TransformerFacts): facts is ClipFacts {
  return 'tubelet' in facts;
}
