// The messages that the form selects: page by page, as the results of a search, or as a live tail.
import { send } from "./api.js";
import { card, el, errorBox, notify, replace, stack, warnings } from "./dom.js";
import * as format from "./format.js";
import { CSV_HEAD, csvLines, download, isTruncated, jsonLines } from "./message-export.js";
import { messageForm, queryOf } from "./message-form.js";
import { button, COLUMNS, messageRow, readWhole } from "./message-view.js";

const TAIL_INTERVAL_MS = 1000;
const ROWS_MAX = 1000;
const PAGE_MAX = 500;

const counted = (count) => `${count === 0 ? "No" : format.integer(count)} message${count === 1 ? "" : "s"}`;

// One query, and how far its responses have come.
class Reading {
  warnings = new Map();  // By the words before the cause, which can differ in each response.
  searched = { offsets: 0, records: 0, bytes: 0 };
  remaining = null;  // The offsets that are left, after the first response.
  skipped = 0;
  found = 0;
  hasSteps = false;  // The node judges each record, and may respond before a page is full.

  constructor(query, isTail) {
    this.isSearch = "case" in query;
    this.isTail = isTail;
    this.query = isTail ? { ...query, offset: this.isSearch ? "end" : "newest", until: "end" } : query;
    this.isBackwards = !isTail && query.offset === "newest";
  }

  // The part of the range that is searched, from 0 to 1.
  get progress() {
    return this.remaining === 0 ? 1 : this.searched.offsets / (this.searched.offsets + (this.remaining ?? 1));
  }

  advance(page) {
    if (!this.isBackwards) this.query.cursor = page.cursor;
    if (!this.isTail) this.query.end_cursor = page.end_cursor;
    else this.warnings.clear();
    if (this.isTail) this.query.limit = PAGE_MAX;  // The form limits only the messages from before the tail.
    this.hasSteps = "searched" in page;
    this.remaining = Number(page.remaining);
    this.skipped += Number(page.skipped);
    this.found += page.messages.length;
    for (const text of page.warnings) this.warnings.set(text.split(":")[0], text);
    for (const name in page.searched) this.searched[name] += Number(page.searched[name]);
  }

  describeSearch() {
    const amount = `${format.integer(this.searched.records)} (${format.bytes(this.searched.bytes)})`;
    if (this.isTail || (this.remaining === 0 && this.warnings.size > 0)) return `Searched ${amount}.`;
    return this.remaining === 0 ? `Searched all ${amount}.` : `Searched ${amount}, ${Math.floor(100 * this.progress)}% of the range.`;
  }
}

export class MessageList {
  #rows = el("tbody");
  #problem = stack();
  #status = el("p", { class: "muted", role: "status" });
  #progress = el("progress", { "aria-label": "Searched" });
  #stop = button("Stop", () => this.#halt());
  #continue = button("Continue", () => this.#readMore());
  #more = button("Read more", () => this.#readMore());
  #tail = button("Live tail", () => (this.#isTailing ? this.#halt() : this.read(true)));
  #exports = el("span", { class: "toolbar" }, button("Export JSON Lines", () => this.#export("jsonl", jsonLines)),
    button("Export CSV", () => this.#export("csv", csvLines, CSV_HEAD)));
  #reading;
  #run = null;  // Identifies the loop of requests that is running. The responses of an earlier one are dropped.
  #isTailing = false;
  #view;
  #topic;
  #form;

  constructor(view, topic, partitions) {
    this.#view = view;
    this.#topic = topic;
    this.#form = messageForm(partitions, () => this.read(), this.#tail);
    view.repeat(TAIL_INTERVAL_MS, () => this.#isTailing && !this.#run && this.#readMore());
  }

  get element() {
    const head = el("thead", {}, el("tr", {}, COLUMNS.map((column) => el("th", { class: column.class, scope: "col" }, column.title))));
    return card(null, this.#form, this.#problem,
      el("header", { class: "results" }, this.#status, this.#progress, this.#stop, this.#continue, this.#exports),
      el("div", { class: "scroll" }, el("table", { class: "messages" }, head, this.#rows)), this.#more);
  }

  // Starts again with the values of the form.
  async read(isTail = false) {
    this.#reading = new Reading(queryOf(this.#form), isTail);
    this.#isTailing = isTail;
    replace(this.#rows);
    replace(this.#problem);
    await this.#readMore();
  }

  showNewMessage() {
    if (!this.#isTailing && !this.#reading.isSearch) this.read();
  }

  get #shown() { return [...this.#rows.children].filter((row) => row.message); }

  #halt() {
    this.#run = null;
    this.#isTailing = false;
    this.#describe();
  }

  // Each request of a search is a short step, so the server's work ends with this loop.
  async #readMore() {
    const run = (this.#run = {});
    const reading = this.#reading;
    let limit = reading.query.limit;
    try {
      do {
        this.#describe();
        const page = await send("POST", ["topics", this.#topic, "search"], { ...reading.query, limit });
        if (run !== this.#run || this.#view.signal.aborted) return;
        reading.advance(page);
        replace(this.#problem, warnings({ warnings: [...reading.warnings.values()] }));
        this.#add(page.messages);
        limit -= page.messages.length;
      } while (reading.hasSteps && reading.remaining > 0 && limit > 0);
    } catch (error) {
      if (run !== this.#run) return;
      replace(this.#problem, errorBox(error.message));
    }
    this.#run = null;
    this.#describe();
  }

  #add(messages) {
    const { isTail, isBackwards } = this.#reading;
    const added = messages.map((message) => messageRow(this.#view, this.#topic, message));
    if (isTail) this.#rows.prepend(...added.reverse());
    else this.#rows.append(...(isBackwards ? added.reverse() : added));
    for (const row of isTail ? this.#shown.slice(ROWS_MAX) : this.#shown.slice(0, -ROWS_MAX)) {
      if (row.nextSibling?.matches(".opened")) row.nextSibling.remove();
      row.remove();
    }
  }

  #describe() {
    const reading = this.#reading;
    const { isSearch, isTail, remaining, skipped } = reading;
    const count = this.#shown.length;
    const canContinue = !this.#run && !isTail && remaining > 0;
    this.#tail.ariaPressed = String(this.#isTailing);
    this.#progress.hidden = this.#stop.hidden = !this.#run || !(isSearch || reading.hasSteps) || isTail;
    this.#progress.value = reading.progress;
    this.#continue.hidden = !canContinue || !isSearch;
    this.#more.hidden = !canContinue || isSearch;
    this.#exports.hidden = count === 0 || !this.#stop.hidden;
    const sentences = remaining === null ? [this.#run && (isSearch ? "Searching…" : "Reading…")] : [
      isSearch ? `${counted(reading.found)} found. ${reading.describeSearch()}` : `${counted(count)}.`,
      count === ROWS_MAX && "The list keeps only those read last.",
      this.#isTailing && "New messages appear at the top.",
      isTail && isSearch && remaining > 0 && `The search is ${format.integer(remaining)} offsets behind.`,
      skipped > 0 && `${format.integer(skipped)} offsets were skipped to keep up with the topic.`,
    ];
    this.#status.textContent = sentences.filter(Boolean).join(" ");
  }

  // Yields the rows of the list, or all matches of its search or range of time, which it repeats up to the same end.
  async *#exported() {
    const shown = this.#reading;
    if (!shown.hasSteps || shown.isTail || shown.isBackwards) return yield this.#shown.map((row) => row.message);
    const reading = new Reading({ ...shown.query, cursor: undefined, limit: PAGE_MAX }, false);
    do {
      const page = await send("POST", ["topics", this.#topic, "search"], reading.query);
      reading.advance(page);
      yield page.messages;
      notify(`Exporting: ${counted(reading.found)}, ${Math.floor(100 * reading.progress)}% of the range…`);
    } while (reading.remaining > 0 && shown === this.#reading && !this.#view.signal.aborted);
    if (reading.remaining > 0) throw new Error("The export was cancelled.");
    for (const [key, text] of reading.warnings) shown.warnings.set(key, text);
    replace(this.#problem, warnings({ warnings: [...shown.warnings.values()] }));
  }

  async #export(extension, linesOf, head = "") {
    const parts = [head];
    let [count, cut] = [0, 0];
    try {
      for await (const messages of this.#exported()) {
        await this.#complete(messages);
        parts.push(new Blob(linesOf(this.#topic, messages)));  // The browser may keep it on the disk.
        count += messages.length;
        cut += messages.filter(isTruncated).length;
      }
    } catch (error) {
      return notify(`Nothing was exported. ${error.message}`);
    }
    download(`${this.#topic}.${extension}`, parts);
    notify([`Exported ${counted(count)}.`, cut > 0 && `Truncated because of their size: ${cut}.`,
      this.#reading.warnings.size > 0 && "The warnings say what may be missing."].filter(Boolean).join(" "));
  }

  async #complete(messages) {
    for (const [index, message] of messages.entries()) {
      if (!isTruncated(message)) continue;
      notify(`Reading message ${index + 1} of ${messages.length}…`);
      messages[index] = await readWhole(this.#view, this.#topic, message);
    }
  }
}
