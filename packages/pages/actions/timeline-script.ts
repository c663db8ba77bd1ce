// Timeline script: lays out action segments on their tracks, draws the time axis, and handles zooming and scrolling.

/** Candidate tick intervals in seconds. The smallest that leaves room for the labels is used. */
const scaleSteps = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14_400, 43_200];
const tickSpacingPixels = 76;
/** Seconds visible at maximum zoom. */
const shownSeconds = 20;

export const timelineScript = `
function clock(seconds) {
  const [hours, minutes, rest] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, Math.floor(seconds) % 60];
  const two = (part) => String(part).padStart(2, '0');
  return hours > 0 ? hours + ':' + two(minutes) + ':' + two(rest) : minutes + ':' + two(rest);
}

function openLine(section) {
  const seconds = Number(section.dataset.seconds);
  const box = section.querySelector('.line');
  const [long, scale, head] = ['.long', '.scale', '.head'].map((name) => box.querySelector(name));
  const zoom = section.querySelector('[name=zoom]');
  const lanes = box.querySelectorAll('.lane');
  zoom.max = Math.max(0, Math.log2(seconds / ${shownSeconds}));
  zoom.closest('label').hidden = Number(zoom.max) === 0;
  let at = 0;

  const pixels = () => scale.clientWidth / seconds;
  const shown = () => box.clientWidth - scale.offsetLeft;
  const offsetOf = (time) => time * pixels() - box.scrollLeft;
  const isShown = (time) => offsetOf(time) >= 0 && offsetOf(time) <= shown();

  const drawScale = () => {
    const step = ${JSON.stringify(scaleSteps)}.find((one) => one * pixels() >= ${tickSpacingPixels}) ?? 86400;
    const times = [];
    const last = Math.min(seconds, (box.scrollLeft + shown()) / pixels());
    for (let time = step * Math.floor(box.scrollLeft / pixels() / step); time <= last; time += step) {
      const text = document.createElement('span');
      text.textContent = clock(time);
      text.style.left = (100 * time) / seconds + '%';
      times.push(text);
    }
    scale.replaceChildren(...times);
  };

  /** Zooms around \`anchor\`, given in pixels from the start of the axis. */
  const zoomTo = (value, anchor = isShown(at) ? offsetOf(at) : shown() / 2) => {
    const time = (box.scrollLeft + anchor) / pixels();
    zoom.value = value;
    long.style.setProperty('--zoom', 2 ** zoom.value);
    box.scrollLeft = time * pixels() - anchor;
    drawScale();
  };

  zoom.addEventListener('input', () => zoomTo(zoom.value));
  box.addEventListener('scroll', drawScale);
  box.addEventListener('wheel', (event) => {
    if (!event.ctrlKey) return;
    event.preventDefault();
    const anchor = event.clientX - box.getBoundingClientRect().left - scale.offsetLeft;
    zoomTo(Number(zoom.value) - event.deltaY / 100, anchor);
  }, { passive: false });
  // Resizing, such as rotating a phone, changes the time at each pixel.
  new ResizeObserver(() => {
    if (!isShown(at)) box.scrollLeft = at * pixels() - shown() / 5;
    drawScale();
  }).observe(box);

  return {
    seconds,
    element: long,
    zoomBy: (steps) => zoomTo(Number(zoom.value) + steps),
    timeAt: ({ clientX }) => Math.min(seconds, Math.max(0, (clientX - scale.getBoundingClientRect().left) / pixels())),
    /** Adds a segment to its track. */
    add({ start, end, track, score }) {
      const bar = document.createElement('i');
      bar.className = score === undefined ? 'truth' : 'found';
      bar.style.left = (100 * start) / seconds + '%';
      bar.style.width = (100 * (end - start)) / seconds + '%';
      if (score !== undefined) bar.style.opacity = 0.3 + 0.7 * score;
      lanes[track].append(bar);
      return bar;
    },
    /** Moves the playhead. Scrolls if the playhead leaves the view, or always if \`isWanted\`. */
    show(time, isWanted) {
      const follows = isWanted || isShown(at);
      at = time;
      head.style.left = (100 * time) / seconds + '%';
      if (follows && !isShown(time)) box.scrollLeft = time * pixels() - shown() / 5;
    },
  };
}
`;
