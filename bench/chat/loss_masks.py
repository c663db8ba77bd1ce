"""Writes tokenizers with TRL's chat templates, and the labels that SFTTrainer produces with assistant_only_loss.
loss-masks.ts passes a folder whose wanted.json lists the cases.
"""

import json
import pathlib
import re
import sys

import datasets
import dill
import tokenizers
import transformers
import trl

folder = pathlib.Path(sys.argv[1])
wanted = json.loads((folder / "wanted.json").read_text())
shipped = pathlib.Path(trl.__file__).parent / "chat_templates"
templates = {one["name"]: (shipped / f"{one['name']}.jinja").read_text() for one in wanted["families"]}
SPECIAL_TOKEN = r"<\|\w+\|>|<｜[^｜]+｜>|<(?:start|end)_of_turn>"
special_tokens = {token for text in templates.values() for token in re.findall(SPECIAL_TOKEN, text)}
special_tokens |= {one[end] for one in wanted["families"] for end in ("bos", "eos")}
datasets.disable_progress_bars()
# dill treats packages outside site-packages, like these, as user code, and fails to pickle them.
dill._dill._is_builtin_module = lambda module: module.__name__ != "__main__"


def pieces():
    """A SentencePiece-style tokenizer, like Mistral's and Phi-3's, which adds a prefix space."""
    made = tokenizers.Tokenizer(tokenizers.models.BPE(byte_fallback=True))
    made.pre_tokenizer = tokenizers.pre_tokenizers.Metaspace(prepend_scheme="first")
    made.train_from_iterator(wanted["prose"].split(), tokenizers.trainers.BpeTrainer(vocab_size=3000, show_progress=False))
    stored = json.loads(made.to_str())
    vocabulary = stored["model"]["vocab"]
    vocabulary.update({f"<0x{byte:02X}>": len(vocabulary) + byte for byte in range(256)})
    stored["pre_tokenizer"]["split"] = False
    made = tokenizers.Tokenizer.from_str(json.dumps(stored))
    decoders = tokenizers.decoders
    made.decoder = decoders.Sequence([decoders.Replace("▁", " "), decoders.ByteFallback(), decoders.Fuse(), decoders.Strip(" ", 1)])
    return made


def lines():
    """SmolLM2's vocabulary with a pre-tokenizer that keeps consecutive newlines together, as in Llama 3 and Qwen."""
    made, steps = tokenizers.Tokenizer.from_file(wanted["tokenizer"]), tokenizers.pre_tokenizers
    words = tokenizers.Regex(r"\s*[\r\n]+| ?\p{L}+|\p{N}| ?[^\s\p{L}\p{N}]+|\s+")
    made.pre_tokenizer = steps.Sequence([steps.Split(words, "isolated"), steps.ByteLevel(add_prefix_space=False, use_regex=False)])
    return made


loaded = {}
for kind, made in {"bytes": tokenizers.Tokenizer.from_file(wanted["tokenizer"]), "lines": lines(), "pieces": pieces()}.items():
    made.add_special_tokens(sorted(special_tokens))
    made.add_tokens([tokenizers.AddedToken(word, normalized=False) for word in ("<think>", "</think>")])
    made.save(str(folder / f"{kind}.json"))
    loaded[kind] = transformers.PreTrainedTokenizerFast(tokenizer_object=made, pad_token="<|endoftext|>")

# The trainer requires a model, which is never run.
size = {"hidden_size": 8, "intermediate_size": 8, "num_hidden_layers": 1, "num_attention_heads": 1}
model = transformers.LlamaForCausalLM(transformers.LlamaConfig(vocab_size=len(loaded["bytes"]), **size))
options = trl.SFTConfig(str(folder / "unused"), assistant_only_loss=True, use_cpu=True, bf16=False, report_to=[])


def is_taken(tokenizer, messages):
    try:
        return bool(tokenizer.apply_chat_template(messages, tokenize=False))
    except Exception:
        return False


labels = {}
for family in wanted["families"]:
    name, tokenizer = family["name"], loaded[family["kind"]]
    config = {"chat_template": templates[name], "bos_token": family["bos"], "eos_token": family["eos"]}
    (folder / f"{name}.config.json").write_text(json.dumps(config))
    for field, value in config.items():
        setattr(tokenizer, field, value)
    taken = [is_taken(tokenizer, messages) for messages in wanted["conversations"]]
    rows = datasets.Dataset.from_list([{"messages": one} for one, fits in zip(wanted["conversations"], taken) if fits])
    made = iter(trl.SFTTrainer(model, options, train_dataset=rows, processing_class=tokenizer).train_dataset)
    found = [next(made) if fits else None for fits in taken]
    labels[name] = [row and {"ids": row["input_ids"], "learned": [one != -100 for one in row["labels"]]} for row in found]
(folder / "labels.json").write_text(json.dumps(labels))
print(f"TRL {trl.__version__}, transformers {transformers.__version__}")
