"""Single-thread CPU time of a model's forward pass on one clip.

Usage: clips.py OPTIONS.json, with {file, shape, rounds}; prints the seconds of each round as JSON on the last line.
"""

import json
import os
import sys
import time

os.environ["TF_CPP_MIN_LOG_LEVEL"] = "3"
os.environ["CUDA_VISIBLE_DEVICES"] = ""

import keras
import tensorflow as tf

tf.config.threading.set_intra_op_parallelism_threads(1)
tf.config.threading.set_inter_op_parallelism_threads(1)

options = json.load(open(sys.argv[1]))
network = keras.saving.load_model(options["file"], compile=False)
clips = tf.fill(options["shape"], 0.5)
forward = tf.function(lambda x: tf.reduce_mean(network(x, training=False)))
forward(clips).numpy()  # warms up
seconds = []
for _ in range(options["rounds"]):
    begun = time.process_time()
    forward(clips).numpy()
    seconds.append((time.process_time() - begun) / options["shape"][0])
print(json.dumps(seconds))
