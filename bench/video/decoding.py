"""Decodes the same clips as Thaw with PyAV or torchcodec on one thread, taking the frames nearest in time.

Usage: decoding.py OPTIONS.json; prints the total CPU seconds.
"""
import json, resource, sys

from ffmpeg_libraries import with_ffmpeg

options = json.load(open(sys.argv[1]))
count, rate, side = options["frames"], options["framesPerSecond"], options["side"]


def by_pyav():
    import av, numpy as np
    from av.video.reformatter import VideoReformatter

    scaler = VideoReformatter()

    def clip(path, start):
        with av.open(path) as file:
            stream = file.streams.video[0]
            stream.thread_type, stream.codec_context.thread_count = "NONE", 1
            first = stream.start_time or 0
            file.seek(first + int(start / stream.time_base), stream=stream)
            slots = [None] * count
            for frame in file.decode(stream):
                since = float((frame.pts - first) * stream.time_base) - start
                if since < -1e-6:
                    continue
                slot = int(since * rate + 0.5 + 1e-6)
                if slot >= count:
                    break
                slots[slot] = frame
            kept, found = None, []
            for frame in slots:
                kept = frame or kept
                found.append(scaler.reformat(kept, side, side, "rgb24", interpolation="BICUBIC").to_ndarray())
            return np.stack(found)

    return clip, lambda clips: np.stack(clips).tofile(options["pixels"])


def by_torchcodec():
    import torch
    from torchcodec.decoders import VideoDecoder
    from torchvision.transforms import InterpolationMode
    from torchvision.transforms.v2.functional import resize

    torch.set_num_threads(1)

    def clip(path, start):
        decoder = VideoDecoder(path, num_ffmpeg_threads=1, seek_mode="approximate")
        frames = decoder.get_frames_played_at([start + i / rate for i in range(count)]).data
        return resize(frames, (side, side), interpolation=InterpolationMode.BICUBIC, antialias=True)

    return clip, lambda clips: None


def cpu_seconds():
    used = resource.getrusage(resource.RUSAGE_SELF)
    return used.ru_utime + used.ru_stime


if options["decoder"] == "torchcodec":
    with_ffmpeg(sys.argv[1])
clip, keep = by_torchcodec() if options["decoder"] == "torchcodec" else by_pyav()
clip(options["file"], 0)  # warmup
before = cpu_seconds()
clips = [clip(options["file"], start) for start in options["starts"]]
print(cpu_seconds() - before)
keep(clips)
