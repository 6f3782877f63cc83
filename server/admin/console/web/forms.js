// Fields, and the dialogs through which every change is made.
import { session } from "./api.js";
import { el, errorBox, notify, replace, stack } from "./dom.js";

export const READ_ONLY = "The console is read-only. Set muir.admin.console.writable=true on this node to allow changes.";

const labelled = (label, control) => el("label", {}, el("span", {}, label), control);

export function input(label, name, attributes = {}) {
  return labelled(label, el("input", { name, autocomplete: "off", spellcheck: "false", ...attributes }));
}

export function textArea(label, name, attributes = {}) {
  return labelled(label, el("textarea", { name, rows: 3, spellcheck: "false", ...attributes }));
}

// An option is a value, or a pair of value and label.
export function select(label, name, options) {
  return labelled(label, el("select", { name }, options.map((option) => {
    const [value, text] = Array.isArray(option) ? option : [option, option];
    return el("option", { value }, String(text));
  })));
}

export const valuesOf = (form) => Object.fromEntries(new FormData(form));
export const optionalNumber = (text) => (text === "" ? undefined : Number(text));

// Returns the pairs of a text with one NAME=VALUE on each line.
export function pairsOf(text) {
  return text.split(/\r?\n/).filter((line) => line.trim() !== "").map((line) => {
    const equals = line.indexOf("=");
    if (equals < 1) throw new Error(`Write NAME=VALUE, not ${line}`);
    return [line.slice(0, equals).trim(), line.slice(equals + 1)];
  });
}

function openDialog({ title, fields = () => [], verb, isDangerous, submit }) {
  const problem = stack();
  const confirm = el("button", { class: isDangerous ? "danger" : "primary" }, verb);
  const cancel = el("button", { type: "button", onclick: () => dialog.close() }, "Cancel");
  const form = el("form", { class: "stack", onsubmit },
    el("h2", {}, title), fields(), problem, el("div", { class: "toolbar" }, cancel, confirm));
  const dialog = el("dialog", { "aria-label": title, onclose: () => dialog.remove() }, form);

  async function onsubmit(event) {
    event.preventDefault();
    if (confirm.hasAttribute("aria-disabled")) return;
    confirm.setAttribute("aria-disabled", "true");
    try {
      notify(await submit(valuesOf(form)));
      dialog.close();
    } catch (error) {
      if (dialog.open) replace(problem, errorBox(error.message));
      else notify(error.message);
    }
    confirm.removeAttribute("aria-disabled");
  }

  document.body.append(dialog);
  dialog.showModal();
}

// Returns a button that opens a dialog with `fields()`. `submit` gets their values, makes the change, and returns a
// message. In a read-only console the button stays focusable and says why it does nothing.
export function action(label, options) {
  return el("button", {
    type: "button",
    class: options.isDangerous ? "danger" : options.isPrimary && "primary",
    "aria-disabled": !session.writable && "true",
    title: !session.writable && READ_ONLY,
    onclick: () => (session.writable ? openDialog({ title: label, verb: label, ...options }) : notify(READ_ONLY)),
  }, label);
}
