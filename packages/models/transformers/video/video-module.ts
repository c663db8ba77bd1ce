// The source of video_classifier.py, which joins a transformers encoder and Thaw's head, for which transformers has no
// class. Its function load() reads the files in its own folder. Pure.

import type { TorchHead } from './torch-head.ts';
import type { VideoEncoder } from './video-encoder.ts';

export interface VideoClassifier {
  readonly encoder: VideoEncoder;
  readonly head: TorchHead;
}

/** The module for a folder with the merged weights. */
export function mergedModule(model: VideoClassifier): string {
  const { className } = model.encoder.torch;
  const load = `def load():
    """Loads the trained model. Any LoRA adapters are merged into the encoder's weights."""
    return VideoClassifier(${className}.from_pretrained(FOLDER)).eval()`;
  return moduleOf(model, [`from transformers import ${className}`], load);
}

/** The module for a folder with PEFT adapters. */
export function adapterModule(model: VideoClassifier): string {
  const { torch, facts, size } = model.encoder;
  const { ofConfig, ofEncoder } = torch.resizing(size);
  const line = (statement?: string): string => (statement ? `\n    ${statement}` : '');
  const load = `def load(base=None):
    """Applies the LoRA adapters to the pretrained model. Pass its path if it is not on the Hugging Face Hub."""
    adapters = PeftConfig.from_pretrained(str(FOLDER))
    base = base or adapters.base_model_name_or_path
    config = AutoConfig.from_pretrained(base, revision=adapters.revision)${line(ofConfig)}
    model = AutoModel.from_pretrained(base, revision=adapters.revision, config=config, dtype=torch.float32)
    encoder = PeftModel.from_pretrained(model, str(FOLDER)).get_base_model()${torch.submodule ? `.${torch.submodule}` : ''}
    del encoder.${facts.family.names.block.slice(0, -1)}[${facts.blocks}:]  # The head was trained on this depth.${line(ofEncoder)}
    return VideoClassifier(encoder).eval()`;
  const imports = ['from peft import PeftConfig, PeftModel', 'from transformers import AutoConfig, AutoModel'];
  return moduleOf(model, imports, load);
}

function moduleOf({ encoder, head }: VideoClassifier, imports: readonly string[], load: string): string {
  const { facts, torch, size, segments, layers } = encoder;
  return `"""A video classifier that was trained with Thaw: ${facts.family.title} from transformers, with a pooling and a head."""

from pathlib import Path

import torch
import torch.nn.functional as F
${['from safetensors.torch import load_file', 'from torch import nn', ...imports].sort().join('\n')}

FOLDER = Path(__file__).parent


${load}


class VideoClassifier(nn.Module):
    """Maps normalized RGB clips, [batch, ${segments * size.frames}, 3, ${size.height}, ${size.width}], to logits."""

    def __init__(self, encoder):
        super().__init__()
        self.encoder = encoder
        self.head = Head()
        self.head.load_state_dict(load_file(FOLDER / "head.safetensors"))

    def forward(self, pixel_values):
        # The encoder reads each segment of ${size.frames} frames on its own.
        segments = pixel_values.unflatten(1, (-1, ${size.frames})).flatten(0, 1)
        tokens = ${torch.tokens}
        return self.head(tokens.reshape(len(pixel_values), ${layers.at(-1)?.outputShape.join(', ')}))


${head.source}
`;
}
