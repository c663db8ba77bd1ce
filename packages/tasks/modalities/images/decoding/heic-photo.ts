// Decodes HEIC photos from phones with ffmpeg, because sharp has no HEVC decoder. ffmpeg assembles the tiles and
// applies the rotation. The output is checked against the header, which sharp can read, and photos that would render
// incorrectly are rejected.

import { crc32, deflateSync } from 'node:zlib';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { Metadata } from 'sharp';
import { decodingShells } from '../../ffmpeg/decoding-shells.ts';
import { firstErrorOf, inputPlaceholder, logOptions, strictOptions } from '../../ffmpeg/ffmpeg-cli.ts';

export function isHeic({ format, compression }: Metadata): boolean {
  return format === 'heif' && compression === 'hevc';
}

/** Converts a photo to an upright PNG with its color profile. Throws BadSample, or SetupMissing without ffmpeg. */
export async function heicAsPng(bytes: Uint8Array, header: Metadata): Promise<Uint8Array> {
  if ((header.pages ?? 1) > 1) throw refused('it contains several images');
  if (header.hasAlpha) throw refused('it has an alpha channel');
  const { output, succeeded, stderr } = await decodingShells.use(async (shell) => {
    await shell.setInputs(bytes);
    const png = ['-pix_fmt', 'rgb24', '-c:v', 'png', '-compression_level', '0', '-f', 'image2pipe', 'pipe:1'];
    return shell.run([...logOptions, ...strictOptions, ...inputPlaceholder(), '-frames:v', '1', ...png]);
  });
  if (!succeeded || output.length === 0) throw refused(firstErrorOf(stderr) || 'the decoder produced no output');
  const [width, height] = [output.readUInt32BE(sizeAt), output.readUInt32BE(sizeAt + 4)];
  if (width !== header.width || height !== header.height) {
    throw refused(
      `it decodes to ${width} x ${height} pixels, but its header declares ${header.width} x ${header.height}`,
    );
  }
  // This log line describes the whole photo, even if it is tiled.
  const [streamInfo = ''] = /^\[info\] +Stream (group )?#0:0.*: (Tile Grid|Video): .*$/m.exec(stderr) ?? [];
  if (/\((tv|[^)]*(smpte2084|arib-std-b67))/.test(streamInfo)) throw refused('it uses limited-range or HDR color');
  return header.icc ? withProfile(output, header.icc) : output;
}

function refused(why: string): BadSample {
  return new BadSample(`unsupported HEIC photo: ${why}; save it as JPEG`);
}

/** Byte offsets in a PNG of the width (followed by the height) and of the end of the IHDR chunk. */
const sizeAt = 16;
const headerEnd = 33;

function withProfile(png: Uint8Array, profile: Uint8Array): Uint8Array {
  // The chunk starts with the profile name, a null terminator and compression method 0.
  const chunk = Buffer.concat([Buffer.from('iCCPphoto\0\0', 'latin1'), deflateSync(profile)]);
  const [length, check] = [Buffer.alloc(4), Buffer.alloc(4)];
  length.writeUInt32BE(chunk.length - 4);
  check.writeUInt32BE(crc32(chunk));
  return Buffer.concat([png.subarray(0, headerEnd), length, chunk, check, png.subarray(headerEnd)]);
}
