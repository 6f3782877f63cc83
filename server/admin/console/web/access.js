// SCRAM users, and ACLs with the explanation of a decision.
import { get, send } from "./api.js";
import { badge, card, code, el, errorBox, heading, muted, replace, stack, table } from "./dom.js";
import { action, input, select, valuesOf } from "./forms.js";

const RESOURCE_TYPES = ["TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"];
const OPERATIONS = [
  "READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS",
  "IDEMPOTENT_WRITE", "CREATE_TOKENS", "DESCRIBE_TOKENS", "TWO_PHASE_COMMIT",
];

function setUserAction(view) {
  return action("Set password", {
    title: "Create a user, or change its password",
    isPrimary: true,
    fields: () => [
      input("User", "name", { required: true }),
      input("Password", "password", { required: true, type: "password", autocomplete: "new-password" }),
      select("Mechanism", "mechanism", [["", "Both"], "SCRAM-SHA-256", "SCRAM-SHA-512"]),
    ],
    submit: async ({ name, ...body }) => {
      await send("PUT", ["users", name], body);
      view.open();
      return `Set the password of ${name}.`;
    },
  });
}

function removeAction(view, what, path, body) {
  return action("Delete", {
    title: `Delete ${what}?`,
    isDangerous: true,
    submit: async () => {
      await send("DELETE", path, body);
      view.open();
      return `Deleted ${what}.`;
    },
  });
}

export async function usersScreen(view) {
  const { users } = await get(view, ["users"]);
  return [heading("Users", setUserAction(view)), card(null, table([
    { title: "User", value: (user) => user.name },
    { title: "Credentials", value: (user) => user.credentials.map(({ mechanism, iterations }) => `${mechanism} (${iterations} iterations)`).join(", ") },
    { title: "Actions", format: (_, user) => removeAction(view, `the user ${user.name}`, ["users", user.name]), class: "narrow" },
  ], users, { filter: "Filter users", empty: "The cluster has no SCRAM users." }))];
}

function addAclAction(view) {
  return action("Add ACL", {
    isPrimary: true,
    fields: () => [
      input("Principal", "principal", { required: true, placeholder: "User:alice" }),
      select("Permission", "permission", ["ALLOW", "DENY"]),
      select("Operation", "operation", [...OPERATIONS, "ALL"]),
      select("Resource type", "resource_type", RESOURCE_TYPES),
      input("Resource name (* is every name)", "resource_name"),
      select("Pattern", "pattern_type", ["LITERAL", "PREFIXED"]),
      input("Host", "host", { value: "*", required: true }),
    ],
    submit: async (acl) => {
      await send("POST", ["acls"], acl);
      view.open();
      return "Added the ACL.";
    },
  });
}

function explanationOf(result) {
  return [
    el("p", {}, badge(result.is_allowed ? "ALLOWED" : "DENIED", result.is_allowed ? "good" : "bad"), " because: ", result.reason),
    !result.considers_super_users && muted("The super users and the default of this cluster are not known here, and were not considered."),
    result.acls.length > 0 && table([
      { title: "ACL of the resource", value: (row) => row.acl, format: code },
      { title: "Effect", value: (row) => row.why_not ?? "applies" },
    ], result.acls),
  ];
}

function explainCard(view) {
  const result = Object.assign(stack(), { id: "explanation", ariaLive: "polite" });
  const onsubmit = async (event) => {
    event.preventDefault();
    const { principal, operation, type, name, host } = valuesOf(event.target);
    const query = { principal, operation, resource: `${type}:${name}`, host: host || undefined };
    replace(result, await get(view, ["acls", "explain"], query).then(explanationOf, (error) => errorBox(error.message)));
  };
  return card("Explain", el("form", { class: "toolbar", onsubmit },
    input("Principal", "principal", { required: true, placeholder: "User:alice" }),
    select("Operation", "operation", OPERATIONS),
    select("Resource type", "type", RESOURCE_TYPES),
    input("Resource name", "name"),
    input("Client address", "host", { placeholder: "Any" }),
    el("button", {}, "Explain")), result);
}

export async function aclsScreen(view) {
  let acls;
  try {
    ({ acls } = await get(view, ["acls"]));
  } catch (error) {
    if (error.code !== "SECURITY_DISABLED") throw error;
    const text = "The cluster has no authorizer, so every client may do everything. Set authorizer.class.name to use ACLs.";
    return [heading("ACLs"), card(null, el("p", { class: "empty" }, text))];
  }
  const describe = (acl) => `the ACL ${acl.permission} ${acl.operation} for ${acl.principal} on ${acl.resource_name}`;
  return [heading("ACLs", addAclAction(view)), explainCard(view), card(null, table([
    { title: "Principal", value: (acl) => acl.principal },
    { title: "Permission", value: (acl) => acl.permission, format: (name) => badge(name, name === "ALLOW" ? "good" : "bad") },
    { title: "Operation", value: (acl) => acl.operation },
    { title: "Resource", value: (acl) => acl.resource_type },
    { title: "Name", value: (acl) => acl.resource_name, format: code },
    { title: "Pattern", value: (acl) => acl.pattern_type, class: "narrow" },
    { title: "Host", value: (acl) => acl.host },
    { title: "Actions", format: (_, acl) => removeAction(view, describe(acl), ["acls"], acl), class: "narrow" },
  ], acls, { filter: "Filter ACLs", empty: "The cluster has no ACLs." }))];
}
