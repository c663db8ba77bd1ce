"""Reads files with the gguf package and prints their metadata, shapes, and tensor names unknown to llama.cpp."""

import json
import sys

import gguf

for file in sys.argv[1:]:
    reader = gguf.GGUFReader(file)
    settings = {name: field.contents() for name, field in reader.fields.items()}
    architecture = next(key for key, name in gguf.MODEL_ARCH_NAMES.items() if name == settings["general.architecture"])
    known = {gguf.TENSOR_NAMES[one].format(bid=block) for one in gguf.MODEL_TENSORS[architecture] for block in (0, 1)}
    tensors = {one.name: {"shape": one.data.shape, "values": one.data.ravel().tolist()} for one in reader.tensors}
    unknown = [name for name in tensors if name.rsplit(".", 1)[0] not in known]
    print(json.dumps({"settings": settings, "tensors": tensors, "unknown": unknown}))
