import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { ffmpeg } from '../../../../test/support/fixtures/small-video.ts';
import { temporaryFolder } from '../../../../test/support/fixtures/temporary-folder.ts';
import { decodeClip } from './decode-clip.ts';
import { type HdrTransfer, hdrToSrgb } from './hdr-to-srgb.ts';

const colours = { red: [255, 0, 0], white: [255, 255, 255], gray: [128, 128, 128], black: [0, 0, 0] } as const;

for (const transfer of ['arib-std-b67', 'smpte2084'] as const) {
  test(`HDR video decodes to the same colors as SDR: ${transfer}`, async (context) => {
    const folder = await temporaryFolder(context);
    for (const [name, wanted] of Object.entries(colours)) {
      const file = path.join(folder, `${name}.mov`);
      const colour = `color=c=${name}:s=64x48:r=10:d=1,format=rgb24,setparams=color_primaries=bt709:color_trc=bt709:colorspace=gbr:range=pc`;
      const light = 'zscale=t=linear:npl=203,format=gbrpf32le';
      const filmed = `zscale=t=${transfer}:p=bt2020:m=bt2020nc:r=tv:npl=203,format=yuv420p10le`;
      const words = `log-level=none:colorprim=bt2020:transfer=${transfer}:colormatrix=bt2020nc`;
      await ffmpeg([
        '-f',
        'lavfi',
        '-i',
        colour,
        '-vf',
        `${light},${filmed}`,
        '-c:v',
        'libx265',
        '-x265-params',
        words,
        file,
      ]);
      const shape = { height: 8, width: 8, resize: 'squash', frames: 2, framesPerSecond: 10 } as const;
      const found = (await decodeClip(file, {}, shape)).subarray(0, 3);
      for (const [channel, level] of wanted.entries()) {
        const apart = Math.abs((found[channel] as number) - level);
        assert.ok(apart < 50, `${name}: found ${found.join(' ')}`);
      }
    }
  });
}

test('tone mapping is monotonic', () => {
  for (const transfer of ['arib-std-b67', 'smpte2084'] satisfies HdrTransfer[]) {
    const greys = Uint8Array.from({ length: 256 * 3 }, (_, i) => Math.floor(i / 3));
    hdrToSrgb(greys, transfer);
    const levels = greys.filter((_, i) => i % 3 === 0);
    assert.deepEqual(levels, levels.toSorted());
    assert.deepEqual([levels[0], levels[255]], [0, 255]);
  }
});

/** Returns the signal for a display luminance in nits, per ITU-R BT.2100. */
const signalOf: Readonly<Record<HdrTransfer, (light: number, luminance: number) => number>> = {
  smpte2084(light) {
    const power = (light / 10_000) ** 0.1593017578125;
    return ((0.8359375 + 18.8515625 * power) / (1 + 18.6875 * power)) ** 78.84375;
  },
  'arib-std-b67'(light, luminance) {
    const scene = (light / 1000) * (luminance / 1000) ** (-0.2 / 1.2);
    return scene <= 1 / 12 ? Math.sqrt(3 * scene) : 0.17883277 * Math.log(12 * scene - 0.28466892) + 0.55991073;
  },
};

/** Encodes an sRGB color in HDR, with white at 203 nits and BT.2020 primaries (ITU-R BT.2087). */
function filmed(colour: readonly number[], transfer: HdrTransfer): Uint8Array {
  const [r = 0, g = 0, b = 0] = colour.map((level) => 203 * ((level / 255 + 0.055) / 1.055) ** 2.4);
  const wide = [
    0.6274 * r + 0.3293 * g + 0.0433 * b,
    0.0691 * r + 0.9195 * g + 0.0114 * b,
    0.0164 * r + 0.088 * g + 0.8956 * b,
  ];
  const luminance = 0.2126 * r + 0.7152 * g + 0.0722 * b;
  return Uint8Array.from(wide, (light) => Math.round(255 * signalOf[transfer](light, luminance)));
}

test('an sRGB color darker than reference white is recovered after conversion to HDR and back', () => {
  for (const transfer of ['arib-std-b67', 'smpte2084'] as const) {
    for (const colour of [
      [200, 120, 90],
      [110, 160, 210],
      [120, 200, 100],
      [60, 60, 60],
    ]) {
      const pixel = filmed(colour, transfer);
      hdrToSrgb(pixel, transfer);
      assertNear(pixel, colour, 0.03);
    }
  }
});
