// Live charts of this node's throughput and latency, from the differences between two readings of /metrics.
import { fetchText, session } from "./api.js";
import { lineChart } from "./chart.js";
import { el } from "./dom.js";
import * as format from "./format.js";

const INTERVAL_MS = 2000;
const COUNTERS = "kafka_server_brokertopicmetrics_";
const HISTOGRAM = "muir_request_duration_seconds";

// Parses Prometheus's text format. Label values stay escaped: those that are used here contain no escapes.
function parseSamples(text) {
  return [...text.matchAll(/^([a-zA-Z_:][\w:]*)(?:\{(.*)\})? (\S+)/gm)].map(([, name, labels = "", value]) => ({
    name,
    labels: Object.fromEntries([...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map((match) => match.slice(1))),
    value: Number(value),
  }));
}

// The metrics of a tenant have no series for all topics together.
function counter(samples, name, topic) {
  const addsAll = session.tenant && topic === undefined;
  return samples.filter((sample) => sample.name === `${COUNTERS}${name}_total` && (addsAll || sample.labels.topic === topic))
    .reduce((sum, sample) => sum + sample.value, 0);
}

// Returns the cumulative count for each upper bound.
function buckets(samples, request) {
  const counts = new Map();
  for (const { name, labels, value } of samples) {
    if (name !== `${HISTOGRAM}_bucket` || labels.request !== request) continue;
    const bound = labels.le === "+Inf" ? Infinity : Number(labels.le);
    counts.set(bound, (counts.get(bound) ?? 0) + value);
  }
  return counts;
}

// Estimates a quantile of the requests between two readings, by interpolation within a bucket. Null without requests.
export function quantile(fraction, before, after) {
  const counts = [...after].map(([bound, count]) => [bound, count - (before.get(bound) ?? 0)]).sort((a, b) => a[0] - b[0]);
  const rank = fraction * (counts.at(-1)?.[1] ?? 0);
  if (rank <= 0) return null;
  const index = counts.findIndex(([, count]) => count >= rank);
  const [lower, below] = counts[index - 1] ?? [0, 0];
  const [upper, within] = counts[index];
  return upper === Infinity ? lower : lower + ((upper - lower) * (rank - below)) / (within - below);
}

// Returns the charts of one topic, or without `topic` those of the whole node, which include request times.
export function trafficCharts(view, topic) {
  const throughput = lineChart("Throughput", ["in", "out"], (value) => `${format.bytes(value)}/s`, 1024);
  const messages = lineChart("Messages", ["in"], (value) => `${format.count(value)}/s`);
  const requests = topic === undefined && !session.tenant ? ["Produce", "Fetch"] : [];
  const latencies = requests.map((request) => lineChart(`${request} latency`, ["p50", "p99"], format.duration));
  let before = null;
  view.repeat(INTERVAL_MS, async () => {
    const samples = parseSamples(await fetchText(`metrics?prefix=${COUNTERS}&prefix=${HISTOGRAM}`, { signal: view.signal }));
    const time = performance.now();
    if (before) {
      // A counter decreases when the node restarts.
      const rate = (name) => Math.max(0, counter(samples, name, topic) - counter(before.samples, name, topic)) / ((time - before.time) / 1000);
      throughput.add([rate("bytesin"), rate("bytesout")]);
      messages.add([rate("messagesin")]);
      requests.forEach((request, index) => latencies[index].add(
        [0.5, 0.99].map((fraction) => quantile(fraction, buckets(before.samples, request), buckets(samples, request)))));
    }
    before = { samples, time };
  });
  return el("div", { class: "charts" }, throughput, messages, latencies);
}
