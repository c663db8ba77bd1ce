// Tone-maps HDR frames (HLG or PQ, as phones record) to sRGB, with reference white close to full white as in SDR video.
// The conversion runs here on the resized frames: an ffmpeg filter would process the full resolution and round
// differently on different CPUs.

/** Luminance in nits of reference white (ITU-R BT.2408) and of the nominal HLG display. */
const referenceWhite = 203;
const hlgPeak = 1000;
/**
 * Luminance relative to reference white. Values below the shoulder are unchanged; values from there to the peak are
 * compressed into the remaining range.
 */
const peak = hlgPeak / referenceWhite;
const shoulder = 0.8;

const signals = Array.from({ length: 256 }, (_, byte) => byte / 255);

/**
 * Lookup tables from signal byte to linear light (ITU-R BT.2100), by ffmpeg name: scene light for HLG, and light
 * relative to reference white for PQ.
 */
const lightOf = {
  'arib-std-b67': signals.map((signal) =>
    signal <= 0.5 ? signal ** 2 / 3 : (Math.exp((signal - 0.55991073) / 0.17883277) + 0.28466892) / 12,
  ),
  smpte2084: signals.map((signal) => {
    const root = signal ** (32 / 2523);
    return (10_000 / referenceWhite) * (Math.max(0, root - 0.8359375) / (18.8515625 - 18.6875 * root)) ** (8192 / 1305);
  }),
} as const;
export type HdrTransfer = keyof typeof lightOf;
const transfers = Object.keys(lightOf) as HdrTransfer[];

/** Parses the transfer function of the output frames from ffmpeg's log. Returns null for SDR video. */
export function hdrTransferOf(stderr: string): HdrTransfer | null {
  const [stream = ''] = /^\[info\] +Stream #.*: Video: rawvideo .*, (rgb24|yuv42[02]p)\(.*$/m.exec(stderr) ?? [];
  return hdrTransferIn(stream);
}

/** Parses the transfer function from ffmpeg's description of one stream. */
export function hdrTransferIn(stream: string): HdrTransfer | null {
  return transfers.find((name) => stream.includes(`/${name}`)) ?? null;
}

/** Converts RGB bytes with BT.2020 primaries to sRGB, in place. */
export function hdrToSrgb(pixels: Uint8Array, transfer: HdrTransfer): void {
  const light = lightOf[transfer];
  for (let at = 0; at < pixels.length; at += 3) {
    const red = light[pixels[at] as number] as number;
    const green = light[pixels[at + 1] as number] as number;
    const blue = light[pixels[at + 2] as number] as number;
    // The HLG OOTF: a display boosts highlights relative to the scene.
    const displayGain = transfer === 'smpte2084' ? 1 : peak * (0.2627 * red + 0.678 * green + 0.0593 * blue) ** 0.2;
    // Convert BT.2020 primaries to the BT.709 primaries that sRGB uses (ITU-R BT.2087).
    const red709 = displayGain * (1.6605 * red - 0.5876 * green - 0.0728 * blue);
    const green709 = displayGain * (-0.1246 * red + 1.1329 * green - 0.0083 * blue);
    const blue709 = displayGain * (-0.0182 * red - 0.1006 * green + 1.1187 * blue);
    // Scale all channels equally to preserve the hue.
    const scale = toneMapGain(Math.max(red709, green709, blue709));
    pixels[at] = srgbByte(scale * red709);
    pixels[at + 1] = srgbByte(scale * green709);
    pixels[at + 2] = srgbByte(scale * blue709);
  }
}

/** Returns the tone-mapping gain for a color whose brightest channel is `brightest`, relative to reference white. */
function toneMapGain(brightest: number): number {
  if (brightest <= shoulder) return 1;
  const headroom = 1 - shoulder;
  const over = Math.min(1, (brightest - shoulder) / (peak - shoulder));
  // The curve is a hyperbola whose slope at the shoulder matches the linear segment.
  const bend = headroom / (peak - 1);
  return (shoulder + (headroom * over * (1 + bend)) / (over + bend)) / brightest;
}

/** sRGB encoding table, indexed by the square root of linear light, in which sRGB steps are nearly uniform. */
const srgbBytes = Uint8Array.from({ length: 4096 }, (_, root) => {
  const light = (root / 4095) ** 2;
  return Math.round(255 * (light <= 0.0031308 ? 12.92 * light : 1.055 * light ** (1 / 2.4) - 0.055));
});

function srgbByte(light: number): number {
  return srgbBytes[Math.round(4095 * Math.sqrt(Math.min(1, Math.max(0, light))))] as number;
}
