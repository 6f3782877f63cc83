// The dialogs that move offsets: those of a group, and the start offsets of a topic. Both have a preview.
import { send } from "./api.js";
import { el, numberColumn, table } from "./dom.js";
import * as format from "./format.js";
import { action, input, onlyIf, select } from "./forms.js";

const RANGE_MAX = 100_000;

const partitionsField = () => input("Partitions, such as 0, 4-7", "partitions", { placeholder: "All" });
const changeOf = (row) => ("change" in row ? BigInt(row.change) : format.difference(row.new_offset, row.old_offset));

// Returns undefined for an empty text, which means all partitions.
function partitionsIn(text = "") {
  if (text.trim() === "") return undefined;
  return text.trim().replace(/\s*-\s*/g, "-").split(/[,\s]+/).map((part) => {
    const [, first, last = first] = part.match(/^(\d+)(?:-(\d+))?$/) ?? [];
    const length = last - first + 1;
    if (!(length > 0 && length <= RANGE_MAX)) throw new Error(`Write partitions like 0, 4-7, not ${text}`);
    return Array.from({ length }, (_, index) => Number(first) + index);
  }).flat();
}

const valueFields = () => [
  onlyIf(({ to }) => to === "offset", input("Offset", "offset", { required: true, inputmode: "numeric", pattern: "\\d+" })),
  onlyIf(({ to }) => to === "time", input("Time (UTC)", "time", { required: true, type: "datetime-local", step: 1 })),
];

const choiceOf = ({ partitions, offset, time }) => ({ partitions: partitionsIn(partitions), value: time ? Date.parse(`${time}Z`) : offset });

function previewTable(offsets, noun) {
  return el("div", { class: "preview" }, table([
    { title: "Topic", value: (row) => row.topic },
    numberColumn("Partition", "partition"),
    numberColumn(`Current ${noun}`, "old_offset"),
    numberColumn(`New ${noun}`, "new_offset"),
    { title: "Change", format: (_, row) => (changeOf(row) > 0 ? "+" : "") + format.integer(changeOf(row)), class: "number" },
  ], offsets));
}

export function resetAction(group) {
  const reset = (values, is_dry_run) =>
    send("POST", ["groups", group.group_id, "offsets"], { topic: values.topic || undefined, to: values.to, ...choiceOf(values), is_dry_run });
  return action("Reset offsets", {
    isDangerous: true,
    fields: () => [
      el("p", {}, "The group must have no members."),
      select("Topic", "topic", [["", "All topics of the group"], ...new Set(group.offsets.map((row) => row.topic))]),
      onlyIf(({ topic }) => topic !== "", partitionsField()),
      select("To", "to", [["earliest", "The earliest offset"], ["latest", "The latest offset"], ["offset", "An offset"], ["time", "A time"]]),
      valueFields(),
    ],
    preview: async (values) => {
      const { offsets } = await reset(values, true);
      const [again, skipped] = [-1n, 1n].map((sign) => format.sum(offsets.map((row) => sign * (changeOf(row) ?? 0n)).filter((change) => change > 0)));
      return [el("strong", {}, `The group will read ${format.plural(again, "offset")} again, and skip ${format.integer(skipped)}.`), previewTable(offsets, "offset")];
    },
    submit: async (values) => `Reset the offsets of ${format.plural((await reset(values, false)).offsets.length, "partition")}.`,
  });
}

export function deleteRecordsAction(view, name) {
  const remove = (values, is_dry_run) => send("DELETE", ["topics", name, "records"], { before: values.to, ...choiceOf(values), is_dry_run });
  const amount = ({ offsets }) => `${format.plural(format.sum(offsets.map(changeOf)), "offset")} of ${name}`;
  return action("Delete records", {
    isDangerous: true,
    fields: () => [
      partitionsField(),
      select("Delete", "to", [["time", "The records before a time"], ["offset", "The records before an offset"], ["end", "All records, also those that arrive until you confirm"]]),
      valueFields(),
    ],
    preview: async (values) => {
      const planned = await remove(values, true);
      return [el("strong", {}, planned.removal.text), previewTable(planned.offsets, "start")];
    },
    submit: async (values) => {
      const deleted = await remove(values, false);
      view.open();
      return `Deleted ${amount(deleted)}.`;
    },
  });
}
