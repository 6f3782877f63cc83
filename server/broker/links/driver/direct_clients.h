#pragma once

#include "server/broker/links/driver/switch_facts.h"

namespace muir::server {

// Finds the clients that avoid the proxies, by comparing what the source has with what the proxies have forwarded.
// Pure.

// The proxies know all records that they have forwarded beyond `watched_from`, and have forwarded none beyond
// `held_from`.
LinkFindings find_direct_writers(const SwitchFacts& facts, const CopyEnds& watched_from, const CopyEnds& held_from);

// Without a switch the proxies know no offsets.  This finds the topics with recent records to which they forward none.
LinkFindings find_directly_written_topics(const SwitchFacts& facts);

// A member at one of `proxy_hosts` is accepted.  With `trusts_addresses`, so is one at the address of a proxy: it may
// have joined since the proxy's report.
LinkFindings find_direct_members(const SwitchFacts& facts, const std::vector<std::string>& proxy_hosts,
                                 bool trusts_addresses);

// Fails with a final error that names the errors among the findings, except for the accepted ones.
LinkResult<> reject_findings(const LinkFindings& findings, const std::vector<std::string>& accepted);

}  // namespace muir::server
