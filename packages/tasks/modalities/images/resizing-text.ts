// Generates PIL, Keras and sharp snippets that reproduce Thaw's resizing to within one or two levels of 255.

import type { ImageGeometry, ImageSettings } from './settings.ts';

interface ResizeSnippets {
  /** A Python expression that resizes `image`. */
  readonly pil: string;
  /** Method calls to chain onto a sharp image. */
  readonly sharp: string;
}

export function resizeSnippets({ height, width, resize, cropFraction = 1 }: ImageGeometry): ResizeSnippets {
  const [resizedWidth, resizedHeight] = [Math.floor(width / cropFraction), Math.floor(height / cropFraction)];
  const [left, top] = [Math.round((resizedWidth - width) / 2), Math.round((resizedHeight - height) / 2)];
  const isWhole = cropFraction === 1 || resize !== 'crop';
  const pilCrop = isWhole ? '' : `.crop((${left}, ${top}, ${left + width}, ${top + height}))`;
  const sharpCrop = isWhole ? '' : `.extract({ left: ${left}, top: ${top}, width: ${width}, height: ${height} })`;
  const pil = {
    squash: `image.resize((${width}, ${height}), Image.BICUBIC, reducing_gap=2)`,
    crop: `ImageOps.fit(image, (${resizedWidth}, ${resizedHeight}), Image.BICUBIC)${pilCrop}`,
    pad: `ImageOps.pad(image, (${width}, ${height}), Image.BICUBIC)`,
  }[resize];
  const [fit, size] = {
    squash: ['fill', `${width}, ${height}`],
    crop: ['cover', `${resizedWidth}, ${resizedHeight}`],
    pad: ['contain', `${width}, ${height}`],
  }[resize] as [string, string];
  return { pil, sharp: `.resize(${size}, { fit: '${fit}', kernel: 'cubic' })${sharpCrop}` };
}

/** Describes the resizing in one Markdown sentence. */
export function resizingText(settings: ImageSettings): string {
  const { height, width, resize, cropFraction = 1 } = settings;
  const fitted = resize === 'crop' ? ', keep_aspect_ratio=True' : '';
  const keras = `load_img(file, target_size=(${height}, ${width}), interpolation="bicubic"${fitted})`;
  const inKeras = resize === 'pad' || cropFraction !== 1 ? '' : `, in Keras \`${keras}\``;
  return `Images are resized with antialiased bicubic interpolation: in PIL \`${resizeSnippets(settings).pil}\`${inKeras}.`;
}
