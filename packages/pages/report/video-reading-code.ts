// The Python function of a video model's card that reads a file as Thaw does. It takes the frames of sampling.ts, and
// resizes them with Thaw's own ffmpeg filters, through PyAV.

import { bicubic, resizeFilters } from '@thaw/tasks/modalities/clips/frame-size.ts';
import { totalFrames } from '@thaw/tasks/modalities/clips/sampling.ts';
import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import { framingsOf, type TestViews, viewCount } from '@thaw/tasks/modalities/test-views.ts';

/** Thaw's ffmpeg 9.0 assumes centered chroma samples. From 9.1 on, ffmpeg uses the video's own location by default. */
const scaling = `${bicubic}:in_chroma_loc=center`;

/** Defines `read(file)`, which returns normalized RGB clips, [views, frames, 3, height, width]. */
export function readingCode(settings: ClipSettings, views?: TestViews): string {
  const { height, width, channelOrder, scale, mean, std } = settings;
  const { clips = 1, crops = 1 } = views ?? {};
  const moments = framingsOf({ clips, crops: 1 }).map((framing) => framing?.moment ?? 0.5);
  const resizes = framingsOf({ clips: 1, crops }).map((framing) => resizeFilters({ ...settings, ...framing }, scaling));
  const inRgb = (values: readonly number[]): string => list(channelOrder === 'rgb' ? values : values.toReversed());
  const clock = settings.sampling ? 'time' : 'elapsed';
  return `import av
import numpy as np

MOMENTS = ${list(moments)}  # The position of each view in time, from 0 to 1
RESIZES = [  # The ffmpeg filters of each crop
${resizes.map((filters) => `    ${list(filters.map((filter) => `"${filter}"`))},`).join('\n')}
]

def read(file):
    """Returns normalized RGB clips of the shape [${viewCount(views)}, ${totalFrames(settings)}, 3, ${height}, ${width}]."""
    clips = [clip(file, moment, filters) for moment in MOMENTS for filters in RESIZES]
    pixels = (np.array(clips) * ${scale} - ${inRgb(mean)}) / ${inRgb(std)}
    return pixels.transpose(0, 1, 4, 2, 3).astype("float32", order="C")

def clip(file, moment, filters):
    with av.open(file) as video:
        stream = video.streams.video[0]
        stream.codec_context.options = {"flags": "bitexact"}
        seconds = round(video.duration / av.time_base, 2)
${settings.sampling ? spreadTimes(settings) : centerTimes(settings)}
        start = (video.start_time or 0) / av.time_base
        frames = [None] * len(times)
        for frame in video.decode(stream):
            # AVI has no presentation timestamps.
            ticks = frame.dts if video.format.name == "avi" else frame.pts
            time = time + 1 / stream.guessed_rate if ticks is None else ticks * stream.time_base - start
${settings.sampling ? '' : centerClock}            frames = [frame if old is None or ${clock} < wanted else old for old, wanted in zip(frames, times)]
            if ${clock} >= max(times):
                break
        return [resized(frame, stream, filters) for frame in frames]

def resized(frame, stream, filters):
    graph = av.filter.Graph()
    source = f"buffer=video_size={frame.width}x{frame.height}:pix_fmt={frame.format.name}:time_base=1"
    source += f":pixel_aspect={stream.sample_aspect_ratio or 1}:colorspace={frame.colorspace}:range={frame.color_range}"
    upright = ["transpose=cclock"] * (round(frame.rotation / 90) % 4)
    chain = [source, *upright, *filters, "format=rgb24", "buffersink"]
    graph.link_nodes(*(graph.add(*one.split("=", 1)) for one in chain)).configure()
    graph.push(frame)
    return graph.pull().to_ndarray()`;
}

function spreadTimes({ frames, framesPerSecond, segments = 1 }: ClipSettings): string {
  const covered = framesPerSecond === undefined ? 'part' : `min(part, ${frames} / ${framesPerSecond})`;
  return `        if "mp4" in video.format.name and stream.duration:
            seconds = float(stream.duration * stream.time_base)  # Without the audio
        part = seconds / ${segments}
        covered = ${covered}
        step = covered / ${frames}
        first = moment * (part - covered) if covered < part else (np.clip(moment, 0.05, 0.95) - 0.5) * step
        times = [first + i * part + (k + 0.5) * step + 1e-4 for i in range(${segments}) for k in range(${frames})]`;
}

function centerTimes({ frames, framesPerSecond }: ClipSettings): string {
  return `        first = round(moment * max(0, seconds - ${frames} / ${framesPerSecond}), 6)
        count = int((seconds - first) * ${framesPerSecond} + 0.5 + 1e-6)  # A short video is looped.
        times = [(k % count + 0.5) / ${framesPerSecond} - 1e-9 for k in range(${frames})]`;
}

/** With center sampling, a frame often starts exactly at a sample time, and the rounding of ffmpeg's setpts decides. */
const centerClock = `            elapsed = int(round(time * 1e6) - first / 1e-6) / 1e6  # Rounds as ffmpeg does.
            if elapsed < 0:
                continue
`;

function list(values: readonly (number | string)[]): string {
  return `[${values.join(', ')}]`;
}
