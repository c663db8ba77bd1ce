# Reference logits from timm and transformers: `python hub_logits.py MODEL FOLDER PIXELS FILES OUT`. FOLDER has the model's
# files, because Hub mirrors may not support the Python client. PIXELS has the bytes [images, 224, 224, 3] that Thaw
# decoded from FILES (a JSON list). OUT receives float32 logits for those pixels, then for the files with the model's
# own preprocessing.

import json
import sys

import numpy as np
import torch
from PIL import Image

name, folder, pixels, files, out = sys.argv[1:]
images = [Image.open(file).convert("RGB") for file in json.loads(files)]
given = np.fromfile(pixels, dtype=np.uint8).reshape(len(images), 224, 224, 3)

if name.startswith("timm/"):
    import timm

    network = timm.create_model(f"local-dir:{folder}", pretrained=True).eval()
    settings = timm.data.resolve_model_data_config(network)
    transform = timm.data.create_transform(**settings, is_training=False)
    own = torch.stack([transform(image) for image in images])
    mean, std = settings["mean"], settings["std"]
    logits = network
else:
    from transformers import AutoImageProcessor, AutoModelForImageClassification

    network = AutoModelForImageClassification.from_pretrained(folder).eval()
    processor = AutoImageProcessor.from_pretrained(folder)
    own = torch.cat([processor(image, return_tensors="pt")["pixel_values"] for image in images])
    mean, std = processor.image_mean, processor.image_std
    logits = lambda x: network(x).logits

same = (torch.from_numpy(given).float() / 255 - torch.tensor(mean)) / torch.tensor(std)
with torch.no_grad():
    found = torch.cat([logits(same.permute(0, 3, 1, 2)), logits(own)])
found.numpy().astype(np.float32).tofile(out)
