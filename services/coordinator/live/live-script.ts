// The live page's only script. It patches the DOM of changed sections, preserving open details, focus, selection and
// scroll position. It also reports a lost connection and reconnects. Without the script, the page is static.

/** Time without data after which the connection counts as lost; the server is never silent for that long. */
const silenceMilliseconds = 15_000;
const reconnectMillisecondsMax = 10_000;

export const liveScript = `
const connection = document.getElementById('connection');
const clock = new Intl.DateTimeFormat(undefined, { timeStyle: 'medium' });
const day = new Intl.DateTimeFormat(undefined, { dateStyle: 'short', timeStyle: 'medium' });

function localizeTimes(root) {
  for (const time of root.querySelectorAll('time')) {
    const at = new Date(time.dateTime);
    time.textContent = (at.toDateString() === new Date().toDateString() ? clock : day).format(at);
  }
}

function patch(old, next) {
  if (old.nodeName !== next.nodeName) return old.replaceWith(next);
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== next.data) old.data = next.data;
    return;
  }
  for (const { name } of [...old.attributes]) {
    if (name !== 'open' && !next.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  const before = [...old.childNodes];
  const after = [...next.childNodes];
  after.forEach((child, i) => (i < before.length ? patch(before[i], child) : old.append(child)));
  for (const child of before.slice(after.length)) child.remove();
}

function show({ title, sections }) {
  document.title = title;
  for (const html of sections) {
    const template = document.createElement('template');
    template.innerHTML = html;
    const next = template.content.firstElementChild;
    localizeTimes(next);
    patch(document.getElementById(next.id), next);
  }
}

async function follow() {
  const aborting = new AbortController();
  let silence;
  const resetTimeout = () => {
    clearTimeout(silence);
    silence = setTimeout(() => aborting.abort(), ${silenceMilliseconds});
  };
  try {
    resetTimeout();
    const response = await fetch('updates' + location.search, { signal: aborting.signal, cache: 'no-store' });
    if (!response.ok) return await response.text();
    connection.textContent = '';
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let text = ''; ; ) {
      const { done, value } = await reader.read();
      if (done) return '';
      resetTimeout();
      const lines = (text + value).split('\\n');
      text = lines.pop();
      for (const line of lines) {
        if (!line.startsWith('data: ')) continue;
        const update = JSON.parse(line.slice(6));
        show(update);
        if (update.isOver) return null;
      }
    }
  } catch {
    return '';
  } finally {
    clearTimeout(silence);
    aborting.abort();
  }
}

async function followUntilOver() {
  let wait = 1000;
  for (;;) {
    const began = Date.now();
    const refusal = await follow();
    if (refusal === null) return;
    connection.textContent = refusal || connection.dataset.lost;
    wait = Date.now() - began > wait ? 1000 : Math.min(2 * wait, ${reconnectMillisecondsMax});
    await new Promise((resolve) => setTimeout(resolve, wait));
  }
}

localizeTimes(document);
followUntilOver();
`;
