"""Checks Thaw's re-exported files: onnxruntime's outputs against Thaw's, and their names against the source file's.

python3 onnx_written.py STEM ...
"""

import json
import sys
from pathlib import Path

import numpy
import onnx
import onnxruntime

TOLERANCE = 1e-4
WITH_WEIGHTS = {"Conv", "Gemm", "MatMul", "BatchNormalization", "LayerNormalization"}


def weighted_nodes(file):
    """The nodes that read stored weights, with the names and shapes of these."""
    graph = onnx.load(file, load_external_data=False).graph
    shapes = {tensor.name: list(tensor.dims) for tensor in graph.initializer}
    nodes = [node for node in graph.node if node.op_type in WITH_WEIGHTS and node.input[1] in shapes]
    return {node.name: (node.op_type, node.input[1], shapes[node.input[1]]) for node in nodes}


def compared(stem):
    said = json.loads(Path(f"{stem}.written.json").read_text())
    pictures = numpy.fromfile(f"{stem}.pictures", "float32").reshape(2, said["size"], said["size"], 3)
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    session = onnxruntime.InferenceSession(f"{stem}.written.onnx", options)
    [found] = session.run(["probabilities"], {"pictures": pictures.transpose(0, 3, 1, 2)})
    apart = abs(found.flatten() - said["probabilities"]).max()
    source, written = weighted_nodes(f"{stem}.onnx"), weighted_nodes(f"{stem}.written.onnx")
    kept = sum(written.get(name) == node for name, node in source.items())
    print(f"{Path(stem).name}: onnxruntime differs by {apart:.1e}; {kept} of {len(source)} nodes with weights keep their names")
    return apart <= TOLERANCE


def passes(stem):
    try:
        return compared(stem)
    except Exception as error:
        print(f"{Path(stem).name}: {error}")
        return False


print(f"{sum(map(passes, sys.argv[1:]))} of {len(sys.argv) - 1} are re-exported correctly")
