// Player script: seeks to a segment or timeline position, and steps between segments by keyboard. The playhead moves
// even if the video cannot be played.

/** Maximum distance in pixels at which a mouse click or a touch selects a segment. */
const [mouseTolerancePixels, touchTolerancePixels] = [6, 14];
/** For this many seconds after a selected segment starts, the keys step from that segment instead of the playhead. */
const graceSeconds = 1.5;

export const playerScript = `
function watch(section) {
  const line = openLine(section);
  const [video, unplayed, caption, threshold, list] =
    ['video', '.unplayed', '.playing', '[name=score]', '.listed'].map((name) => section.querySelector(name));
  const segmentOf = (row) => {
    const [start, end, track, score] = Array.from(row.cells, (cell) => Number(cell.dataset.value));
    const text = Array.from(row.cells, (cell) => cell.textContent);
    const about = text[2] + ', ' + text[0] + ' to ' + text[1] + (score === undefined ? '' : ', score ' + text[3]);
    return { start, end, score, row, about, bar: line.add({ start, end, track, score, about }) };
  };
  const segments = Array.from(list.querySelectorAll('tbody tr'), segmentOf);
  const found = segments.filter(({ score }) => score !== undefined);
  let [at, chosen, playing] = [0, null, []];

  const show = (time, isWanted) => {
    at = time;
    line.show(time, isWanted);
    // Screen readers announce every value of a focused slider, so update it there only after user actions.
    if (isWanted || document.activeElement !== line.element) {
      line.element.ariaValueNow = Math.round(time);
      line.element.ariaValueText = clock(time);
    }
    const now = found.filter(({ start, end, row }) => !row.hidden && start <= time && time < end);
    if (now.length === playing.length && now.every((one, i) => one === playing[i])) return;
    for (const { row } of playing) row.classList.remove('now');
    for (const { row } of now) row.classList.add('now');
    playing = now;
    caption.textContent = now.map(({ about }) => about).join('; ');
  };
  const go = (time, isPlayed = true) => {
    video.currentTime = time;
    if (isPlayed) video.play().catch(() => undefined);
    show(time, true);
  };
  const choose = (segment) => {
    chosen?.row.removeAttribute('aria-current');
    chosen?.bar.classList.remove('chosen');
    chosen = segment;
    chosen.row.setAttribute('aria-current', 'true');
    chosen.bar.classList.add('chosen');
    go(segment.start);
    const { offsetTop: top, offsetHeight: height } = segment.row;
    const isSeen = top > list.scrollTop + 2 * height && top + height < list.scrollTop + list.clientHeight;
    if (!isSeen) list.scrollTop = top - list.clientHeight / 2;
  };
  const step = (by) => {
    const shown = found.filter(({ row }) => !row.hidden);
    const index = Math.abs(at - chosen?.start) < ${graceSeconds} ? shown.indexOf(chosen) : -1;
    const next = by > 0 ? shown.find(({ start }) => start > at) : shown.findLast(({ start }) => start <= at);
    const segment = index < 0 ? next : shown[index + by];
    if (segment) choose(segment);
  };
  const stepInTable = (by) => ({ target }) => {
    const rows = Array.from(target.closest('.scroll')?.querySelectorAll('tbody tr') ?? []).filter((row) => !row.hidden);
    const row = rows[chosen ? rows.indexOf(chosen.row) + by : 0];
    if (row) choose(segments.find((one) => one.row === row));
  };
  const filter = () => {
    let count = 0;
    for (const { score, row, bar } of found) {
      row.hidden = bar.hidden = score < Number(threshold.value);
      if (!row.hidden) count += 1;
    }
    threshold.nextElementSibling.textContent = Number(threshold.value).toFixed(2) + ', ' + count + ' of ' + found.length;
  };

  line.element.addEventListener('click', (event) => {
    if (event.target.matches('b')) return;
    const near = event.pointerType === 'touch' ? ${touchTolerancePixels} : ${mouseTolerancePixels};
    const distance = ({ bar }) => {
      if (bar === event.target) return -1;
      const { left, right } = bar.getBoundingClientRect();
      return Math.max(left - event.clientX, event.clientX - right, 0);
    };
    const lane = event.target.closest('.lane');
    const inLane = segments.filter(({ bar }) => bar.parentElement === lane && !bar.hidden);
    const [nearest] = inLane.map((one) => [distance(one), one]).sort(([a], [b]) => a - b);
    if (nearest?.[0] <= near) choose(nearest[1]);
    else go(line.timeAt(event));
  });
  list.addEventListener('click', ({ target }) => {
    const row = target.closest('tbody tr');
    if (row) choose(segments.find((one) => one.row === row));
  });
  section.querySelector('[name=previous]').addEventListener('click', () => step(-1));
  section.querySelector('[name=next]').addEventListener('click', () => step(1));
  threshold.addEventListener('input', filter);

  const byKeys = (element, actions) => element.addEventListener('keydown', (event) => {
    const act = actions[event.key];
    if (!act || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    act(event);
  });
  const move = (by) => () => go(Math.min(line.seconds, Math.max(0, at + by)), false);
  byKeys(line.element, {
    ArrowLeft: move(-5), ArrowRight: move(5), ArrowDown: move(-5), ArrowUp: move(5),
    PageDown: move(-60), PageUp: move(60), Home: move(-Infinity), End: move(Infinity),
    ' ': () => (video.paused ? go(at) : video.pause()),
  });
  byKeys(list, { ArrowUp: stepInTable(-1), ArrowDown: stepInTable(1) });

  const followFrames = () => {
    if (video.paused || video.error) return;
    line.show(video.currentTime);
    requestAnimationFrame(followFrames);
  };
  video.addEventListener('playing', followFrames);
  video.addEventListener('play', () => {
    for (const other of document.querySelectorAll('video')) if (other !== video) other.pause();
  });
  video.addEventListener('timeupdate', () => show(video.currentTime));
  video.addEventListener('error', () => { unplayed.hidden = false; });
  // A video with an unsupported codec may still load as audio only.
  video.addEventListener('loadedmetadata', () => { unplayed.hidden = video.videoWidth > 0; });
  section.querySelector('[type=file]').addEventListener('change', ({ target }) => {
    if (!target.files[0]) return;
    const time = at;
    video.src = URL.createObjectURL(target.files[0]);
    video.currentTime = time;
  });
  new IntersectionObserver((seen, observer) => {
    if (!seen.some(({ isIntersecting }) => isIntersecting)) return;
    video.preload = 'metadata';
    observer.disconnect();
  }).observe(video);

  if (found.length > 0) threshold.min = Math.floor(100 * Math.min(...found.map(({ score }) => score))) / 100;
  filter();
  return { section, keys: { n: () => step(1), p: () => step(-1), '+': () => line.zoomBy(1), '-': () => line.zoomBy(-1) } };
}

const watched = Array.from(document.querySelectorAll('.watched'), watch);
let [active] = watched;
for (const one of watched) {
  for (const kind of ['focusin', 'pointerdown']) one.section.addEventListener(kind, () => { active = one; });
}
document.addEventListener('keydown', (event) => {
  const act = active?.keys[event.key.toLowerCase()];
  if (act && !event.ctrlKey && !event.metaKey && !event.altKey) act();
});
`;
