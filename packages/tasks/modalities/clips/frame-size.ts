// ffmpeg filters that resize video frames to the model's input size, matching how images are resized. Video pixels need
// not be square, so the filters use the display aspect ratio.

import type { ClipWindow, FrameGeometry } from './clip-frames.ts';

/** Scaler flags that give bitwise identical output on every CPU. */
export const bicubic = 'flags=bicubic+accurate_rnd+bitexact';
/** For frames that were resized before. A second bicubic pass would remove a tenth of their fine detail. */
export const sharpScaling = 'param0=4:flags=lanczos+accurate_rnd+bitexact';
/** Equal input and output settings leave YUV values as they are. RGB becomes full-range BT.601. */
const yuvScaling = `${bicubic}:in_range=pc:out_range=pc:in_color_matrix=bt601:out_color_matrix=bt601`;

export const frameResizing =
  'Frames are resized with antialiased bicubic interpolation (ffmpeg `scale` with `flags=bicubic`).';

export function resizeFilters({ window, ...geometry }: FrameGeometry, scaling = bicubic): string[] {
  const { height, width, resize, cropFraction = 1, crop, yuv } = geometry;
  if (yuv)
    return [`scale=${width}:${height}:${yuvScaling}:out_chroma_loc=${yuv.chromaLocation}`, `format=${yuv.format}`];
  if (window)
    return [
      cropFilter(window),
      ...resizeFilters({ ...geometry, resize: window.isRelative ? resize : 'squash' }, scaling),
    ];
  switch (resize) {
    case 'squash':
      return [`scale=${width}:${height}:${scaling}`];
    case 'pad':
      return [fitFilter('min', { height, width }, scaling), `pad=${width}:${height}:(ow-iw)/2:(oh-ih)/2`];
    case 'crop': {
      const larger = { height: Math.floor(height / cropFraction), width: Math.floor(width / cropFraction) };
      return [
        fitFilter('max', larger, scaling),
        `crop=${width}:${height}${crop === undefined ? '' : cropOffset(crop, larger.height)}`,
      ];
    }
  }
}

export function frameBytesOf({ height, width, yuv }: FrameGeometry): number {
  return height * width * { rgb24: 3, yuv420p: 1.5, yuv422p: 2 }[yuv?.format ?? 'rgb24'];
}

/** Returns the options that write raw frames. */
export function pixelsOut({ yuv }: Pick<FrameGeometry, 'yuv'>, target = 'pipe:1'): string[] {
  return ['-f', 'rawvideo', '-pix_fmt', yuv?.format ?? 'rgb24', target];
}

/** Returns options that offset the crop along the longer side. A frame scaled to more than `height` is portrait. */
function cropOffset(crop: number, height: number): string {
  return `:x='(iw-ow)*if(gt(ih,${height}),0.5,${crop})':y='(ih-oh)*if(gt(ih,${height}),${crop},0.5)'`;
}

/** Returns the filter for a random crop. A crop that is wider or taller than the frame is clamped to the frame. */
function cropFilter({ area, aspect, left, top, isRelative }: ClipWindow): string {
  const [widthTerm, heightTerm] = [area * aspect, area / aspect].map((size) => size.toFixed(6));
  const frameAspect = isRelative ? 1 : 'dar';
  const size = `w='iw*min(1,sqrt(${widthTerm}/${frameAspect}))':h='ih*min(1,sqrt(${heightTerm}*${frameAspect}))'`;
  return `crop=${size}:x='(iw-ow)*${left.toFixed(6)}':y='(ih-oh)*${top.toFixed(6)}'`;
}

/** Returns a filter that preserves the aspect ratio and scales to cover (`max`) or fit inside (`min`) the size. */
function fitFilter(
  limit: 'min' | 'max',
  { height, width }: { readonly height: number; readonly width: number },
  scaling: string,
): string {
  const [widthTerm, heightTerm] = [
    `${limit}(${width},round(${height}*dar))`,
    `${limit}(${height},round(${width}/dar))`,
  ];
  return `scale='${widthTerm}':'${heightTerm}':${scaling}`;
}
