// Model card examples that run an image classifier in Keras, PyTorch and TensorFlow.js, from a file to probabilities.
// test/parity/exports/model-card.check.ts runs them verbatim.

import { resizeSnippets } from '@thaw/tasks/modalities/images/resizing-text.ts';
import type { ImageSettings } from '@thaw/tasks/modalities/images/settings.ts';
import { type CardFormats, codeHeading, exampleLines } from './code-section.ts';

/**
 * Returns the section with its heading, or nothing if none of these formats supports the model. Formats that were not
 * exported are listed with their export command.
 */
export function imageCode(settings: ImageSettings, formats: CardFormats): string[] {
  const timm = { title: 'PyTorch, with `pip install timm`', code: torch(formats.ending) };
  const inPython = [
    ...exampleLines({ title: 'Keras', format: 'keras', language: 'python', code: keras }, formats),
    ...exampleLines({ ...timm, format: 'timm', language: 'python' }, formats),
  ];
  const tfjs = { title: 'TensorFlow.js, with sharp to read the file', code: tensorflowJs(settings) };
  const inJs = exampleLines({ ...tfjs, format: 'tfjs', language: 'js' }, formats);
  if (inPython.length + inJs.length === 0) return [];
  return [
    codeHeading,
    '',
    ...(inPython.length > 0
      ? ['Image preprocessing in Python:', '', '```python', preprocessingCode(settings), '```', '']
      : []),
    ...inPython,
    ...inJs,
  ];
}

const keras = `import keras

model = keras.saving.load_model("model/model.keras")
probabilities = model.predict(read("FILE")[None])[0]`;

const torch = (ending: CardFormats['ending']): string => `import timm, torch

model = timm.create_model("local-dir:model/timm", pretrained=True).eval()
pixels = torch.tensor(read("FILE")).permute(2, 0, 1)[None]
probabilities = model(pixels).${ending}(${ending === 'softmax' ? '-1' : ''})[0]`;

function preprocessingCode(settings: ImageSettings): string {
  const { channelOrder, scale, mean, std } = settings;
  const toBgr = channelOrder === 'bgr' ? '[..., ::-1]' : '';
  return `import numpy as np
from PIL import Image, ImageOps

def read(file):
    image = ImageOps.exif_transpose(Image.open(file)).convert("RGBA")
    # Composite transparency onto black, or onto white if the content is black.
    *ink, opaque = image.resize((1, 1), Image.BOX).getpixel((0, 0))
    ground = Image.new("RGBA", image.size, "white" if opaque and max(ink) < 32 else "black")
    image = Image.alpha_composite(ground, image).convert("RGB")
    pixels = np.asarray(${resizeSnippets(settings).pil})${toBgr}
    return ((pixels * ${scale} - ${list(mean)}) / ${list(std)}).astype("float32")`;
}

function tensorflowJs(settings: ImageSettings): string {
  const { height, width, channelOrder, scale, mean, std } = settings;
  const toBgr = channelOrder === 'bgr' ? '.reverse(2)' : '';
  return `const model = await tf.loadLayersModel('http://HOST/model/model.json');
const bytes = await sharp('FILE').rotate().flatten({ background: 'black' }).toColourspace('srgb')
  ${resizeSnippets(settings).sharp}.raw().toBuffer();
const pixels = tf.tensor3d(new Uint8Array(bytes), [${height}, ${width}, 3], 'float32')${toBgr};
const probabilities = model.predict(pixels.mul(${scale}).sub(${list(mean)}).div(${list(std)}).expandDims());`;
}

function list(values: readonly number[]): string {
  return `[${values.join(', ')}]`;
}
