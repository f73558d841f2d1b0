"use strict";

/* The table of a project's jobs. Uses the functions of page.js and jobs.js. */

const TABLE_ROWS = 200, PROJECT_JOBS = 200, PAUSE_FACTOR = 4;

const narrow = matchMedia("(max-width: 600px)");
const table = { rows: [], sort: "-when", version: null, nextLoad: 0, lastRequest: 0, projects: null };

const tableQuery = () => new URLSearchParams({ project: $("project").value, sort: table.sort });
const fixedColumn = (name) => ({ name, get: (row) => row[name] });
const namedColumns = (group) => Object.keys(table.rows[0][group]).map((name) => ({ name, get: (row) => row[group][name], group }));

/* Answers come before bookkeeping, and on a small screen also before the parameters. */
function listColumns() {
  const named = [namedColumns("parameters"), namedColumns("answers")];
  const others = ["code", "state", "when", "time_s", "host", "failure"].map(fixedColumn)
    .filter((column) => table.rows.some((row) => column.get(row) !== null));
  return [fixedColumn("name"), ...(narrow.matches ? named.reverse() : named).flat(), ...others];
}

function sortBy(name) {
  table.sort = table.sort === name ? `-${name}` : name;
  loadTable();
}

function createTitle(column) {
  const title = create("th", { scope: "col" }, create("button", { onclick: () => sortBy(column.name) }, column.name));
  if (table.sort === column.name || table.sort === `-${column.name}`)
    title.setAttribute("aria-sort", table.sort === column.name ? "ascending" : "descending");
  return title;
}

function createCell(row, column) {
  const unit = column.group === "answers" && Object.hasOwn(row.units, column.name) ? row.units[column.name] : null;
  const text = [column.get(row), unit].filter((part) => part !== null).join(" ");
  return create("td", { title: text }, text);
}

function showTable(total) {
  const columns = table.rows.length ? listColumns() : [];
  const titles = [...$("table").querySelectorAll("th button")];
  const focused = titles.find((button) => button === document.activeElement)?.textContent;
  $("table").tHead.replaceChildren(create("tr", {}, ...columns.map(createTitle)));
  $("table").tBodies[0].replaceChildren(...table.rows.map((row) => create(
    "tr", { className: row.state === "failed" ? "bad" : "" }, ...columns.map((column) => createCell(row, column)))));
  [...$("table").querySelectorAll("th button")].find((button) => button.textContent === focused)?.focus();
  setText($("table-count"), total > table.rows.length
    ? `The first ${table.rows.length} of ${count(total, "row", "rows")}` : count(total, "row", "rows"), "subtitle");
}

/* A JavaScript number would round a long integer. */
const keepDigits = (key, value, context) => typeof value === "number" ? context?.source ?? value : value;

/* A large table is loaded less often, so that this takes a small part of the node's time. */
async function loadTable() {
  const id = ++table.lastRequest, start = Date.now();
  $("table-download").href = `/api/table?${tableQuery()}&format=csv`;
  try {
    const response = await request(`/api/table?${tableQuery()}&limit=${TABLE_ROWS}`);
    const rows = JSON.parse(await response.text(), keepDigits);
    if (id !== table.lastRequest)
      return;
    table.rows = rows;
    showTable(Number(response.headers.get("X-Total-Count") ?? rows.length));
  } catch (error) {
    /* The sorted column may be gone. */
    Object.assign(table, { sort: "-when", version: null });
    setText($("table-count"), error.message, "bad");
  }
  table.nextLoad = Date.now() + PAUSE_FACTOR * (Date.now() - start);
}

/* The project of the newest job is the first choice. */
function addProjects(jobs) {
  for (const { project = "" } of jobs) {
    if (table.projects.has(project))
      continue;
    table.projects.add(project);
    $("project").add(new Option(project, project), $("project").length - 1);
  }
}

const describeVersion = (job) => [job.id, job.state, ...[job.array, job.steps].flatMap(
  (tasks) => [tasks?.tasks, tasks?.running, tasks?.done, tasks?.failed])];

/* Reloads the table if one of the newest jobs has changed. */
async function updateTable(jobs) {
  $("table-section").hidden = !jobs.length;
  if (!jobs.length)
    return;
  if (!table.projects) {
    const older = await fetchJson(`/api/jobs?limit=${PROJECT_JOBS}`);
    table.projects = new Set([""]);
    addProjects(older);
    $("project").value = jobs[0].project ?? "";
  }
  addProjects(jobs);
  const version = JSON.stringify(jobs.map(describeVersion));
  if (version === table.version || Date.now() < table.nextLoad)
    return;
  table.version = version;
  await loadTable();
}

$("project").addEventListener("change", () => {
  table.sort = "-when";
  loadTable();
});
narrow.addEventListener("change", loadTable);
