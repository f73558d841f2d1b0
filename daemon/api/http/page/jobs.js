"use strict";

/* The New Job form, the job list and the log viewer. Uses the functions of page.js. */

const MAX_UPLOAD_BYTES = 63 * 1024 * 1024, LOG_BYTES = 256 * 1024;

/* The maximum cost that the form shows, and the spec that it is for. */
let quote = {};

const jobStyles = {
  queued: "waiting", suspended: "waiting", unreachable: "waiting", done: "good", failed: "bad", cancelled: "waiting",
};

const listNotices = (job) => [job.notice, job["script-notice"], job.software?.warnings ?? [], job["checkpoint-warning"]].flat();

const deliveries = { withheld: "outputs withheld", incomplete: "outputs not delivered" };

let tasks = null, logJob = null, isSubmitting = false;

const isActive = (job) => !["done", "failed", "cancelled"].includes(job.state);
const selectedTask = () => tasks[$("task").selectedIndex];
const fieldOf = (parameter) => $(`parameter-${parameter.name}`);
const toJsonBody = (value) => new Blob([JSON.stringify(value)], { type: "application/json" });

function create(tag, properties, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

function createField(parameter) {
  const common = { id: `parameter-${parameter.name}`, required: parameter.required };
  if (parameter.type === "choice")
    return create("select", common, ...parameter.choices.map(
      ([value, label]) => new Option(label, value, false, value === parameter.default)));
  if (parameter.type === "boolean")
    return create("input", { id: common.id, type: "checkbox", checked: parameter.default === "true" });
  return create("input", { ...common, type: parameter.type === "file" ? "file" : "text", defaultValue: parameter.default });
}

/* Shows the main input, its first alternative and the required parameters. The rest is under Advanced. */
function showTask() {
  const { description, parameters } = selectedTask();
  const input = parameters.find((parameter) => parameter.type === "file");
  const alternative = parameters.find((parameter) => parameter.excludes === input?.name);
  setText($("task-description"), description);
  $("parameters").replaceChildren();
  $("advanced").replaceChildren();
  for (const parameter of parameters)
    $(parameter.required || parameter === input || parameter === alternative ? "parameters" : "advanced").append(
      create("label", { title: parameter.description }, parameter.title, createField(parameter)));
}

function hasValue(field) {
  return !field.disabled && (field.type === "checkbox" ? field.checked : field.value !== "");
}

function disableExcluded() {
  for (const parameter of selectedTask().parameters.filter(({ excludes }) => excludes))
    fieldOf(parameter).disabled = hasValue(fieldOf({ name: parameter.excludes }));
}

/* Returns the form's job, and adds its files to the body of an upload, if there is one. */
function readSpec(body) {
  const task = selectedTask(), args = [];
  for (const parameter of task.parameters) {
    const field = fieldOf(parameter), file = field.files?.[0];
    if (!hasValue(field))
      continue;
    if (parameter.option)
      args.push(parameter.option);
    if (file) {
      // Browsers escape quotes in file names, and a leading "-" would be read as an option.
      const name = file.name.replace(/^-|["\\\r\n]/g, "_");
      body?.append("input", file, name);
      args.push(name);
    } else if (parameter.type !== "boolean")
      args.push(field.value);
  }
  // As in the client app, a job has a process for each free core of its nodes.
  return { program: task.name, kind: "builtin", nodes: $("nodes").valueAsNumber, "all-slots": true, args };
}

/* Returns the body for /api/uploads. */
function readForm() {
  const body = new FormData(), spec = readSpec(body);
  if (body.getAll("input").reduce((sum, file) => sum + file.size, 0) > MAX_UPLOAD_BYTES)
    throw new Error(`This page can upload at most ${size(MAX_UPLOAD_BYTES)}. Use the client app or “infinity run”.`);
  if (quote.spec === JSON.stringify(readSpec()))
    spec["max-cost-ucredits"] = quote.cost;
  body.append("spec", JSON.stringify(spec));
  return body;
}

function showUnusable(details, text) {
  details.hidden = !text;
  setText(details.lastChild, text || "");
}

function describePlan(plan) {
  if (!plan.possible)
    return capitalize(plan.reason);
  const processes = count(plan.hosts.reduce((sum, host) => sum + host.slots, 0), "process", "processes");
  return [
    plan.busy ? "The job will wait for other jobs to end. Estimated price:" : `${processes} on ${count(plan.hosts.length, "node", "nodes")}`,
    plan.price ? `${withUnit(rate(plan.price))} per second` : plan["worst-case"] ? "Free on these nodes" : "Free",
    "funded-us" in plan && "Your credits may run out before the time limit.",
    plan["on-submitter"] && "This node is one of the hosts. Keep it on until the job ends.",
    plan["far-hosts"]?.length && `${plan["far-hosts"].join(" and ")} are far apart or connected through a relay, so MPI will be slow.`,
    plan.overpriced?.length && `Skipping ${plan.overpriced.join(", ")}: over ten times the usual price.`,
    plan["large-result-bytes"] && `The result will need about ${size(plan["large-result-bytes"])} of disk space.`,
  ].filter(Boolean).join("\n");
}

/* A failed request leaves Run enabled, because a node without a grid creates one for its first job. */
async function updatePlan() {
  const spec = readSpec();
  const plan = !$("nodes").validity.valid ? { possible: false, reason: $("nodes").validationMessage }
    : await request("/api/plan", { method: "POST", body: toJsonBody(spec) })
      .then((response) => response.json(), (error) => ({ reason: error.message }));
  if (isSubmitting || JSON.stringify(spec) !== JSON.stringify(readSpec()))
    return;
  quote = { spec: JSON.stringify(spec), cost: plan["worst-case"] };
  setText($("plan"), describePlan(plan));
  showUnusable($("plan-nodes"), plan["unusable-hosts"]);
  setText($("run"), plan.busy ? "Queue Job" : "Run");
  $("run").disabled = plan.possible === false;
}

async function submitJob(event) {
  event.preventDefault();
  isSubmitting = true;
  Object.assign($("run"), { disabled: true, textContent: "Submitting…" });
  setText($("submit-error"), "");
  try {
    await request("/api/uploads", { method: "POST", body: readForm() });
    await updateJobs();
  } catch (error) {
    setText($("submit-error"), error.message);
  }
  isSubmitting = false;
  await updatePlan();
}

function confirmCancel(job, row) {
  const risk = row.isResultAtRisk ? " Its output files cannot be downloaded right now and can be lost." : "";
  setText($("cancel-title"), `Cancel ${job.name}?`);
  setText($("cancel-body"), `Credits that it has spent are not refunded.${risk}`);
  $("cancel-confirm").onclick = () => cancelJob(job, row);
  $("cancel-dialog").showModal();
}

async function cancelJob(job, row) {
  $("cancel-dialog").close();
  try {
    await request(`/api/jobs/${job.id}`, { method: "DELETE" });
  } catch (error) {
    row.querySelector("p.bad").textContent = error.message;
  }
}

async function extendJob(job, row) {
  const minutes = prompt(`Add how many minutes to the time limit of ${job.name}? All of its nodes must agree.`, "60");
  const button = row.querySelector(".extend"), problem = row.querySelector("p.bad");
  if (minutes === null)
    return;
  problem.textContent = "";
  Object.assign(button, { disabled: true, textContent: "Extending…" });
  try {
    if (!/^[1-9]\d{0,5}$/.test(minutes.trim()))
      throw new Error("Enter a whole number of minutes.");
    const body = toJsonBody({ "extra-us": minutes * 60e6 });
    await request(`/api/jobs/${job.id}/extend`, { method: "POST", body });
    await updateJobs();
  } catch (error) {
    problem.textContent = error.message;
  }
  Object.assign(button, { disabled: false, textContent: "Extend…" });
}

/* Removes the lines that are meant for Infinity. Everything after "@infinity raw" is the program's data. */
const removeReports = (log) => log.replace(/^@infinity (?:raw\n([^]*)|.*\n?)/gm, "$1");

/* Shows the end of the log, and follows it unless the user has scrolled up. */
async function updateLog() {
  const job = logJob, log = $("log");
  const response = await request(`/api/jobs/${job.id}/log`, { headers: { Range: `bytes=-${LOG_BYTES}` } });
  const text = response.ok ? removeReports(await response.text()) : "";
  const isTruncated = /^bytes [1-9]/.test(response.headers.get("Content-Range"));
  const isAtEnd = log.scrollTop + log.clientHeight >= log.scrollHeight - 1;
  if (job !== logJob)
    return;
  setText($("log-notice"), isTruncated ? `Showing the last ${size(LOG_BYTES)}` : text ? "" : "No output");
  setText(log, text.replace(/\x1b\[[0-9;]*[A-Za-z]/g, ""));
  if (isAtEnd)
    log.scrollTop = log.scrollHeight;
}

function showLog(job) {
  logJob = job;
  setText($("log-title"), `Log of ${job.name}`);
  setText($("log-notice"), "Loading…");
  setText($("log"), "");
  Object.assign($("log-download"), { href: `/api/jobs/${job.id}/log`, download: `${job.name}.log` });
  $("log-dialog").showModal();
  updateLog().catch((error) => setText($("log-notice"), error.message));
}

async function showOutputs(job, results) {
  const files = results.querySelector("ul");
  const path = `/api/results/${encodeURIComponent(job.name)}`;
  try {
    const { outputs, complete } = await fetchJson(path);
    files.replaceChildren(...(results.open ? outputs : []).map((output) => create("li", {},
      create("a", { href: `${path}/output?name=${encodeURIComponent(output.name)}` }, output.name),
      ` ${size(output["size-bytes"])}`)));
    results.hidden = !outputs.length;
    if (!complete)
      files.append(create("li", { className: "waiting" }, "The result is incomplete"));
  } catch (error) {
    results.hidden = false;
    files.replaceChildren(create("li", { className: "bad" }, error.message));
  }
}

function addControls(row, job) {
  row.append(
    create("div", { className: "answer" }),
    create("div", { className: "notices" }),
    create("progress", { ariaLabel: `Progress of ${job.name}` }),
    create("details", { className: "nodes" }, create("summary", {}, "Unavailable Nodes"), create("p")),
    create("details", { className: "results", hidden: true, ontoggle: (event) => showOutputs(job, event.target) },
           create("summary", {}, "Download Results"), create("ul")),
    create("p", { className: "bad", role: "alert" }),
    create("div", { className: "actions" },
      create("button", { className: "show-log", ariaLabel: `Show Log of ${job.name}`, onclick: () => showLog(job) }, "Show Log"),
      create("button", { className: "extend", ariaLabel: `Extend ${job.name}`, onclick: () => extendJob(job, row) }, "Extend…"),
      create("button", { className: "cancel", ariaLabel: `Cancel ${job.name}`, onclick: () => confirmCancel(job, row) }, "Cancel")));
}

const describeArray = ({ done, tasks, failed, cancelled }) => [
  `${number.format(done)} of ${number.format(tasks)} done`,
  failed && `${number.format(failed)} failed`,
  cancelled && `${number.format(cancelled)} cancelled`,
].filter(Boolean).join(", ");

function showJob(row, job) {
  const word = job.condition || job.state;
  let [state, style] = [capitalize(word), jobStyles[word] || "busy"];
  if (deliveries[job.delivery])
    [state, style] = [`${state}, ${deliveries[job.delivery]}`, style === "good" ? "waiting" : style];
  const hasProgress = word === "running" && job.progress >= 0;
  const message = job.reason || (isActive(job) ? job["progress-text"] : job["answer-label"] || job.summary);
  const place = job.hosts.length ? `on ${job.hosts.join(", ")}` : count(job.nodes, "node", "nodes");
  const answer = job.state === "done" && job.answer || "";
  const limit = job["can-extend"] && `time limit ${count(Math.ceil(job["time-limit-us"] / 60e6), "minute", "minutes")}`;
  const counts = job.array?.tasks > 0 && describeArray(job.array);
  describe(row, job.name, [counts, message, place, limit, job.spent && credits(job.spent)].filter(Boolean).join(" · "),
           hasProgress ? `${state}, ${Math.floor(job.progress * 100)} %` : state, style);
  if (!row.querySelector(".actions"))
    addControls(row, job);
  setText(row.querySelector(".answer"), /^-?[1-9]\d*$/.test(answer) ? number.format(BigInt(answer)) : answer);
  setText(row.querySelector(".notices"), listNotices(job).filter(Boolean).join("\n"));
  const bar = row.querySelector("progress");
  if (hasProgress)
    bar.value = job.progress;
  else
    bar.removeAttribute("value");
  bar.hidden = row.querySelector(".cancel").hidden = !isActive(job);
  row.isResultAtRisk = job.blocked && ["running", "collecting"].includes(job.state);
  row.querySelector(".extend").hidden = !job["can-extend"];
  showUnusable(row.querySelector(".nodes"), job["unusable-hosts"]);
  if (!job.result)
    row.querySelector(".results").hidden = true;
  else if (job.result !== row.result)
    showOutputs(job, row.querySelector(".results"));
  row.result = job.result;
}

async function updateJobs() {
  if (!tasks) {
    tasks = await fetchJson("/api/tasks");
    $("task").append(...tasks.map((task) => new Option(task.title, task.name)));
    if (tasks.length)
      showTask();
  }
  const jobs = await fetchJson(`/api/jobs?limit=${SHOWN}`);
  list("jobs", jobs, (job) => job.id, showJob);
  await updateTable(jobs);
  if (tasks.length)
    await updatePlan();
  if ($("log-dialog").open)
    await updateLog();
}

$("task").addEventListener("change", showTask);
$("new-job").addEventListener("change", disableExcluded);
$("new-job").addEventListener("submit", submitJob);
$("nodes").addEventListener("input", () => {
  $("run").disabled = true;
  updatePlan();
});
$("cancel-keep").addEventListener("click", () => $("cancel-dialog").close());
$("log-close").addEventListener("click", () => $("log-dialog").close());
