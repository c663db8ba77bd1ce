"""Queries `thaw serve` with the official OpenAI client, and prints the responses as JSON."""

import json
import sys

import openai

client = openai.OpenAI(base_url=sys.argv[1], api_key="none", max_retries=0)
[model] = [one.id for one in client.models.list()]


def ask(*messages, **options):
    return client.chat.completions.create(model=model, messages=messages, temperature=0, **options)


def summary(completion):
    [choice] = completion.choices
    return [choice.message.content, choice.finish_reason]


def refused(*messages, **options):
    try:
        ask(*messages, **options)
    except openai.BadRequestError as error:
        return [error.param, error.code]


upper, lower = {"role": "user", "content": "BEAD"}, {"role": "user", "content": [{"type": "text", "text": "bead"}]}
first = ask(upper)
second = ask(upper, first.choices[0].message, lower, max_tokens=1)
with client.chat.completions.stream(
    model=model, messages=[upper], temperature=0, stream_options={"include_usage": True}
) as stream:
    pieces = [event.delta for event in stream if event.type == "content.delta"]
    streamed = stream.get_final_completion()
responses = {
    "model": client.models.retrieve(model).id,
    "answers": [summary(first), summary(ask(lower, seed=7, top_p=0.5)), summary(streamed)],
    "pieces": [piece for piece in pieces if piece],
    "usage": [[one.usage.prompt_tokens, one.usage.completion_tokens] for one in (first, streamed)],
    "cached": second.usage.prompt_tokens_details.cached_tokens,
    "ended": [summary(ask(upper, stop=["es"])), summary(ask(upper, max_completion_tokens=2))],
    "refused": [
        refused(upper, n=2),
        refused(upper, tools=[{"type": "function", "function": {"name": "look_up"}}], tool_choice="required"),
        refused({"role": "user", "content": "a" * 99}, stream=True),
    ],
}
print(json.dumps(responses))
