// SCRAM users, and ACLs with the explanation of a decision.
import { get, send, session } from "./api.js";
import { badge, card, code, el, errorBox, heading, muted, replace, stack, table } from "./dom.js";
import { action, checkbox, input, select, valuesOf } from "./forms.js";

const RESOURCE_TYPES = ["TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID", "DELEGATION_TOKEN", "USER"];
const OPERATIONS = [
  "READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS",
  "IDEMPOTENT_WRITE", "CREATE_TOKENS", "DESCRIBE_TOKENS", "TWO_PHASE_COMMIT",
];

const passwordField = () => input("Password", "password", { required: true, type: "password", autocomplete: "new-password" });
const aclText = (acl) =>
  `${acl.permission} ${acl.operation} for ${acl.principal} from host ${acl.host} on ${acl.pattern_type} ${acl.resource_type} ${acl.resource_name}`;
const quotaText = ({ entity, values }) =>
  `${Object.entries(values).map((pair) => pair.join("=")).join(", ")} for ${entity.map(({ type, name }) => `${type} ${name ?? "<default>"}`).join(" and ")}`;

// In these functions, `path` leads to the users of the cluster, or to those of a tenant.
export function createUserAction(view, path) {
  return action("Create user", {
    isPrimary: true,
    fields: () => [input("User", "name", { required: true }), passwordField(), select("Mechanism", "mechanism", [["", "Both"], "SCRAM-SHA-256", "SCRAM-SHA-512"])],
    submit: async ({ name, ...body }) => {
      if ((await get(view, path)).users.some((user) => user.name === name)) throw new Error(`The user ${name} exists.`);
      await send("PUT", [...path, name], body);
      view.open();
      return `Created the user ${name}.`;
    },
  });
}

function setPasswordAction(path, { name, credentials }) {
  return action("Set password", {
    title: `Set the password of ${name}`,
    fields: () => [muted("The old password ends in every mechanism."), passwordField()],
    submit: async ({ password }) => {
      await send("PUT", [...path, name], { password, mechanism: credentials.length === 1 ? credentials[0].mechanism : undefined });
      return `Set the password of ${name}.`;
    },
  });
}

function accessList(noun, rows, textOf) {
  if (rows === null) return el("p", {}, `Its ${noun} cannot be read here, and may stay.`);
  return rows.length > 0 &&
    [el("p", {}, `A later user of this name would get these ${noun}:`), el("ul", { class: "preview" }, rows.map((row) => el("li", {}, textOf(row))))];
}

function deleteUserAction(view, path, { name }) {
  return action("Delete", {
    title: `Delete the user ${name}?`,
    isDangerous: true,
    introduction: async () => {
      const { remaining: { acls, quotas } } = await send("DELETE", [...path, name], { is_dry_run: true });
      return [el("p", {}, "Its connections are closed."), accessList("ACLs", acls, aclText), accessList("quotas", quotas, quotaText),
        (acls?.length > 0 || quotas?.length > 0) && checkbox("Remove the listed ones too", "removes")];
    },
    submit: async ({ removes }) => {
      await send("DELETE", [...path, name], { remove_access: Boolean(removes) });
      view.open();
      return `Deleted the user ${name}.`;
    },
  });
}

export async function userTable(view, path) {
  const { users } = await get(view, path);
  return table([
    { title: "User", value: (user) => user.name },
    { title: "Credentials", value: (user) => user.credentials.map(({ mechanism, iterations }) => `${mechanism} (${iterations} iterations)`).join(", ") },
    { title: "Actions", format: (_, user) => [setPasswordAction(path, user), " ", deleteUserAction(view, path, user)], class: "narrow" },
  ], users, { filter: "Filter users", empty: "There are no SCRAM users." });
}

export async function usersScreen(view) {
  return [heading("Users", createUserAction(view, ["users"])), card(null, await userTable(view, ["users"]))];
}

function deleteAclAction(view, acl) {
  return action("Delete", {
    title: "Delete this ACL?",
    isDangerous: true,
    fields: () => el("p", {}, aclText(acl)),
    submit: async () => {
      await send("DELETE", ["acls"], acl);
      view.open();
      return "Deleted the ACL.";
    },
  });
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
    const text = session.tenant
      ? "Every user of this cluster may do everything. To use ACLs, ask its operator to name its administrators in super.users."
      : "The cluster has no authorizer, so every client may do everything. Set authorizer.class.name to use ACLs.";
    return [heading("ACLs"), card(null, el("p", { class: "empty" }, text))];
  }
  return [heading("ACLs", addAclAction(view)), explainCard(view), card(null, table([
    { title: "Principal", value: (acl) => acl.principal },
    { title: "Permission", value: (acl) => acl.permission, format: (name) => badge(name, name === "ALLOW" ? "good" : "bad") },
    { title: "Operation", value: (acl) => acl.operation },
    { title: "Resource", value: (acl) => acl.resource_type },
    { title: "Name", value: (acl) => acl.resource_name, format: code },
    { title: "Pattern", value: (acl) => acl.pattern_type, class: "narrow" },
    { title: "Host", value: (acl) => acl.host },
    { title: "Actions", format: (_, acl) => deleteAclAction(view, acl), class: "narrow" },
  ], acls, { filter: "Filter ACLs", empty: "The cluster has no ACLs." }))];
}
