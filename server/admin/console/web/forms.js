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

// Returns `field`, which a dialog then shows only while `isWanted` accepts the values of its fields.
export const onlyIf = (isWanted, field) => Object.assign(field, { isWanted });

export const checkbox = (label, name) => el("label", { class: "check" }, el("input", { name, type: "checkbox" }), el("span", {}, label));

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

function openDialog({ title, fields = () => [], verb, isDangerous, introduction, preview, submit }) {
  const [problem, effect, facts] = [stack(), stack(), stack()];
  let previewed = null;  // The values whose effect is shown, as JSON.
  // A double click on "Preview" must not make the change.
  const confirm = el("button", { onclick: (event) => preview && event.detail > 1 && event.preventDefault() });
  const cancel = el("button", { type: "button", onclick: () => dialog.close() }, "Cancel");
  const form = el("form", { class: "stack", onsubmit, oninput: refresh, onchange: refresh },
    el("h2", {}, title), facts, fields(), effect, problem, el("div", { class: "toolbar" }, cancel, confirm));
  const dialog = el("dialog", { "aria-label": title, class: preview && "large", onclose: () => dialog.remove() }, form);

  const needsPreview = () => Boolean(preview) && previewed !== JSON.stringify(valuesOf(form));

  function refresh() {
    for (const field of form.querySelectorAll("label")) {
      if (field.isWanted) field.hidden = field.control.disabled = !field.isWanted(valuesOf(form));
    }
    effect.hidden = needsPreview();
    confirm.textContent = needsPreview() && isDangerous ? "Preview" : verb;
    confirm.className = (preview ? !needsPreview() : isDangerous) ? "danger" : "primary";
  }

  async function showEffect(values) {
    const shown = await preview(values);
    if (!shown) return false;
    replace(effect, shown);
    replace(problem);
    previewed = JSON.stringify(values);
    refresh();
    cancel.focus();  // A second Enter must not make the change.
    return true;
  }

  async function onsubmit(event) {
    event.preventDefault();
    if (confirm.hasAttribute("aria-disabled")) return;
    confirm.setAttribute("aria-disabled", "true");
    try {
      const values = valuesOf(form);
      if (!needsPreview() || !(await showEffect(values))) {
        notify(await submit(values));
        dialog.close();
      }
    } catch (error) {
      if (dialog.open) replace(problem, errorBox(error.message));
      else notify(error.message);
    }
    confirm.removeAttribute("aria-disabled");
  }

  document.body.append(dialog);
  refresh();
  dialog.showModal();
  if (!introduction) return;
  confirm.setAttribute("aria-disabled", "true");
  introduction().then((shown) => {
    replace(facts, shown);
    confirm.removeAttribute("aria-disabled");
  }, (error) => replace(problem, errorBox(error.message)));
}

// Returns a button that opens a dialog with `fields()`. `submit` gets their values, makes the change, and returns a
// message. If there is a `preview`, it gets the same values before, and returns elements that show the effect, or
// nothing for a harmless change. An `introduction` reads facts that the dialog shows before it accepts anything.
// In a read-only console the button stays focusable and says why it does nothing.
export function action(label, options) {
  const reason = session.role === "viewer" ? "The role viewer may not make changes." : READ_ONLY;
  return el("button", {
    type: "button",
    class: options.isDangerous ? "danger" : options.isPrimary && "primary",
    "aria-disabled": !session.writable && "true",
    title: !session.writable && reason,
    onclick: () => (session.writable ? openDialog({ title: label, verb: label, ...options }) : notify(reason)),
  }, label);
}
