"""Trains the last blocks and the head with transformers' Trainer, using the benchmark's options."""

import os

from transformers import Trainer, TrainingArguments


def train_last_blocks(model, blocks, train, options, seed, collator=None):
    """`blocks` lists all the model's blocks; the last ones are trained. Returns the Trainer, for prediction."""
    model.base_model.requires_grad_(False)
    blocks[-options["blocks"] :].requires_grad_(True)
    arguments = TrainingArguments(
        output_dir=os.path.join(options["folder"], "trainer"),
        learning_rate=options["learningRate"],
        lr_scheduler_type="constant",
        weight_decay=0.01,
        max_grad_norm=0,
        num_train_epochs=options["epochs"],
        per_device_train_batch_size=options["batch"],
        per_device_eval_batch_size=32,
        save_strategy="no",
        report_to="none",
        disable_tqdm=True,
        use_cpu=True,
        seed=seed,
    )
    trainer = Trainer(model=model, args=arguments, train_dataset=train, data_collator=collator)
    trainer.train()
    return trainer
