// The tab with the messages of a topic, or with one of them.
import { send } from "./api.js";
import { card, el, errorBox, link, muted } from "./dom.js";
import * as format from "./format.js";
import { action, input, onlyIf, optionalNumber, pairsOf, select, textArea } from "./forms.js";
import { MessageList } from "./message-list.js";
import { messageContent, readWhole } from "./message-view.js";

const KINDS = [["text", "Text"], ["json", "JSON, by the topic's latest schema"], ["base64", "Bytes, in base64"]];
const dataOf = (kind, text) => ({ text, json: { json: text }, base64: { base64: text.replace(/\s/g, "") }, null: null })[kind];

function valueFields() {
  const kind = select("Kind of value", "kind", [...KINDS, ["null", "Null (tombstone)"]]);
  const value = textArea("Value", "value", { rows: 5 });
  kind.addEventListener("change", ({ target }) => { value.hidden = target.value === "null"; });
  return [kind, value];
}

function produceAction(topic, partitions, onWritten) {
  return action("Produce", {
    title: `Produce to ${topic}`,
    isPrimary: true,
    fields: () => [
      input("Key (empty: null)", "key"),
      onlyIf(({ key }) => key !== "", select("Kind of key", "key_kind", KINDS)),
      valueFields(),
      textArea("Headers, one NAME=VALUE on each line", "headers", { rows: 2 }),
      select("Partition", "partition", [["", "Chosen by the key"], ...partitions]),
    ],
    submit: async ({ key, key_kind: keyKind = "text", kind, value, headers, partition }) => {
      if (kind === "null" && !key) throw new Error("A tombstone needs the key that it deletes.");
      const written = await send("POST", ["topics", topic, "messages"], {
        key: key ? dataOf(keyKind, key) : null,
        value: key || value || headers.trim() ? dataOf(kind, value) : null,
        headers: pairsOf(headers).map(([name, text]) => ({ key: name, value: text })),
        partition: optionalNumber(partition),
      });
      onWritten();
      return `Wrote offset ${written.offset} of partition ${written.partition}.`;
    },
  });
}

async function singleMessage(view, topic, place) {
  const content = await readWhole(view, topic, place).then(
    (message) => [muted(`${format.time(message.timestamp)} UTC`), messageContent(view, topic, message, true)],
    (error) => errorBox(error.message));
  const title = el("h2", {}, `Partition ${place.partition}, offset ${place.offset}`);
  return card(null, el("header", {}, title, link("All messages", "topics", topic, "messages")), content);
}

// Returns the content of the tab, and its action for the heading. The address may end with /PARTITION/OFFSET.
export async function messagesTab(view, topic, partitions) {
  const [partition, offset] = location.hash.split("/").slice(4);
  if (offset !== undefined) return { content: await singleMessage(view, topic, { partition, offset }) };
  const list = new MessageList(view, topic, partitions);
  list.read();
  return { content: list.element, actions: produceAction(topic, partitions, () => list.showNewMessage()) };
}
