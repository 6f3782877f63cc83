// The subjects of the schema registry, their versions, and the differences between these.
import { get, send } from "./api.js";
import { card, el, heading, link, muted, numberColumn, table, tiles } from "./dom.js";
import * as format from "./format.js";
import { action, input, select, textArea } from "./forms.js";
import { lineDifference } from "./line-difference.js";

const readable = ({ schema }) => format.indentedJson(schema) ?? schema.trimEnd();
const subjectColumn = { title: "Subject", value: (row) => row.subject, format: (name, row) => link(name, "schemas", name, row.version) };

// A new version begins with the text of `shown`, and keeps its references.
function registerAction(view, shown) {
  return action(shown ? "New version" : "Register schema", {
    isPrimary: true,
    fields: () => {
      const text = textArea("Schema", "schema", { rows: 16, required: true });
      if (shown) text.control.value = readable(shown);
      const names = [input("Subject, such as TOPIC-value", "subject", { required: true }), select("Type", "type", ["AVRO", "PROTOBUF", "JSON"])];
      return [!shown && names, text];
    },
    submit: async (values) => {
      const { subject, type, schema, references } = { ...shown, ...values };
      const { version, id } = await send("POST", ["schemas", subject], { type, schema, references });
      view.open("schemas", subject, version);
      return `The schema is version ${version} of ${subject}, and has the id ${id}.`;
    },
  });
}

function deleteAction(view, { subject, version }) {
  return action("Delete version", {
    isDangerous: true,
    fields: () => [el("p", {}, `Version ${version} of ${subject} is deleted softly. Its records stay readable.`)],
    submit: async () => {
      await send("DELETE", ["schemas", subject], { version });
      view.open("schemas");
      return `Deleted version ${version} of ${subject}.`;
    },
  });
}

function choice(label, name, options, current, open) {
  const field = select(label, name, options);
  field.control.value = current;
  field.addEventListener("change", ({ target }) => open(target.value));
  return field;
}

async function subjectScreen(view, subject, version, otherVersion) {
  const shown = await get(view, ["schemas", subject], { version });
  otherVersion ??= shown.versions.findLast((number) => number < shown.version) ?? "none";
  const other = otherVersion !== "none" && await get(view, ["schemas", subject], { version: otherVersion });
  const lines = other && lineDifference(readable(other), readable(shown))
    .map(([mark, text]) => el({ "+": "ins", "-": "del" }[mark] ?? "span", {}, `${mark} ${text}\n`));
  return [
    heading(subject, !shown.is_deleted && deleteAction(view, shown), registerAction(view, shown)),
    tiles([["Version", `${shown.version}${shown.is_deleted ? " (deleted)" : ""}`], ["Id", String(shown.id)], ["Type", shown.type],
      ["Compatibility", shown.compatibility]]),
    card(null, el("div", { class: "toolbar" },
      choice("Version", "version", shown.versions, shown.version, (chosen) => view.open("schemas", subject, chosen)),
      choice("Compared with", "other", [["none", "Nothing"], ...shown.versions], otherVersion,
        (chosen) => view.open("schemas", subject, shown.version, chosen))),
    el("pre", { class: "difference" }, lines || readable(shown))),
    shown.references.length > 0 &&
      card("References", table([{ title: "Name", value: (row) => row.name }, subjectColumn, numberColumn("Version", "version")], shown.references)),
  ];
}

export async function schemasScreen(view, ...segments) {
  if (segments.length > 0) return subjectScreen(view, ...segments);
  const { subjects, reason } = await get(view, ["schemas"]).catch((error) => (error.code === "UNSUPPORTED_VERSION" ? error : Promise.reject(error)));
  if (!subjects) return [heading("Schemas"), card(null, muted(reason))];
  const columns = [subjectColumn, { title: "Type", value: (row) => row.type }, numberColumn("Version", "version"), numberColumn("Id", "id", String)];
  return [heading("Schemas", muted(format.plural(subjects.length, "subject")), registerAction(view)),
    card(null, table(columns, subjects, { filter: "Filter subjects" }))];
}
