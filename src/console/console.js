// Comfort for people who use the pages all day. Every page works without this script.

const main = document.querySelector("main");
// The content as the node sent it, with which updates are compared.
const original = main.cloneNode(true);

// Times are in UTC on the page. People read them in their own time, and see UTC when they point at them.
const pad = (number) => String(number).padStart(2, "0");
const localizeTimes = () => {
  for (const time of document.querySelectorAll("time[datetime]")) {
    const at = new Date(time.dateTime);
    if (Number.isNaN(at.getTime())) continue;
    const parts = { Y: at.getFullYear(), m: pad(at.getMonth() + 1), d: pad(at.getDate()) };
    const day = (document.documentElement.dataset.day ?? "%Y-%m-%d").replace(/%(.)/g, (_, letter) => parts[letter]);
    const clock = [pad(at.getHours()), pad(at.getMinutes()), pad(at.getSeconds())].join(":");
    const utc = `${time.dateTime.slice(0, 19).replace("T", " ")} UTC`;
    const shown = time.textContent;
    time.title = utc;
    // As exact as before: to the minute or to the second, with its day or without. Others are ages, such as "3 h".
    const [, exact] = shown.match(/ (\d\d:\d\d(?::\d\d)?) UTC$/) ?? [];
    if (exact) time.textContent = `${day} ${clock.slice(0, exact.length)}`;
    else if (/^\d\d:\d\d:\d\d$/.test(shown)) time.textContent = clock;
    else time.title = `${day} ${clock}, ${utc}`;
  }
};

// Where a table does not fit, each row becomes a card, in which each value needs the heading of its column. As a card it would lose its role.
let tables = [];
const labelTables = () => {
  tables = [...document.querySelectorAll("table:has(> thead):not(:has([colspan]), .scrolls > *)")];
  for (const table of tables) {
    const names = [...table.tHead.rows[0].cells].map((cell) => cell.textContent.trim());
    const roles = [["table", [table]], ["rowgroup", [table.tHead, ...table.tBodies]], ["row", table.rows]];
    for (const [role, parts] of roles) for (const part of parts) part.setAttribute("role", role);
    for (const cell of table.querySelectorAll("th, td")) {
      const header = cell.closest("thead") ? "columnheader" : "rowheader";
      cell.setAttribute("role", cell.tagName === "TH" ? header : "cell");
      if (cell.tagName === "TD") cell.dataset.label = names[cell.cellIndex] ?? "";
    }
  }
};
const NARROW = 660;
const measureRoom = (parent) => {
  const { paddingLeft, paddingRight } = getComputedStyle(parent);
  return parent.clientWidth - parseFloat(paddingLeft) - parseFloat(paddingRight);
};
const fit = () => {
  for (const table of tables) table.classList.remove("stacks");
  // A list with many columns scrolls instead, because its rows are there to be compared.
  const crowded = tables.filter((table) => !table.matches(".sortable") && table.offsetWidth > measureRoom(table.parentElement) + 1);
  for (const table of main.clientWidth < NARROW ? tables : crowded) table.classList.add("stacks");
};
const enhance = () => {
  localizeTimes();
  labelTables();
  fit();
};
enhance();
main.addEventListener("updated", enhance);
new ResizeObserver(fit).observe(main);

// What has just happened is read out, and the keyboard goes on from there.
const news = document.querySelector("main :is([role=status], [role=alert])");
if (news && !location.hash && !document.querySelector("[autofocus]")) {
  news.tabIndex = -1;
  news.focus();
}

// The inbox has a button that turns keys off, for people who speak to their computer.
document.addEventListener("keydown", (event) => {
  if (localStorage.getItem("syncline.keys") === "off") return;
  const isTyping = event.target.closest("input:not([type=checkbox]), textarea, select, [contenteditable]");
  if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  const search = document.querySelector("[role=search] input[type=search]");
  if (!search) return;
  event.preventDefault();
  search.focus();
  search.select();
});

// The importer's lines follow each choice. A text that is being typed, and the keyboard's place, stay as they are.
let redraws = 0;
main.querySelector(".importer")?.classList.add("redraws");
main.addEventListener("change", async ({ target }) => {
  const form = target.closest(".importer");
  if (!form || !target.matches("select, [type=radio], [type=checkbox]")) return;
  const turn = (redraws += 1);
  form.setAttribute("aria-busy", "true");
  const answer = await fetch(form.action, { method: "POST", body: new FormData(form) }).catch(() => null);
  const page = new DOMParser().parseFromString((await answer?.text().catch(() => "")) ?? "", "text/html");
  if (turn !== redraws) return;
  const next = page.querySelector("main .importer");
  // The ordinary way shows what has gone wrong.
  if (!next) return form.requestSubmit(form.querySelector("[value=check]"));
  for (const input of form.querySelectorAll("input[list]")) {
    if (input.value !== input.defaultValue && next.elements[input.name]) next.elements[input.name].value = input.value;
  }
  const [focused, left] = [document.activeElement.name, form.querySelector(".sheet")?.scrollLeft];
  next.classList.add("redraws");
  main.replaceChildren(...next.parentElement.children);
  next.querySelector(".sheet")?.scrollTo(left ?? 0, 0);
  const same = [...next.elements].find((control) => control.name === focused && control.type !== "radio" && control.tabIndex >= 0);
  (same ?? next.querySelector(".ask input, .totals input, .totals button"))?.focus({ preventScroll: true });
});
