// The open connections of all brokers.
import { send } from "./api.js";
import { el, heading, loadingCard, muted, numberColumn, replace, table } from "./dom.js";
import * as format from "./format.js";
import { action } from "./forms.js";

const INTERVAL_MS = 5000;

function closeAction(view, { tenant, user }) {
  const owner = tenant ? `${user} of ${tenant}` : user;
  return user && action("Close", {
    title: `Close all connections of ${owner}?`,
    isDangerous: true,
    fields: () => el("p", {}, "Its clients connect again, unless they can no longer authenticate."),
    submit: async () => {
      const { closed } = await send("DELETE", ["connections"], { tenant: tenant ?? undefined, user });
      view.open();
      return `Closed ${format.plural(closed, "connection")} of ${owner}.`;
    },
  });
}

export function connectionsScreen(view) {
  const textColumn = (title, key) => ({ title, value: (row) => row[key], format: format.text });
  const list = table([
    textColumn("User", "user"),
    textColumn("Tenant", "tenant"),
    { title: "Address", value: (row) => `${row.host}:${row.port}` },
    textColumn("Listener", "listener"),
    textColumn("Software", "software"),
    numberColumn("Broker", "broker_id"),
    numberColumn("Idle seconds", "idle_seconds"),
    { title: "Actions", format: (_, row) => closeAction(view, row), class: "narrow" },
  ], [], { filter: "Filter connections", empty: "No connection was found." });
  const count = muted("");
  return [heading("Connections", count), loadingCard(view, INTERVAL_MS, ["connections"], {}, list, ({ connections, total }) => {
    replace(count, total > connections.length && `${format.integer(connections.length)} of `, format.plural(total, "connection"));
    return connections;
  })];
}
