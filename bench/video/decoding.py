"""Decodes the frames at given times of several videos with PyAV or torchcodec, on one thread.

Usage: decoding.py OPTIONS.json; prints the CPU seconds of each case.
"""
import json, resource, sys

from ffmpeg_libraries import with_ffmpeg

options = json.load(open(sys.argv[1]))


def covering(height, width, side):
    """The size at which a frame covers a square, and the square's offset in it, rounded as in ffmpeg."""
    height, width = max(side, round(side * height / width)), max(side, round(side * width / height))
    return height, width, round((height - side) / 2), round((width - side) / 2)


def by_pyav():
    import av, numpy as np
    from av.video.reformatter import VideoReformatter

    scaler = VideoReformatter()

    def clip(path, times, side):
        with av.open(path) as file:
            stream = file.streams.video[0]
            stream.thread_type, stream.codec_context.thread_count = "NONE", 1
            first, shown, previous = stream.start_time or 0, [], None
            height, width, top, left = covering(stream.height, stream.width, side)
            file.seek(first + int(times[0] / stream.time_base), stream=stream)
            for frame in file.decode(stream):
                while len(shown) < len(times) and (frame.pts - first) * stream.time_base > times[len(shown)]:
                    shown.append(previous or frame)
                if len(shown) == len(times):
                    break
                previous = frame
            shown += [previous] * (len(times) - len(shown))
            scaled = [scaler.reformat(frame, width, height, "rgb24", interpolation="BICUBIC") for frame in shown]
            return np.stack([frame.to_ndarray()[top : top + side, left : left + side] for frame in scaled])

    return clip


def by_torchcodec():
    import torch
    from torchcodec.decoders import VideoDecoder
    from torchvision.transforms import InterpolationMode
    from torchvision.transforms.v2.functional import resize

    torch.set_num_threads(1)

    def clip(path, times, side):
        decoder = VideoDecoder(path, num_ffmpeg_threads=1, seek_mode="approximate")
        frames = decoder.get_frames_played_at(times).data
        height, width, top, left = covering(*frames.shape[2:], side)
        scaled = resize(frames, (height, width), interpolation=InterpolationMode.BICUBIC, antialias=True)
        return scaled[:, :, top : top + side, left : left + side].permute(0, 2, 3, 1).numpy()

    return clip


def cpu_seconds():
    used = resource.getrusage(resource.RUSAGE_SELF)
    return used.ru_utime + used.ru_stime


def measure(case):
    before = cpu_seconds()
    clips = [clip(file, case["times"], case["side"]) for file in case["files"]]
    used = cpu_seconds() - before
    clips[0].tofile(f"{case['pixels']}.{options['decoder']}")
    return used


if options["decoder"] == "torchcodec":
    with_ffmpeg(sys.argv[1])
clip = by_torchcodec() if options["decoder"] == "torchcodec" else by_pyav()
warmup = options["cases"][0]
clip(warmup["files"][0], warmup["times"][:2], warmup["side"])
print(json.dumps([measure(case) for case in options["cases"]]))
