// Charts of the traffic that the brokers have recorded.
import { get, session } from "./api.js";
import { lineChart } from "./chart.js";
import { el, replace, stack } from "./dom.js";
import * as format from "./format.js";

export const TRAFFIC_INTERVAL_MS = 5000;

const microseconds = (value) => format.duration(value === null ? null : value / 1e6);
const grid = (charts) => el("div", { class: "charts" }, charts.map(([chart]) => chart));

// Returns each chart with the keys of its lines.
const rateCharts = () => [
  [lineChart("Throughput", ["in", "out"], format.byteRate, 1024), ["bytes_in", "bytes_out"]],
  [lineChart("Messages", ["in"], format.countRate), ["messages_in"]],
];

// Returns charts of one topic, or of all that the user may see. They begin now.
export function topicCharts(view, topic) {
  const charts = rateCharts();
  view.follow(TRAFFIC_INTERVAL_MS, ["topic-rates"], { topic }, ({ topics }) => {
    const total = (key) => (topics.length > 0 ? topics.reduce((sum, rates) => sum + rates[key], 0) : null);
    for (const [chart, keys] of charts) chart.add(keys.map(total));
  });
  return grid(charts);
}

// Returns charts of all brokers, which begin with the last hour. A user who may not see them gets those of its topics.
export function clusterCharts(view) {
  if (session.tenant) return topicCharts(view);
  const charts = [
    ...rateCharts(),
    [lineChart("Produce latency", ["p50", "p99"], microseconds), ["produce_p50_us", "produce_p99_us"]],
    [lineChart("Fetch time, with waiting", ["p50", "p99"], microseconds), ["fetch_p50_us", "fetch_p99_us"]],
  ];
  const result = stack(grid(charts));
  const query = { after: 0 };
  let ofTopics = null;
  view.repeat(TRAFFIC_INTERVAL_MS, async () => {
    if (ofTopics) return;
    const { points, warnings } = await get(view, ["cluster", "traffic"], query);
    if (warnings[0]?.startsWith("CLUSTER_AUTHORIZATION_FAILED")) return replace(result, (ofTopics = topicCharts(view)));
    view.warn("traffic", { warnings });
    query.after = points.at(-1)?.time ?? query.after;
    for (const [chart, keys] of charts) chart.extend(points.map((point) => ({ time: point.time, values: keys.map((key) => point[key]) })));
  });
  return result;
}
