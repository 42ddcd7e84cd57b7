// SPDX-License-Identifier: Apache-2.0
// Refreshes the element #live from the page's own URL, derives rates from its counters, and draws the plots.
// Every page and form also works without this script.
"use strict";
(() => {
  const PLOT_SECONDS = 300;
  // A rebuild stores its progress about every two seconds, so a rate over one refresh would jump.
  const RATE_READINGS = 4;
  const FETCH_TIMEOUT_MS = 30000;
  const byId = (id) => document.getElementById(id);
  const interval = Number(document.body.dataset.refresh) * 1000;

  // A reload must not repeat the result message.
  const url = new URL(location.href);
  if (url.searchParams.has("done")) {
    url.searchParams.delete("done");
    url.searchParams.delete("count");
    history.replaceState(null, "", url);
  }
  // A confirmation or a refusal answers a POST, which a browser cannot load again. Its entry in the history
  // therefore becomes a GET of the page that the action came from, also if the browser has kept this page in memory.
  if (document.body.dataset.origin) {
    history.replaceState(null, "", document.body.dataset.origin);
    addEventListener("pageshow", (event) => event.persisted && location.reload());
  }
  if (!interval) return;

  const keyOf = (node) => (node.nodeType === Node.ELEMENT_NODE && (node.id || node.dataset.key)) || "";

  // Changes only the nodes that differ, which preserves focus, selection and open <details>. Rows and forms are
  // matched by key, so a focused button never comes to act on another entity.
  function patch(node, fresh) {
    if (node.nodeType !== Node.ELEMENT_NODE) {
      if (node.nodeValue !== fresh.nodeValue) node.nodeValue = fresh.nodeValue;
      return;
    }
    if (node.hasAttribute("data-keep")) return;
    for (const name of node.getAttributeNames()) {
      if (name !== "open" && !fresh.hasAttribute(name)) node.removeAttribute(name);
    }
    for (const { name, value } of fresh.attributes) {
      if (name !== "open" && node.getAttribute(name) !== value) node.setAttribute(name, value);
    }
    const unused = new Map();
    const kindOf = (child) => child.nodeName + " " + keyOf(child);
    for (const child of node.childNodes) {
      if (!unused.has(kindOf(child))) unused.set(kindOf(child), []);
      unused.get(kindOf(child)).push(child);
    }
    const children = [...fresh.childNodes].map((child) => {
      const match = unused.get(kindOf(child))?.shift();
      if (match) patch(match, child);
      return match ?? child;
    });
    for (const child of [...unused.values()].flat()) child.remove();
    // Moving a node blurs it, so the other nodes move around the focused one.
    let next = null;
    for (const child of children.reverse()) {
      const placed = child.parentNode === node && child.nextSibling === next;
      if (!placed && !child.contains(document.activeElement)) node.insertBefore(child, next);
      next = child;
    }
  }

  const exact = new Intl.NumberFormat("en-US", { maximumFractionDigits: 1 });
  const compact = new Intl.NumberFormat("en-US", { notation: "compact", maximumFractionDigits: 1 });
  const rounded = (rate) => exact.format(rate < 10 ? rate : Math.round(rate));
  const clock = (seconds) => new Date(seconds * 1000).toLocaleTimeString("en-GB");
  let counters = new Map();

  // The server sends counters only, so consecutive responses may come from different nodes.
  function measure(live) {
    const now = Date.now() / 1000;
    const current = new Map();
    let throughput = null;
    for (const cell of live.querySelectorAll("[data-counter]")) {
      const count = Number(cell.dataset.count);
      // A counter has no previous value on the first page, and restarts when a child is rebuilt.
      const earlier = (counters.get(cell.dataset.counter) ?? []).filter((reading) => reading.count <= count);
      current.set(cell.dataset.counter, [...earlier, { at: now, count }].slice(1 - RATE_READINGS));
      if (earlier.length) {
        const rate = (count - earlier[0].count) / (now - earlier[0].at);
        cell.textContent = rounded(rate) + "/s";
        if (cell.hasAttribute("data-summed")) throughput += rate;
      }
    }
    counters = current;
    const total = live.querySelector("#stat-throughput");
    if (total && throughput !== null) total.textContent = rounded(throughput) + "/s";
    const lag = live.querySelector("#stat-lag");
    if (lag) record([now, Number(lag.dataset.count), throughput]);
  }

  const storageKey = "fanout " + url.pathname + " " + (url.searchParams.get("name") ?? "");
  let samples = [];
  let plots = [];
  try {
    samples = JSON.parse(sessionStorage.getItem(storageKey)) ?? [];
  } catch {
    // Without storage, the plots start empty on each page.
  }

  function record(sample) {
    const last = samples.at(-1);
    if (last && sample[0] - last[0] > 30) samples.push([last[0] + 1, null, null]);
    samples = [...samples, sample].filter(([at]) => at > sample[0] - PLOT_SECONDS);
    try {
      sessionStorage.setItem(storageKey, JSON.stringify(samples));
    } catch {
      // As above.
    }
  }

  function timeRange() {
    const end = samples.at(-1)?.[0] ?? Date.now() / 1000;
    return [Math.min(samples[0]?.[0] ?? end, end - 30), end];
  }

  function createPlot(name, column) {
    const box = byId("plot-" + name);
    const readout = box.parentNode.querySelector("output");
    const color = (variable) => getComputedStyle(box).getPropertyValue(variable).trim();
    const axis = { stroke: color("--soft"), font: "11px " + getComputedStyle(box).fontFamily, ticks: { show: false } };
    const stroke = color("--plot-" + name);
    const showValue = ({ cursor: { idx }, data }) => {
      readout.value = data[1]?.[idx] == null ? "" : rounded(data[1][idx]) + " at " + clock(data[0][idx]);
    };
    const plot = new uPlot({
      width: box.clientWidth,
      height: box.clientHeight,
      padding: [12, 28, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false } },
      hooks: { setCursor: [showValue] },
      scales: {
        // uPlot widens the range of a single sample to 1,000 days, with every tick at midnight, so its range is not used.
        x: { range: timeRange },
        y: { range: (_, min, max) => [0, Math.max(4, max * 1.15)] },
      },
      axes: [
        { ...axis, size: 26, space: 90, grid: { show: false }, values: (_, ticks) => ticks.map(clock) },
        { ...axis, size: 46, grid: { stroke: color("--line"), width: 1 }, values: (_, ticks) => ticks.map(compact.format) },
      ],
      series: [{}, { stroke, fill: stroke + "22", width: 2, points: { show: false } }],
    }, [[], []], box);
    return { plot, column };
  }

  function draw() {
    if (!plots.length && byId("plot-lag")) plots = [createPlot("lag", 1), createPlot("throughput", 2)];
    for (const { plot, column } of plots) plot.setData([samples.map((s) => s[0]), samples.map((s) => s[column])]);
  }

  function redraw() {
    for (const { plot } of plots.splice(0)) plot.destroy();
    draw();
  }

  function showOutage(message) {
    const banner = byId("stale");
    if (banner.textContent !== message) banner.textContent = message;
    banner.hidden = !message;
    document.body.classList.toggle("stale", Boolean(message));
    if (message) byId("all-clear")?.remove();
  }

  let frozen = false;
  let readAt = Date.now() / 1000;

  async function refresh() {
    let response, page;
    try {
      response = await fetch(url, { redirect: "manual", signal: AbortSignal.timeout(FETCH_TIMEOUT_MS) });
      page = new DOMParser().parseFromString(await response.text(), "text/html");
    } catch {
      return showOutage("The console's server does not answer. This page is out of date and keeps retrying.");
    }
    // A response can arrive after the click that stopped the updates.
    if (frozen) return;
    const live = page.getElementById("live");
    if (page.getElementById("unreachable")) {
      showOutage(byId("unreachable") ? "" : "The database is unreachable. This page is out of date and keeps retrying.");
    } else if (response.type === "opaqueredirect" || response.status === 401 || response.status === 403) {
      showOutage("Your session has ended. Reload the page to sign in again.");
    } else if (!response.ok || !live) {
      showOutage("This page is out of date: the server answers with status " + response.status + ". Reload it for details.");
    } else if (!byId("live")) {
      location.reload();
    } else {
      showOutage("");
      readAt = Date.now() / 1000;
      measure(live);
      patch(byId("live"), live);
      document.title = page.title;
      if (!byId("plot-lag")) plots = [];
      draw();
    }
  }

  const toggle = byId("freeze");
  toggle.hidden = false;
  toggle.addEventListener("click", () => {
    frozen = !frozen;
    toggle.textContent = frozen ? "Resume updates" : "Stop updates";
    document.body.classList.toggle("frozen", frozen);
    byId("frozen").hidden = !frozen;
    byId("frozen").textContent = frozen ? "Updates are stopped. This page shows the state at " + clock(readAt) + "." : "";
    if (frozen) byId("all-clear")?.remove();
  });

  async function poll() {
    const started = performance.now();
    try {
      if (!frozen && !document.hidden) await refresh();
    } finally {
      // A slow page refreshes less often, which limits the load on the database.
      const slow = byId("stale").hidden && byId("live") ? 4 * (performance.now() - started) : 0;
      setTimeout(poll, Math.max(interval, Math.min(slow, 20000)));
    }
  }

  if (byId("live")) measure(byId("live"));
  draw();
  addEventListener("resize", redraw);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redraw);
  setTimeout(poll, interval);
})();
