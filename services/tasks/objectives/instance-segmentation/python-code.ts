// Python postprocessing code for the model card, which decodes instance masks exactly as Thaw does.

import { defaultConfidenceThreshold } from '../object-detection/predictions.ts';
import { detectorPythonCode } from '../object-detection/python-code.ts';
import { cellIouMin, iouMarginScale, margin } from './decode-masks.ts';
import { maskUpscale } from './mask-targets.ts';

export const maskPythonCode = `${detectorPythonCode}

def upsample(field, x, y):
    along = lambda at, line: np.interp(at, (np.arange(len(line)) + 0.5) / len(line), line)
    return np.array([along(y, column) for column in np.array([along(x, row) for row in field]).T]).T


def objects(output, names, size, score_min=0.4):
    """Returns (class, score, normalized box, mask) for one image, best first. size is the mask's (height, width)."""
    height, width, _ = output.shape
    cells = output[..., len(names) + 4 :].reshape(height, width, ${maskUpscale}, ${maskUpscale}, 5)
    cells = cells.swapaxes(1, 2).reshape(${maskUpscale} * height, ${maskUpscale} * width, 5)
    logits, cell_boxes = cells[..., 0], boxes_of(cells[..., 1:], ${maskUpscale})
    y, x = ((np.arange(side) + 0.5) / side for side in size)
    every = detected(output, names, min(score_min, ${defaultConfidenceThreshold}))
    found = []
    for name, score, box, _ in (one for one in every if one[1] >= score_min):
        others = [iou(cell_boxes, other) for _, conf, other, _ in every if conf >= ${defaultConfidenceThreshold} and other is not box]
        lead = iou(cell_boxes, box) - np.max([np.full_like(logits, ${cellIouMin}), *others], 0)
        field = np.where(logits > 0, np.minimum(logits, ${iouMarginScale} * lead), logits)
        (left, top), (right, bottom) = box.reshape(2, 2) + np.outer([-${margin}, ${margin}], box[2:] - box[:2])
        window = np.outer((y >= top) & (y < bottom), (x >= left) & (x < right))
        mask = window & (upsample(field, x, y) > 0)
        inside = np.argwhere(mask)[:, ::-1]
        around = np.concatenate([inside.min(0), inside.max(0) + 1]) / np.tile(size[::-1], 2) if mask.any() else box
        found.append((name, score, around, mask))
    return found
`;
