// The quality of compact copies (ADR 45). A job stores its recipe, so a resumed run keeps its copies and its input.

export interface YuvLayout {
  readonly format: 'yuv420p' | 'yuv422p';
  readonly chromaLocation: 'left' | 'center';
}

export interface CopyRecipe {
  /** Identifies the recipe in cache keys. Change it together with any other value. */
  readonly name: string;
  readonly yuv: YuvLayout;
  /** x264's parameters. */
  readonly encoder: string;
  /** A frame's bytes for each pixel of its side, and their limit for each of its pixels. */
  readonly bytesPerSide: number;
  readonly bytesPerPixelMax: number;
  /** A copy has the model's size unless its crops need at least this zoom. */
  readonly zoomMin: number;
}

export const defaultCopyRecipe: CopyRecipe = {
  name: 'copies 3',
  // The scaler converts to RGB from this layout, so a view needs no further resampling.
  yuv: { format: 'yuv422p', chromaLocation: 'center' },
  // A backbone's features react to faint texture in flat areas, which the preset would discard first.
  encoder: '8x8dct=1:aq-mode=1:aq-strength=1.4:dct-decimate=0:fast-pskip=0:subme=2:ipratio=1.1',
  bytesPerSide: 76,
  bytesPerPixelMax: 2,
  // A smaller zoom would gain the crops less than a second resizing costs all views.
  zoomMin: 1.1,
};
