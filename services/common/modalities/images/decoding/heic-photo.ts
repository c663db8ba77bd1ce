// Reads photos as phones save them: HEIC, whose compression sharp has no decoder for. ffmpeg puts their tiles together
// and turns them upright. What it would not show as the phone does is refused: the header, which sharp reads, tells how
// the photo has to come out.

import { crc32, deflateSync } from 'node:zlib';
import type { Metadata } from 'sharp';
import { BadSample } from '../../bad-sample.ts';
import { decodingShells } from '../../ffmpeg/decoding-shells.ts';
import { careful, opened, saidOf, talkative } from '../../ffmpeg/ffmpeg-words.ts';

export function isHeic({ format, compression }: Metadata): boolean {
  return format === 'heif' && compression === 'hevc';
}

/** Turns a photo into a PNG, upright and with its colour profile. Throws BadSample, or SetupMissing without ffmpeg. */
export async function heicAsPng(bytes: Uint8Array, header: Metadata): Promise<Uint8Array> {
  if ((header.pages ?? 1) > 1) throw refused('it holds several pictures');
  if (header.hasAlpha) throw refused('it is transparent');
  const { output, endedWell, said } = await decodingShells.use(async (shell) => {
    await shell.take(bytes);
    const png = ['-pix_fmt', 'rgb24', '-c:v', 'png', '-compression_level', '0', '-f', 'image2pipe', 'pipe:1'];
    return shell.run([...talkative, ...careful, ...opened(), '-frames:v', '1', ...png]);
  });
  if (!endedWell || output.length === 0) throw refused(saidOf(said) || 'nothing comes out of it');
  const [width, height] = [output.readUInt32BE(sizeAt), output.readUInt32BE(sizeAt + 4)];
  if (width !== header.width || height !== header.height) {
    throw refused(`it comes out with ${width} x ${height} pixels, and has ${header.width} x ${header.height}`);
  }
  // The message is about the whole photo, also where it is made of tiles.
  const [colours = ''] = /^\[info\] +Stream (group )?#0:0.*: (Tile Grid|Video): .*$/m.exec(said) ?? [];
  if (/\((tv|[^)]*(smpte2084|arib-std-b67))/.test(colours)) throw refused('its levels are not those of a phone');
  return header.icc ? withProfile(output, header.icc) : output;
}

function refused(why: string): BadSample {
  return new BadSample(`a HEIC photo that Thaw cannot show rightly: ${why}; save it as JPEG`);
}

/** Where a PNG has its width and then its height, in bytes from its start, and where the chunk with them ends. */
const sizeAt = 16;
const headerEnd = 33;

function withProfile(png: Uint8Array, profile: Uint8Array): Uint8Array {
  // The chunk begins with the profile's name, a zero, and the number of the only compression.
  const chunk = Buffer.concat([Buffer.from('iCCPphoto\0\0', 'latin1'), deflateSync(profile)]);
  const [length, check] = [Buffer.alloc(4), Buffer.alloc(4)];
  length.writeUInt32BE(chunk.length - 4);
  check.writeUInt32BE(crc32(chunk));
  return Buffer.concat([png.subarray(0, headerEnd), length, chunk, check, png.subarray(headerEnd)]);
}
