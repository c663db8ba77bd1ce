"""The TRL and PEFT baseline. `sft.py FOLDER RECIPE` trains adapters on FOLDER/train.jsonl and prints one
JSON line per seed: the loss on FOLDER/test.jsonl, the CPU time per step in the last epoch, and the mean token count
of a training conversation.
"""

import json
import sys
import time
from pathlib import Path

import pyarrow
import torch
from datasets import Dataset
from peft import LoraConfig
from transformers import AutoModelForCausalLM, AutoTokenizer, PrinterCallback, TrainerCallback, set_seed
from trl import SFTConfig, SFTTrainer

# The model's own template, with generation markers around each answer and its stop token.
MARKED = (
    "{% for message in messages %}"
    "{% if loop.first and message.role != 'system' %}"
    "<|im_start|>system\nYou are a helpful AI assistant named SmolLM, trained by Hugging Face<|im_end|>\n{% endif %}"
    "<|im_start|>{{ message.role + '\\n' }}{% if message.role == 'assistant' %}"
    "{% generation %}{{ message.content }}<|im_end|>{{ '\\n' }}{% endgeneration %}"
    "{% else %}{{ message.content }}<|im_end|>{{ '\\n' }}{% endif %}{% endfor %}"
)


class EpochTimes(TrainerCallback):
    def on_epoch_begin(self, args, state, control, **_):
        self.begun = time.process_time(), state.global_step

    def on_epoch_end(self, args, state, control, **_):
        self.step_seconds = (time.process_time() - self.begun[0]) / (state.global_step - self.begun[1])


def conversations(file):
    rows = [{"messages": json.loads(line)["messages"]} for line in open(file)]
    # Without a fingerprint, a dataset pickles its table to compute one, which dill cannot do with this pyarrow.
    return Dataset(pyarrow.Table.from_pylist(rows), fingerprint=Path(file).stem)


def train(folder, recipe, seed):
    set_seed(seed)
    tokenizer = AutoTokenizer.from_pretrained(recipe["model"])
    learned, held = (conversations(f"{folder}/{name}.jsonl") for name in ("train", "test"))
    own = tokenizer.apply_chat_template(held[0]["messages"], tokenize=False)
    tokenizer.chat_template = MARKED
    assert tokenizer.apply_chat_template(held[0]["messages"], tokenize=False) == own
    times = EpochTimes()
    settings = SFTConfig(
        output_dir=f"{folder}/trl",
        assistant_only_loss=True,
        per_device_train_batch_size=recipe["microBatch"],
        gradient_accumulation_steps=recipe["shards"],
        per_device_eval_batch_size=len(held),
        num_train_epochs=recipe["epochs"],
        learning_rate=recipe["learningRate"],
        lr_scheduler_type="constant",
        adam_epsilon=1e-7,
        max_grad_norm=0,
        gradient_checkpointing=False,
        bf16=False,
        use_cpu=True,
        seed=seed,
        save_strategy="no",
        report_to="none",
        disable_tqdm=True,
    )
    rank = recipe["rank"]
    trainer = SFTTrainer(
        model=AutoModelForCausalLM.from_pretrained(recipe["model"], dtype=torch.float32),
        args=settings,
        train_dataset=learned,
        eval_dataset=held,
        processing_class=tokenizer,
        peft_config=LoraConfig(r=rank, lora_alpha=2 * rank, target_modules=["q_proj", "v_proj"], task_type="CAUSAL_LM"),
        callbacks=[times],
    )
    trainer.remove_callback(PrinterCallback)
    trainer.train()
    tokens = sum(map(len, trainer.train_dataset["input_ids"])) / len(learned)
    return {"loss": trainer.evaluate()["eval_loss"], "stepSeconds": times.step_seconds, "tokens": tokens}


if __name__ == "__main__":
    torch.set_num_threads(1)
    given = json.loads(sys.argv[2])
    for one in given["seeds"]:
        print(json.dumps(train(sys.argv[1], given, one)), flush=True)
