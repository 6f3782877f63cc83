# Decides as the ACLs in data.acls do.  They are listed by the client's address, with all operations that they imply.
package kafka

default allow := false

allow if input.requestContext.clientAddress in data.operators

allow if {
	"allow" in permissions
	not "deny" in permissions
}

permissions contains acl.permission if {
	some acl in data.acls[input.requestContext.clientAddress]
	acl.type == input.action.resourcePattern.resourceType
	input.action.operation in acl.operations
	covers(acl, input.action.resourcePattern)
}

covers(acl, resource) if glob.match(acl.names, null, resource.name)

covers(acl, resource) if {
	resource.patternType == "PREFIXED"
	acl.permission == "allow"
}
