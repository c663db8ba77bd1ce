// Python code for the model card by which other programs make points of the network's numbers, with the rules of
// found-points.ts.

import { detectorCode } from '../object-detection/box-code.ts';
import { agreeMax, guessSpread, voteMin } from './found-points.ts';

export const pointCode = `${detectorCode}

def chosen(votes, scores, guess, spread):
    worth = scores * np.exp(-((votes - guess) ** 2).sum(-1) / (2 * spread**2))
    best = worth.argmax()
    if worth[best] <= ${voteMin}:
        return (*guess, 0)
    agree = (scores >= ${voteMin}) & (np.linalg.norm(votes - votes[best], axis=-1) <= ${agreeMax})
    return (*np.average(votes[agree], 0, scores[agree] ** 2), scores[best])


def objects(output, names, score_min=0.4):
    """Of one picture, the surest first: class, score, box, and x, y and score of each point, in shares of the picture."""
    height, width, _ = output.shape
    points = output[..., len(names) + 4 :].reshape(height, width, -1, 5)
    middles = np.stack(np.mgrid[0:height, 0:width][::-1], -1)[:, :, None] + 0.5
    votes = (middles + points[..., 3:]).reshape(height * width, -1, 2)
    scores = 1 / (1 + np.exp(4 - points[..., 2].reshape(height * width, -1)))
    found = []
    for name, score, box, place in detected(output, names, score_min):
        spread = ${guessSpread} * max(1, np.sqrt((box[2:] - box[:2]).prod() * width * height))
        guesses = middles[place] + 4 * points[place][:, :2]
        own = [chosen(votes[:, i], scores[:, i], guess, spread) for i, guess in enumerate(guesses)]
        found.append((name, score, box, np.array(own) / (width, height, 1)))
    return found
`;
