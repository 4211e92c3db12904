// The consent page: sends the visitor's actions and renders the view that the server returns.
const $ = (id) => document.getElementById(id);

const EXPIRED = {
  view: "done",
  title: "This page has expired",
  text: "Open the project's link again to join.",
};

function element(tag, text) {
  return Object.assign(document.createElement(tag), { textContent: text });
}

function showScience({ title, summary, link, has_picture }) {
  $("science").hidden = false;
  $("science-title").textContent = title;
  $("summary").textContent = summary;
  if (link) Object.assign($("more"), { href: link, hidden: false });
  if (has_picture) Object.assign($("picture"), { src: "picture", hidden: false });
}

function show(page) {
  for (const id of ["invite", "question", "done"]) $(id).hidden = id !== page.view;
  if (page.view === "invite") {
    $("error").textContent = page.error;
    $("text").focus();
  } else if (page.view === "question") {
    // Any project can claim any name, so the address stays visible.
    $("place").textContent = page.name ? `${page.name} (${page.place})` : page.place;
    if (page.science) showScience(page.science);
    $("key").textContent = page.key;
    const term = ([title, text]) => [element("dt", title), element("dd", text)];
    $("terms").replaceChildren(...page.terms.flatMap(term));
  } else {
    $("title").textContent = page.title;
    $("outcome").textContent = page.text;
  }
}

async function send(action) {
  try {
    const response = await fetch("action", { method: "POST", body: JSON.stringify(action) });
    return await response.json();
  } catch {
    return EXPIRED;
  }
}

async function act(action) {
  const buttons = document.querySelectorAll("button");
  for (const button of buttons) button.disabled = true;
  const page = await send(action);
  for (const button of buttons) button.disabled = false;
  show(page);
  if (page.view === "done") await send({ action: "close" });
}

$("form").addEventListener("submit", (event) => {
  event.preventDefault();
  act({ action: "invite", text: $("text").value });
});
$("agree").addEventListener("click", () => act({ action: "agree" }));
$("decline").addEventListener("click", () => act({ action: "decline" }));
act({ action: "load" });
