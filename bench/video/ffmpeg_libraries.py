"""torchcodec does not bundle FFmpeg. This links PyAV's libraries under the names that torchcodec expects."""

import glob
import os
import re
import sys


def with_ffmpeg(options_file):
    """Restarts the program if the libraries are not on the loader path. The links are next to the options file."""
    folder = os.path.join(os.path.dirname(os.path.abspath(options_file)), "libraries")
    if os.environ.get("LD_LIBRARY_PATH", "").startswith(folder):
        return
    [libraries] = [found for path in sys.path if os.path.isdir(found := os.path.join(path, "av.libs"))]
    os.makedirs(folder, exist_ok=True)
    for file in glob.glob(os.path.join(libraries, "lib[as][vw]*")):
        name, major = re.match(r"(lib\w+)-\w+\.so\.(\d+)", os.path.basename(file)).groups()
        if not os.path.exists(link := os.path.join(folder, f"{name}.so.{major}")):
            os.symlink(file, link)
    os.environ["LD_LIBRARY_PATH"] = f"{folder}:{libraries}"
    os.execv(sys.executable, [sys.executable, *sys.argv])
