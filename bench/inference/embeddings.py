"""Minimal baselines for embeddings.ts, and their comparison with Thaw's files."""

import json
import sys


def time(*command):
    import resource
    import subprocess

    status = subprocess.call(command)
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(json.dumps({"cpuSeconds": used.ru_utime + used.ru_stime, "peakBytes": used.ru_maxrss * 1024}), file=sys.stderr)
    sys.exit(status)


def ids(stem):
    return [json.loads(line)["id"] for line in open(f"{stem}.ids.jsonl")]


def timm(folder):
    import numpy as np
    import timm
    import torch
    from PIL import Image

    torch.set_num_threads(1)
    model = timm.create_model(f"local-dir:{folder}", pretrained=True).eval()
    prepare = timm.data.create_transform(**timm.data.resolve_model_data_config(model))
    files, vectors = ids("one"), []
    with torch.inference_mode():
        for start in range(0, len(files), 32):
            batch = torch.stack([prepare(Image.open(file).convert("RGB")) for file in files[start : start + 32]])
            vectors.append(model.forward_head(model.forward_features(batch), pre_logits=True))
    np.save("timm.npy", torch.cat(vectors).numpy())


def pixels():
    import numpy as np
    from PIL import Image

    rows = np.stack([np.asarray(Image.open(file).convert("RGB").resize((32, 32)), "float32").ravel() for file in ids("one")])
    np.save("pixels.npy", rows - rows.mean(0))


def unit(vectors):
    import numpy as np

    return vectors / np.linalg.norm(vectors, axis=1, keepdims=True)


def parquet_vectors(file):
    """Reads a file's embeddings, and checks that pyarrow and DuckDB agree."""
    import duckdb
    import numpy as np
    import pyarrow
    import pyarrow.parquet

    table = pyarrow.parquet.read_table(file)
    assert table.schema.field("vector").type.value_type == pyarrow.float32()
    vectors = table["vector"].combine_chunks().flatten().to_numpy().reshape(len(table), -1)
    assert np.array_equal(vectors, np.stack(duckdb.sql(f"select vector from '{file}'").fetchnumpy()["vector"]))
    return table["id"].to_pylist(), vectors


def judge_images():
    import numpy as np

    names, stored = parquet_vectors("emoji.parquet")
    assert names == ids("one") and np.array_equal(stored, np.load("one.npy"))
    classes = np.array([name.split("/")[1] for name in names])
    for name in ["one", "timm", "pixels"]:
        vectors = unit(np.load(f"{name}.npy"))
        similar = vectors @ vectors.T - 3 * np.eye(len(vectors))
        same = classes[np.argsort(-similar, axis=1)[:, :5]] == classes[:, None]
        print(f"{name}: precision@1 {same[:, 0].mean():.1%}, precision@5 {same.mean():.1%}")
    cosines = (unit(stored) * unit(np.load("timm.npy"))).sum(1)
    print(f"cosine similarity to timm's embedding: mean {cosines.mean():.5f}, min {cosines.min():.5f}")
    assert cosines.mean() > 0.99


def sentence_transformers(folder):
    import numpy as np
    import pyarrow.parquet
    import torch
    from sentence_transformers import SentenceTransformer

    torch.set_num_threads(1)
    texts = pyarrow.parquet.read_table("one.parquet", columns=["text"])["text"].to_pylist()
    np.save("library.npy", SentenceTransformer(folder, device="cpu").encode(texts))


def judge_texts():
    import numpy as np

    _, vectors = parquet_vectors("one.parquet")
    distance = np.abs(vectors - np.load("library.npy")).max()
    print(f"{len(vectors)} embeddings; max difference {distance:.1e} from sentence-transformers")
    assert distance < 1e-5


def numpy():
    import numpy as np

    vectors = np.load("drawn.npy")
    names = ids("drawn")
    similar = vectors @ vectors[names.index("row-77777")] / np.sqrt(np.einsum("ij,ij->i", vectors, vectors))
    json.dump([names[row] for row in np.argsort(-similar)[1:6]], open("numpy.found", "w"))


def judge_search():
    import numpy as np

    assert np.array_equal(parquet_vectors("drawn.parquet")[1], np.load("drawn.npy"))
    for name in ["drawn.npy", "drawn.parquet"]:
        assert [one["id"] for one in json.load(open(f"{name}.found"))["nearest"]] == json.load(open("numpy.found"))
    print("both files give the same nearest neighbors as NumPy")


globals()[sys.argv[1].replace("-", "_")](*sys.argv[2:])
