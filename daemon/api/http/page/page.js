"use strict";

/* Polls the node while the page is visible. Text is only ever set through textContent, because the
 * names of jobs, peers and files are untrusted. */

const POLL_MS = 1000, SLOW_POLL_MS = 10000, SHOWN = 20;
const CREDIT = 1e6;

const peerStyles = { alive: "good", reclaimed: "waiting", suspect: "waiting", away: "waiting", dead: "bad" };
const sharingStyles = { hosting: "busy", ready: "good", off: "good" };

const connections = {
  unregistered: ["No Identity Yet", "waiting"], locked: ["Signed Out", "waiting"],
  moved: ["Identity Moved", "waiting"], "no-grid": ["Not in a Grid", "waiting"],
  offline: ["Disconnected", "bad"], connecting: ["Connecting", "waiting"], disconnecting: ["Disconnecting", "waiting"],
};

const number = new Intl.NumberFormat("en", { maximumFractionDigits: 2 });
const time = new Intl.DateTimeFormat("en", { dateStyle: "medium", timeStyle: "short" });
const $ = (id) => document.getElementById(id);
const count = (n, one, many) => `${number.format(n)} ${n === 1 ? one : many}`;
const capitalize = (text) => text.charAt(0).toUpperCase() + text.slice(1);
const withUnit = (text) => `${text} ${text === "1" ? "credit" : "credits"}`;
/* As in the CLI, only zero is shown as zero, and rates have three significant digits. */
const credits = (amount) => withUnit((amount / CREDIT).toLocaleString(
  "en", Math.abs(amount) < CREDIT / 10 ? { maximumSignificantDigits: 1 } : { maximumFractionDigits: 1 }));
const rate = (amount) => (amount / CREDIT).toLocaleString(
  "en", amount < 100 * CREDIT ? { maximumSignificantDigits: 3 } : { maximumFractionDigits: 0 });
const moment = (unixMicroseconds) => time.format(new Date(unixMicroseconds / 1000));

function size(bytes) {
  const units = ["B", "kB", "MB", "GB", "TB"];
  let unit = 0;
  for (; bytes >= 1000 && unit < units.length - 1; unit++)
    bytes /= 1000;
  return `${number.format(bytes)} ${units[unit]}`;
}

function setText(element, text, style) {
  if (element.textContent !== text)
    element.textContent = text;
  if (style !== undefined && element.className !== style)
    element.className = style;
}

function part(row, tag, name) {
  let element = row.querySelector(`:scope > .${name}, :scope > .labels > .${name}`);
  if (!element) {
    element = document.createElement(tag);
    element.className = name;
    (name === "title" || name === "subtitle" ? row.firstChild : row).append(element);
  }
  return element;
}

/* Reuses each item's row element across updates, to preserve the keyboard focus and the screen
 * reader's position. */
function list(id, items, key, fill) {
  const container = $(id);
  const rows = new Map([...container.children].map((row) => [row.dataset.key, row]));
  items.forEach((item, index) => {
    let row = rows.get(key(item));
    rows.delete(key(item));
    if (!row) {
      row = document.createElement("li");
      row.dataset.key = key(item);
      row.append(document.createElement("div"));
      row.firstChild.className = "labels";
    }
    if (container.children[index] !== row)
      container.insertBefore(row, container.children[index] || null);
    fill(row, item);
  });
  rows.forEach((row) => row.remove());
  container.nextElementSibling.hidden = items.length > 0;
}

function describe(row, title, subtitle, value, style) {
  setText(part(row, "div", "title"), title);
  setText(part(row, "div", "subtitle"), subtitle);
  setText(part(row, "div", "value"), value, `value ${style || ""}`.trim());
}

function showLease(row, lease) {
  const isSuspended = lease["suspended-slots"] >= Math.max(lease.slots, 1);
  const state = capitalize(isSuspended ? "suspended" : lease.state);
  describe(row, lease.program || "Unknown program", `for ${lease["submitter-name"]} · ${count(lease.slots, "core", "cores")} · ${state}`,
           `${credits(lease.earned)} earned`);
}

function showPeer(row, peer) {
  const parts = [peer.hosting && `${peer["slots-free"]} of ${count(peer["slots-total"], "core", "cores")} free`,
                 peer["rtt-us"] > 0 && `${number.format(peer["rtt-us"] / 1000)} ms`, peer.via && `via ${peer.via}`];
  describe(row, peer.name, parts.filter(Boolean).join(" · "), peer.title || "Connected", peerStyles[peer.state]);
}

function showFile(row, file) {
  describe(row, file.name || file.sha256.slice(0, 12), moment(file["added-unix"]), size(file.size));
}

function describeNode(node) {
  if (node.connection !== "connected") {
    const [labels, style] = connections[node.connection] || [node.connection, "waiting"];
    return [labels, node["connection-detail"].message, style];
  }
  const { state, title } = node.sharing;
  return [title, node["blocked-reason"], (!node.sharing["owner-busy"] && sharingStyles[state]) || "waiting"];
}

function showNode(node) {
  const [state, more, style] = describeNode(node);
  const name = node.name || "Infinity";
  setText($("name"), name);
  const isLocked = !("grid" in node);
  setText($("grid"), isLocked ? "" : node.grid ? `in ${node.grid}` : "not in a grid");
  setText($("state"), state, style);
  setText($("more"), more);
  setText($("peers-alive"), number.format(node["peers-alive"]));
  setText($("jobs-active"), isLocked ? "–" : number.format(node["jobs-active"]));
  setText($("leases-here"), number.format(node.leases));
  setText($("balance"), isLocked ? "–" : credits(node.balance));
  setText($("rate"), node.rate ? `${node.rate < 0 ? "−" : "+"}${rate(Math.abs(node.rate))}/s` : "",
          node.rate < 0 ? "bad" : "good");
  document.title = `${name}: ${state}`;
}

/* The cookie allows only reading, because browsers also send it to the machine's other ports.
 * Changes need the token that signing in puts in the URL. */
function storeToken() {
  const token = new URLSearchParams(location.hash.slice(1)).get("token");
  if (!token)
    return;
  localStorage.setItem("token", token);
  history.replaceState(null, "", "/");
}

/* Returns the response, or throws an error with a message for the user. */
async function request(path, options = {}) {
  const response = await fetch(path, options.method
    ? { ...options, headers: { Authorization: `Bearer ${localStorage.getItem("token")}` } }
    : { ...options, signal: AbortSignal.timeout(SLOW_POLL_MS) }).catch(() => {
    throw new Error("The node is not responding. This page may be out of date.");
  });
  if (response.status === 401)
    throw new Error("You are signed out. Run “infinity web” on this node to sign in again.");
  if (!response.ok && response.status !== 416)
    throw new Error((await response.json()).detail);
  return response;
}

async function fetchJson(path) {
  return (await request(path)).json();
}

/* /api/peers fails while the node is not connected, so skip the request. */
async function fetchPeers(node) {
  return node.connection === "connected" || node.connection === "connecting" ? fetchJson("/api/peers") : [];
}

let nextSlowPoll = 0;

async function update() {
  const node = await fetchJson("/api/node");
  showNode(node);
  await updateJobs();
  list("leases", await fetchJson("/api/leases"), (lease) => lease.id, showLease);
  if (Date.now() < nextSlowPoll)
    return;
  nextSlowPoll = Date.now() + SLOW_POLL_MS;
  const peers = (await fetchPeers(node)).filter((peer) => peer.state !== "self");
  list("peers", peers.sort((a, b) => a.name.localeCompare(b.name)), (peer) => peer.id, showPeer);
  list("files", await fetchJson(`/api/node/resources?limit=${SHOWN}`), (file) => file.sha256, showFile);
}

async function poll() {
  const banner = $("error");
  if (!document.hidden)
    try {
      await update();
      banner.hidden = true;
    } catch (error) {
      setText(banner, error.message);
      banner.hidden = false;
    }
  setTimeout(poll, POLL_MS);
}

document.addEventListener("visibilitychange", () => { nextSlowPoll = 0; });
document.addEventListener("DOMContentLoaded", poll);
storeToken();
