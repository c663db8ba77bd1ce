// The part of the demo page's script that draws bounding boxes, keypoints and instance masks on the image.

export const objectsScript = `
/** Decodes a compressed COCO RLE string (pycocotools) into run lengths. */
function runsIn(text) {
  const counts = [];
  for (let at = 0; at < text.length; ) {
    let [value, factor, code] = [0, 1, 32];
    for (; code & 32; factor *= 32) {
      code = text.charCodeAt(at++) - 48;
      value += (code & 31) * factor;
    }
    if (code & 16) value -= factor;
    counts.push(counts.length > 2 ? value + counts.at(-2) : value);
  }
  return counts;
}

function fillMask(pen, { size: [height], counts }) {
  let at = 0;
  for (const [i, count] of runsIn(counts).entries()) {
    for (let from = at; i % 2 === 1 && from < at + count; from += height - (from % height))
      pen.fillRect(Math.floor(from / height), from % height, 1, Math.min(height - (from % height), at + count - from));
    at += count;
  }
}

function drawObject(pen, { box, points = [], segmentation, class: name, score }, number) {
  const unit = Math.max(1, pen.canvas.width / 400);
  pen.fillStyle = pen.strokeStyle = 'hsl(' + number * 137.5 + ' 100% 50%)';
  pen.globalAlpha = 0.45;
  if (segmentation) fillMask(pen, segmentation);
  pen.globalAlpha = 1;
  pen.lineWidth = 1.5 * unit;
  pen.strokeRect(...box);
  for (const { x, y } of points) pen.fillRect(x - 2 * unit, y - 2 * unit, 4 * unit, 4 * unit);
  pen.font = 'bold ' + 12 * unit + 'px sans-serif';
  pen.fillText(number + 1 + ' ' + name + ' ' + score.toFixed(2), box[0] + 3 * unit, box[1] + 13 * unit);
}

/** Draws the detections on the image. Returns no canvas if the browser cannot decode it. */
async function marked(file, objects) {
  const image = await createImageBitmap(file).catch(() => null);
  if (!image) return [];
  const canvas = Object.assign(document.createElement('canvas'), { width: image.width, height: image.height });
  const pen = canvas.getContext('2d');
  pen.drawImage(image, 0, 0);
  for (const [number, object] of objects.entries()) drawObject(pen, object, number);
  return [canvas];
}

function objectRows(objects) {
  if (objects.length === 0) return [['objects', 'none']];
  return objects.map((one, number) => [number + 1 + ' ' + one.class, (100 * one.score).toFixed(1) + ' %']);
}
`;
