// Python code for the model card by which other programs make boxes of the network's numbers, with the rules of
// places.ts.

/** The functions that all kinds of detectors need. */
export const detectorCode = `import numpy as np


def overlap(a, b):
    common = (np.minimum(a[..., 2:], b[2:]) - np.maximum(a[..., :2], b[:2])).clip(0).prod(-1)
    area = lambda box: (box[..., 2:] - box[..., :2]).prod(-1)
    return common / (area(a) + area(b) - common)


def boxes_of(distances, finer=1):
    """Left, top, right and bottom edge in shares of the picture, for each place, or for each of its finer cells."""
    height, width, _ = distances.shape
    left, top, right, bottom = 4 * finer * np.exp(np.minimum(np.moveaxis(distances, -1, 0), 6))
    y, x = np.mgrid[0:height, 0:width] + 0.5
    return np.stack([(x - left) / width, (y - top) / height, (x + right) / width, (y + bottom) / height], -1).clip(0, 1)


def detected(output, names, score_min):
    """Class, score, box and place of each object, the surest first."""
    scores = 1 / (1 + np.exp(4 - output[..., : len(names)]))
    boxes = boxes_of(output[..., len(names) : len(names) + 4])
    found = []
    for row, column, label in sorted(zip(*np.where(scores >= score_min)), key=lambda at: -scores[at]):
        if all(overlap(boxes[row, column], box) <= 0.4 for _, _, box, _ in found):
            found.append((names[label], float(scores[row, column, label]), boxes[row, column], (row, column)))
    return found
`;

export const boxCode = `${detectorCode}

def objects(output, names, score_min=0.4):
    """Of one picture, the surest first: class, score, and left, top, right and bottom edge in shares of the picture."""
    return [(name, score, box) for name, score, box, _ in detected(output, names, score_min)]
`;
