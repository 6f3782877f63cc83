// The deletions that can be undone, and the protections against them.
import { get, send } from "./api.js";
import { badge, card, el, heading, numberColumn, table } from "./dom.js";
import * as format from "./format.js";
import { action, input } from "./forms.js";

function undeleteAction(view, row) {
  return action("Undelete", {
    fields: () => [input("New name", "name", { placeholder: `${row.name}, or ${row.name}-undeleted if that is taken` })],
    submit: async ({ name }) => {
      const { deletions: [returned] } = await send("POST", ["undelete"], { id: row.id, new_name: name || undefined });
      view.open("topics", returned.new_name);
      return `${row.name} has returned as ${returned.new_name}.`;
    },
  });
}

function removalAction(view, label, warning, segments, done) {
  return action(label, {
    isDangerous: true,
    fields: () => [el("p", {}, warning)],
    submit: async () => {
      await send("DELETE", segments);
      view.open();
      return done;
    },
  });
}

function protectAction(view) {
  return action("Protect topics", {
    fields: () => [input("Name, in which * stands for any text", "pattern", { required: true })],
    submit: async ({ pattern }) => {
      const { topic_count: count } = await send("PUT", ["protections", pattern]);
      view.open();
      return `${pattern} now protects ${format.plural(count, "topic")}.`;
    },
  });
}

export async function deletionsScreen(view) {
  const [kept, { protections }] = await Promise.all([get(view, ["deletions"]), get(view, ["protections"])]);
  const userColumn = { title: "By", value: (row) => row.user };
  const purgeAction = (row) => removalAction(view, "Purge", `This deletion in ${row.name} becomes final.`, ["deletions", row.id], "Purged.");
  const unprotectAction = ({ pattern }) =>
    removalAction(view, "Unprotect", `${pattern} can then be deleted.`, ["protections", pattern], "Removed the protection.");
  return [
    heading("Deletions", protectAction(view)),
    card("Can be undone", table([
      { title: "Topic", value: (row) => row.name, format: (name, row) => [name, " ", row.problem !== "" && badge(row.problem, "bad")] },
      { title: "Kind", value: (row) => row.kind },
      numberColumn("Deleted", "deleted_ms", format.time), userColumn, numberColumn("Kept until", "until_ms", format.time),
      numberColumn("Offsets", "offset_count"),
      { title: "Actions", value: () => "", format: (_, row) => [undeleteAction(view, row), " ", purgeAction(row)] },
    ], kept.deletions.toReversed(), {
      filter: "Filter deletions", empty: kept.retention_ms > 0 ? "None." : "Nothing is kept without muir.undelete.retention.ms.",
    })),
    card("Protections", table([
      { title: "Pattern", value: (row) => row.pattern }, userColumn,
      { title: "Actions", value: () => "", format: (_, row) => unprotectAction(row) },
    ], protections)),
  ];
}
