// The form that selects messages: a condition, and a range of offsets or of time.
import { el } from "./dom.js";
import { input, optionalNumber, select, valuesOf } from "./forms.js";

const EXAMPLES = { text: "order-1042", regex: "order-10[0-9]+", field: "customer.tier=gold or items[*].price>100" };
const OFFSET = { required: true, pattern: "[0-9]+", inputmode: "numeric" };
const TIME = { required: true, type: "datetime-local", step: 1, min: "1970-01-01T00:00" };
const PLACES = [["offset", "Offset"], ["time", "Time"]];
const DECODERS = [["auto", "Automatic"], ["none", "Text or bytes"], ["integer", "Integer"], ["float", "Float"], ["uuid", "UUID"]];
const RECENT_MINUTES = [[15, "15 minutes ago"], [60, "1 hour ago"], [1440, "24 hours ago"]];

function place(kind, offset, time) {
  if (kind === "offset") return offset;
  if (kind === "time") return `s@${Date.parse(`${time}Z`)}`;
  return Number(kind) > 0 ? `s@${Date.now() - kind * 60000}` : kind;
}

// Returns the arguments for POST topics/NAME/search.
export function queryOf(form) {
  const values = valuesOf(form);
  return {
    partition: optionalNumber(values.partition),
    offset: place(values.from, values.offset, values.time),
    until: place(values.until, values.until_offset, values.until_time),
    limit: Number(values.limit),
    key_decoder: values.key_decoder,
    value_decoder: values.value_decoder,
    ...(values.search && { [values.by]: values.search, in: values.in, case: values.case }),
  };
}

export function messageForm(partitions, onSubmit, ...buttons) {
  const submit = el("button", {});
  const onsubmit = (event) => {
    event.preventDefault();
    history.replaceState(valuesOf(form), "");  // For Back and Reload. The address would put what is searched for into bookmarks.
    onSubmit();
  };
  const form = el("form", { class: "toolbar", oninput: adapt, onchange: adapt, onsubmit },
    el("div", { class: "toolbar condition" },
      input("Search", "search", { type: "search" }),
      select("By", "by", [["text", "Text"], ["regex", "Regular expression"], ["field", "JSON field"]]),
      select("In", "in", [["", "Everything"], ["key", "Key"], ["value", "Value"], ["headers", "Headers"]]),
      select("Case", "case", [["ignore", "Ignore"], ["match", "Match"]])),
    select("Partition", "partition", [["", "All"], ...partitions]),
    select("From", "from", [["newest", "Newest"], ["beginning", "Beginning"], ...RECENT_MINUTES, ...PLACES]),
    input("Offset", "offset", OFFSET), input("Time (UTC)", "time", TIME),
    select("Until", "until", [["end", "End"], ...PLACES]),
    input("Before offset", "until_offset", OFFSET), input("Before time (UTC)", "until_time", TIME),
    select("Messages", "limit", [50, 200, 500]),
    select("Keys as", "key_decoder", DECODERS), select("Values as", "value_decoder", DECODERS),
    submit, buttons);
  let wasNewest = false;

  function adapt() {
    const { search, by, from, until } = form.elements;
    // A search reads forwards.
    const isSearch = search.value !== "";
    if (isSearch && from.value === "newest") [from.value, wasNewest] = ["beginning", true];
    if (!isSearch && wasNewest && from.value === "beginning") from.value = "newest";
    wasNewest &&= isSearch;
    from.options[0].disabled = isSearch;
    submit.textContent = isSearch ? "Search" : "Read";
    search.placeholder = `For example ${EXAMPLES[by.value]}`;
    for (const [kind] of PLACES) {
      for (const [field, choice] of [[form.elements[kind], from], [form.elements[`until_${kind}`], until]]) {
        field.disabled = field.parentElement.hidden = choice.value !== kind;
      }
    }
  }

  for (const [name, value] of Object.entries(history.state ?? {})) form.elements[name].value = value;
  adapt();
  return form;
}
