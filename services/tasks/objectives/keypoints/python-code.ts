// Python postprocessing code for the model card, which decodes keypoints exactly as Thaw does.

import { detectorPythonCode } from '../object-detection/python-code.ts';
import { agreeMax, estimateSpread, voteMin } from './decode-keypoints.ts';

export const keypointPythonCode = `${detectorPythonCode}

def refine(votes, scores, guess, spread):
    weighted = scores * np.exp(-((votes - guess) ** 2).sum(-1) / (2 * spread**2))
    best = weighted.argmax()
    if weighted[best] <= ${voteMin}:
        return (*guess, 0)
    agree = (scores >= ${voteMin}) & (np.linalg.norm(votes - votes[best], axis=-1) <= ${agreeMax})
    return (*np.average(votes[agree], 0, scores[agree] ** 2), scores[best])


def objects(output, names, score_min=0.4):
    """Returns (class, score, box, keypoints as x, y, score) for one image, best first. Coordinates are normalized."""
    height, width, _ = output.shape
    points = output[..., len(names) + 4 :].reshape(height, width, -1, 5)
    centers = np.stack(np.mgrid[0:height, 0:width][::-1], -1)[:, :, None] + 0.5
    votes = (centers + points[..., 3:]).reshape(height * width, -1, 2)
    scores = 1 / (1 + np.exp(4 - points[..., 2].reshape(height * width, -1)))
    found = []
    for name, score, box, cell in detected(output, names, score_min):
        spread = ${estimateSpread} * max(1, np.sqrt((box[2:] - box[:2]).prod() * width * height))
        guesses = centers[cell] + 4 * points[cell][:, :2]
        own = [refine(votes[:, i], scores[:, i], guess, spread) for i, guess in enumerate(guesses)]
        found.append((name, score, box, np.array(own) / (width, height, 1)))
    return found
`;
