"""Records the outputs of small transformers models with synthetic weights, for transformers.test.ts. Only this
script needs torch and transformers.

Usage: transformers_models.py > transformers.golden.json. Weights are generated under their save_pretrained names
and loaded with from_pretrained. For each model it stores config.json and samples of the last hidden state and
logits.
"""

import json
import sys
import tempfile
from pathlib import Path

import numpy as np
import torch
import transformers as t
from safetensors.torch import load_file, save_file

from synthetic_weights import pictures, sampled, uniform

TOKENS = 60
PLACES = 12
BLOCKS = {"num_hidden_layers": 2, "num_attention_heads": 4, "hidden_size": 32}
ENCODER = {**BLOCKS, "intermediate_size": 48, "vocab_size": TOKENS}
DISTILBERT = {"n_layers": 2, "n_heads": 4, "dim": 32, "hidden_dim": 48, "vocab_size": TOKENS}
GPT2 = {"n_layer": 2, "n_head": 4, "n_embd": 32, "n_positions": 20, "vocab_size": TOKENS}
SPECIAL = {"bos_token_id": 1, "eos_token_id": 2}
DECODER = {**ENCODER, "num_key_value_heads": 2, "max_position_embeddings": 20, **SPECIAL}
LLAMA3 = {"rope_type": "llama3", "factor": 4.0, "low_freq_factor": 1.0, "high_freq_factor": 4.0, "original_max_position_embeddings": 16}
# Sliding windows are shorter than the texts, and soft caps are low enough to have an effect.
GEMMA = {**DECODER, "head_dim": 12, "query_pre_attn_scalar": 7, "sliding_window": 5}
GEMMA3 = {"sliding_window_pattern": 2, "rope_theta": 500.0, "rope_local_base_freq": 20.0, "rope_scaling": {"rope_type": "linear", "factor": 2.0}}

NETWORKS = {
    "GPT-2": (t.GPT2LMHeadModel, t.GPT2Config(**GPT2, **SPECIAL)),
    "Llama": (t.LlamaForCausalLM, t.LlamaConfig(tie_word_embeddings=True, **DECODER)),
    "Llama with biases, scaled places and a table of its own for the output": (
        t.LlamaForCausalLM,
        t.LlamaConfig(attention_bias=True, mlp_bias=True, rope_scaling=LLAMA3, rope_theta=100.0, **DECODER),
    ),
    "Mistral": (t.MistralForCausalLM, t.MistralConfig(head_dim=16, sliding_window=16, **DECODER)),
    "Qwen2": (t.Qwen2ForCausalLM, t.Qwen2Config(tie_word_embeddings=True, **DECODER)),
    "Qwen3": (t.Qwen3ForCausalLM, t.Qwen3Config(tie_word_embeddings=True, head_dim=12, **DECODER)),
    "Gemma": (t.GemmaForCausalLM, t.GemmaConfig(head_dim=12, **DECODER)),
    "Gemma 2": (t.Gemma2ForCausalLM, t.Gemma2Config(attn_logit_softcapping=3.0, final_logit_softcapping=4.0, **GEMMA)),
    "Gemma 3": (t.Gemma3ForCausalLM, t.Gemma3TextConfig(**GEMMA3, **{**GEMMA, "num_hidden_layers": 3})),
    "BERT": (t.BertModel, t.BertConfig(max_position_embeddings=20, **ENCODER)),
    "BERT with a classifier": (t.BertForSequenceClassification, t.BertConfig(max_position_embeddings=20, num_labels=3, **ENCODER)),
    "RoBERTa": (t.RobertaModel, t.RobertaConfig(max_position_embeddings=20, **ENCODER)),
    "RoBERTa with a classifier": (t.RobertaForSequenceClassification, t.RobertaConfig(max_position_embeddings=20, **ENCODER)),
    "XLM-RoBERTa": (t.XLMRobertaModel, t.XLMRobertaConfig(max_position_embeddings=20, type_vocab_size=1, **ENCODER)),
    "XLM-RoBERTa with a classifier": (
        t.XLMRobertaForSequenceClassification,
        t.XLMRobertaConfig(max_position_embeddings=20, type_vocab_size=1, **ENCODER),
    ),
    "DistilBERT": (t.DistilBertModel, t.DistilBertConfig(max_position_embeddings=20, **DISTILBERT)),
    "DistilBERT with a classifier": (
        t.DistilBertForSequenceClassification,
        t.DistilBertConfig(max_position_embeddings=20, **DISTILBERT),
    ),
    "DistilBERT that answers questions": (
        t.DistilBertForQuestionAnswering,
        t.DistilBertConfig(max_position_embeddings=20, **DISTILBERT),
    ),
    "RoBERTa that answers questions": (t.RobertaForQuestionAnswering, t.RobertaConfig(max_position_embeddings=20, **ENCODER)),
    "RoBERTa with classes of tokens": (
        t.RobertaForTokenClassification,
        t.RobertaConfig(max_position_embeddings=20, num_labels=3, **ENCODER),
    ),
    "BERT with classes of tokens": (t.BertForTokenClassification, t.BertConfig(max_position_embeddings=20, num_labels=3, **ENCODER)),
    "BERT that answers questions": (t.BertForQuestionAnswering, t.BertConfig(max_position_embeddings=20, **ENCODER)),
    "ViT": (t.ViTForImageClassification, t.ViTConfig(image_size=32, patch_size=8, intermediate_size=48, **BLOCKS)),
    "DINOv2": (t.Dinov2Model, t.Dinov2Config(image_size=56, patch_size=8, **BLOCKS)),
    "DINOv2 with a classifier": (
        t.Dinov2ForImageClassification,
        t.Dinov2Config(image_size=40, patch_size=8, **BLOCKS),
    ),
}
HEIGHT, WIDTH = 32, 32
# Models with token types get a text pair, with this separator token at this position.
SEPARATOR, DIVIDED = 1, 5


def value(name, tensor):
    """transformerState() of transformers.test.ts."""
    low, high = -0.3, 0.3
    if len(tensor.shape) in (2, 4):
        high = np.sqrt(6 / np.prod(tensor.shape[1:]))
        low = -high
    elif name.endswith(("weight", "lambda1")):
        low, high = 0.5, 1.5
    values = low + (high - low) * uniform(name, tensor.numel())
    return torch.from_numpy(values.astype(np.float32).reshape(tensor.shape))


def made(kind, config):
    with tempfile.TemporaryDirectory() as folder:
        kind(config).save_pretrained(folder)
        file = Path(folder) / "model.safetensors"
        tensors = {name: value(name, tensor) for name, tensor in load_file(file).items()}
        save_file(tensors, file, {"format": "pt"})
        shapes = {name: ["float32", *tensor.shape] for name, tensor in tensors.items()}
        return kind.from_pretrained(folder).eval().double(), json.loads((Path(folder) / "config.json").read_text()), shapes


def texts(ends):
    """Two texts. The second is shorter, except for language models, whose outputs at padding are never used."""
    tokens = 3 + np.floor(uniform("texts", 2 * PLACES) * (TOKENS - 3)).astype(np.int64).reshape(2, PLACES)
    present = np.ones((2, PLACES), np.int64)
    if ends:
        present[1, PLACES - 4 :] = 0
    return {"input_ids": torch.from_numpy(tokens * present), "attention_mask": torch.from_numpy(present)}


def in_pairs(input_ids, attention_mask):
    input_ids[:, DIVIDED] = SEPARATOR
    types = (torch.arange(PLACES) > DIVIDED).long().expand_as(input_ids)
    return {"input_ids": input_ids, "attention_mask": attention_mask, "token_type_ids": types}


def golden(kind, config):
    model, written, shapes = made(kind, config)
    are_pairs = kind is t.BertForQuestionAnswering
    given = {"pixel_values": pictures(HEIGHT, WIDTH)} if "patch_size" in written else texts(ends=not written["architectures"][0].endswith(("LMHeadModel", "ForCausalLM")))
    if are_pairs:
        given = in_pairs(**given)
    if written["model_type"] == "vit":
        given["interpolate_pos_encoding"] = True
    found = model(**given, output_hidden_states=True)
    # For ViT and DINOv2, the base model returns the hidden state after the final LayerNorm.
    state = model.base_model(**given).last_hidden_state
    outputs = {"state": sampled(state)}
    if "logits" in found:
        outputs["logits"] = sampled(found.logits)
    if "start_logits" in found:
        outputs["logits"] = sampled(torch.stack([found.start_logits, found.end_logits], -1))
    return {"config": written, "shapes": shapes, "outputs": outputs, **({"divided": [SEPARATOR, DIVIDED]} if are_pairs else {})}


with torch.no_grad():
    networks = {name: golden(*network) for name, network in NETWORKS.items()}
json.dump({"made": f"torch {torch.__version__.split('+')[0]}, transformers {t.__version__}", "networks": networks}, sys.stdout)
print()
