// Progressive enhancements. Every page also works without this script.

// Live updates: elements marked `data-live` are replaced when the site's version changes.
let { version } = document.documentElement.dataset;
let events;
let refreshing = Promise.resolve();

const FOCUSABLE = "a[href], button, summary, [tabindex]";

function replace(part, fresh) {
  if (part.innerHTML === fresh.innerHTML || part.querySelector("details[open]")) return;
  const focused = document.activeElement;
  const hadFocus = part.contains(focused);
  const scrolled = part.querySelector(".scroll")?.scrollLeft ?? 0;
  part.replaceWith(fresh);
  fresh.querySelector(".scroll")?.scrollTo(scrolled, 0);
  // Restore keyboard focus, but only to the same control, never to a different button.
  const isSame = (control) =>
    control.cloneNode().isEqualNode(focused.cloneNode()) &&
    control.parentNode.id === focused.parentNode.id;
  if (hadFocus) [...fresh.querySelectorAll(FOCUSABLE)].find(isSame)?.focus({ preventScroll: true });
}

async function refresh(newVersion) {
  if (newVersion !== version) return;
  const response = await fetch(location.href);
  if (!response.ok) return;
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  const fresh = page.querySelectorAll("[data-live]");
  const parts = document.querySelectorAll("[data-live]");
  // If the page's structure has changed, leave it until the next load.
  if (fresh.length === parts.length) parts.forEach((part, index) => replace(part, fresh[index]));
}

// Hidden pages disconnect, since a browser allows only a few connections per origin.
function listen() {
  events?.close();
  if (document.hidden || !document.querySelector("[data-live]")) return;
  events = new EventSource("/live");
  events.onmessage = ({ data }) => {
    if (data === version) return;
    version = data;
    refreshing = refreshing.then(() => refresh(data)).catch(() => {});
  };
}
document.addEventListener("visibilitychange", listen);
listen();

for (const button of document.querySelectorAll("[data-copied]")) {
  button.hidden = !navigator.clipboard;
  button.onclick = async () => {
    await navigator.clipboard.writeText(button.previousSibling.textContent);
    button.textContent = button.dataset.copied;
  };
}

for (const button of document.querySelectorAll("[data-print]")) {
  button.hidden = false;
  button.onclick = () => print();
}

// Rejects an oversized upload before it is sent.
for (const form of document.querySelectorAll("[data-limits]")) {
  form.onchange = () => {
    const files = [...form.querySelectorAll("input")].flatMap((input) => [...input.files]);
    const bytes = files.reduce((sum, { size }) => sum + size, 0);
    const isTooLarge = files.length > form.dataset.files || bytes > form.dataset.bytes;
    form.elements.files.setCustomValidity(isTooLarge ? form.dataset.limits : "");
  };
}
