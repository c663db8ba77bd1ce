// Types that describe a transformers model family, and one model's properties from its config.json. All family-specific
// logic is in that family's file in families/. Other code uses this interface and never branches on the family.

import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import type { DropoutRates } from '@thaw/graph/dropout.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Add } from '@thaw/graph/infer.ts';
import type { PatchGrid } from '@thaw/graph/layers/rope-3d.ts';
import type { z } from 'zod';
import type { GgufLayout } from '../gguf/gguf-layout.ts';
import type { OriginModule } from '../peft/peft-modules.ts';
import type { ModelSource } from '../sources/model-source.ts';
import type { BlockSizes } from './add-blocks.ts';

export type Family = TextFamily | ImageFamily | ClipFamily;

interface FamilyOf<Facts> {
  /** The `model_type` of config.json. */
  readonly type: string;
  /** Display name. */
  readonly title: string;
  /** Parses config.json. An unsupported setting that would change the model is rejected by name. */
  readonly config: z.ZodType<Omit<Facts, 'family'>>;
  readonly names: FamilyNames;
  /** Set if files store matrices as [in, out] instead of [out, in]. */
  readonly hasInputsFirst?: true;
  /** Derives the tensors that `graph` needs when files store them split, fused or not at all. */
  fold?(tensors: Tensors, facts: TransformerFacts, graph: Graph): void;
  /** Reverses fold(), so that transformers can load the export. */
  unfold?(tensors: Tensors, facts: TransformerFacts): void;
  /**
   * Returns the transformers module that contains the matrix `name`, which may be part of a fused matrix. Returns null
   * if fold() has changed the module's weights.
   */
  moduleOf?(name: string): OriginModule | null;
  /**
   * Maps a module or tensor name in the file to its name after transformers has loaded it, which is the name that PEFT
   * uses. An already mapped name is unchanged.
   */
  asLoaded?(name: string): string;
}

export interface FamilyNames {
  /** Prefix of the backbone's tensors in classes with a head (`base_model_prefix`). */
  readonly backbone: string;
  /** Prefix of a block's tensor names, up to the block index, such as `encoder.layer.`. */
  readonly block: string;
  /** Module names, keyed by the last part of the layer path, inside or outside a block. */
  readonly modules: Readonly<Record<string, string>>;
  /** Module names of the classifier's layers. They take priority over `modules`. */
  readonly classifier: Readonly<Record<string, string>>;
}

/** A file's tensors, by their names in transformers. */
export type Tensors = Map<string, Tensor>;

export interface TextFamily extends FamilyOf<TextFacts> {
  /** Prefix of the transformers class names. */
  readonly className: string;
  /** Suffix of the causal LM class name; absent for encoders. */
  readonly causalLmSuffix?: 'ForCausalLM' | 'LMHeadModel';
  /** Activation of the pooler between the first token and the classifier; absent if the family has no classifier. */
  readonly pooling?: 'relu' | 'tanh';
  /** Adds the layers after the token embedding. Returns the path of the last layer. */
  build(add: Add, tokens: string, facts: TextFacts, ending: TextBuildOptions): string;
  /**
   * Returns the GGUF layout, or the config.json setting that llama.cpp does not support for this family. Absent if the
   * family has no GGUF export.
   */
  gguf?(facts: TextFacts): GgufLayout | string;
}

export interface TextBuildOptions {
  /** Path of the token input. */
  readonly text: string;
  /** Whether the weights include the pooler, the layer between the first token and the classifier. */
  readonly isPooled: boolean;
  /** Whether mean pooling replaces the first token and the pooler. */
  readonly poolsMean?: boolean | undefined;
  /** Whether to add the per-token head, if the config describes one. */
  readonly hasTokenHead?: boolean | undefined;
  /** ID of the separator token in a text pair; absent for single texts. Models without token types ignore it. */
  readonly separator?: number | undefined;
}

export interface ImageFamily extends FamilyOf<ImageFacts> {
  readonly className: string;
  /** Adds the layers that pool `normed`, [positions, width], into features. Position 0 is the class token. */
  features(add: Add, normed: string, shape: readonly [positions: number, width: number]): string;
}

export interface ClipFamily extends FamilyOf<ClipFacts> {
  /** Defaults for settings that the job omits. */
  readonly usual?: Pick<
    ModelSource,
    'preprocessing' | 'usualRate' | 'usualFeatures' | 'usualHead' | 'largeDatasetSize' | 'keepsCrop'
  >;
  /** Adds the layers after the input, unless they are standard blocks that attend over all patches. */
  readonly encode?: (add: Add, clip: string, facts: ClipFacts, patches: PatchGrid) => ClipEncoding;
  /** Absent if the family has no export for PyTorch. */
  readonly torch?: TorchEncoder;
}

/** How a video encoder is exported to transformers, and used in the Python module that adds the head. */
export interface TorchEncoder {
  /** The transformers class of the encoder alone. */
  readonly className: string;
  /** Returns that class's config for square frames. */
  config(facts: ClipFacts, size: ClipSize): object;
  /** Reverses fold(), and adds the tensors that the class has but the graph does not. Names have no backbone prefix. */
  complete(tensors: Tensors, facts: ClipFacts): void;
  /** The Python expression that computes the patch grid's vectors from `self.encoder` and the clips `segments`. */
  readonly tokens: string;
  /** The encoder's module in the pretrained AutoModel; absent if that model is the encoder. */
  readonly submodule?: string;
  /** Returns the Python statement that fits the pretrained model to the clip's size: its `config`, or its loaded `encoder`. */
  resizing(size: ClipSize): { readonly ofConfig?: string; readonly ofEncoder?: string };
}

export interface ClipSize {
  readonly frames: number;
  readonly height: number;
  readonly width: number;
}

/** The output of a video encoder. */
export interface ClipEncoding {
  /** Path of the last layer, [positions, width]. */
  readonly tokens: string;
  /** The feature map that these positions form. */
  readonly grid: PatchGrid;
}

export type TransformerFacts = TextFacts | ImageFacts | ClipFacts;

export interface CommonFacts extends BlockSizes {
  /** Class names of the pretrained classifier; empty if there is none. */
  readonly labels: readonly string[];
  /** The per-token head: entity labels for NER, or start and end logits for question answering. */
  readonly ofTokens?: { readonly kind: 'entities' | 'answers'; readonly labels: readonly string[] };
  /** Dropout rates that transformers uses when it trains the model. */
  readonly dropout: DropoutRates;
}

export interface TextFacts extends CommonFacts {
  readonly family: TextFamily;
  /** Vocabulary size. */
  readonly tokens: number;
  /** The config's limit on positions, such as `max_position_embeddings`. */
  readonly positions: number;
  /** Position ID of the first token. Defaults to 0. */
  readonly firstPosition?: number;
  /** Number of token type embeddings; absent if the model has none. */
  readonly types?: number;
  /** Set if the second text of a pair has its own token type. */
  readonly hasSecondType?: boolean;
  /** The classifier's bias, if the model was exported with a pooling block (pooling-block.ts). */
  readonly meanPoolingBias?: readonly number[];
}

export interface ImageFacts extends CommonFacts {
  readonly family: ImageFamily;
  /** Height and width of a patch, in pixels. */
  readonly patch: number;
  /** Image height and width in pretraining. */
  readonly side: number;
}

export interface ClipFacts extends CommonFacts {
  readonly family: ClipFamily;
  readonly patch: number;
  /** Number of frames that a patch spans. */
  readonly tubelet: number;
  /** Default frame count and frame size of a clip. */
  readonly usualSize: { readonly frames: number; readonly side: number };
  /** Whether the model has absolute position embeddings for the default clip size, instead of RoPE for any size. */
  readonly hasAbsolutePositions: boolean;
  /** Whether a final LayerNorm follows the last block. */
  readonly isNormed: boolean;
}

export function isImageTransformer(facts: TransformerFacts): facts is ImageFacts {
  return 'patch' in facts && !isVideoTransformer(facts);
}

export function isVideoTransformer(facts: TransformerFacts): facts is ClipFacts {
  return 'tubelet' in facts;
}
