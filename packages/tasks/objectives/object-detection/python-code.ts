// Python postprocessing code for the model card, which decodes bounding boxes and applies NMS as Thaw does.

/** Functions shared by box, keypoint and mask decoding. */
export const detectorPythonCode = `import numpy as np


def iou(a, b):
    common = (np.minimum(a[..., 2:], b[2:]) - np.maximum(a[..., :2], b[:2])).clip(0).prod(-1)
    area = lambda box: (box[..., 2:] - box[..., :2]).prod(-1)
    return common / (area(a) + area(b) - common)


def boxes_of(distances, upscale=1):
    """Returns a normalized (left, top, right, bottom) box for each grid cell, or for each subcell."""
    height, width, _ = distances.shape
    left, top, right, bottom = 4 * upscale * np.exp(np.minimum(np.moveaxis(distances, -1, 0), 6))
    y, x = np.mgrid[0:height, 0:width] + 0.5
    return np.stack([(x - left) / width, (y - top) / height, (x + right) / width, (y + bottom) / height], -1).clip(0, 1)


def detected(output, names, score_min):
    """Returns (class, score, box, grid cell) for each object after NMS, best first."""
    scores = 1 / (1 + np.exp(4 - output[..., : len(names)]))
    boxes = boxes_of(output[..., len(names) : len(names) + 4])
    found = []
    for row, column, label in sorted(zip(*np.where(scores >= score_min)), key=lambda at: -scores[at]):
        if all(iou(boxes[row, column], box) <= 0.4 for _, _, box, _ in found):
            found.append((names[label], float(scores[row, column, label]), boxes[row, column], (row, column)))
    return found
`;

export const boxPythonCode = `${detectorPythonCode}

def objects(output, names, score_min=0.4):
    """Returns (class, score, box) for one image, best first. Boxes are normalized (left, top, right, bottom)."""
    return [(name, score, box) for name, score, box, _ in detected(output, names, score_min)]
`;

export const votingPythonCode = `${detectorPythonCode}

def objects(output, names, score_min=0.4):
    """Returns (class, score, box) for one image, best first. Boxes are normalized (left, top, right, bottom)."""
    boxes, found = boxes_of(output[..., -4:]), []
    for name, score, box, _ in detected(output, names, score_min):
        scores = 1 / (1 + np.exp(4 - output[..., names.index(name)]))
        votes = scores**2 * (scores >= 0.02) * (iou(boxes, box) > 0.6)
        found.append((name, score, np.tensordot(votes, boxes) / votes.sum() if votes.any() else box))
    return found
`;

export const queryPythonCode = `import numpy as np


def objects(output, names, score_min=0.4):
    """Returns (class, score, box) for one image, best first. Boxes are normalized (left, top, right, bottom)."""
    logits, center, size = np.split(output.reshape(-1, len(names) + 5), [-4, -2], -1)
    odds = np.exp(logits - logits.max(-1, keepdims=True))
    scores = (odds / odds.sum(-1, keepdims=True))[:, :-1]
    boxes = np.concatenate([center - size / 2, center + size / 2], -1).clip(0, 1)
    found = [(names[row.argmax()], float(row.max()), box) for row, box in zip(scores, boxes) if row.max() >= score_min]
    return sorted(found, key=lambda one: -one[1])
`;
