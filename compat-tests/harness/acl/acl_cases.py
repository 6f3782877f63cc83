"""The cases of each check of checks.py, the traces that play them, and the comparison of two brokers' responses."""

import dataclasses
import re
from collections.abc import Iterator, Sequence

from harness.acl.checks import ALL, CHECKS, CLUSTER, DESCRIBE, GROUP, LISTS, PARTITION, TOPIC, TRANSACTIONAL_ID, Check
from harness.differential.comparing import fields_that_differ, shown

LITERAL, PREFIXED, WILDCARD = "literal", "prefixed", "wildcard"
DENY, ALLOW = 2, 3
ADMIN_HOST, BROKER_HOST = "127.0.0.9", "127.0.0.1"
NO_TOPIC_ID = "AAAAAAAAAAAAAAAAAAAAEQ"
CASES_PER_TRACE = 16
PATIENCE = "within 3000"  # What is not answered by then is not answered at all.
PATIENCE_WITH_LISTS = "within 30000"  # Apache Kafka checks each topic by the ACLs of all cases, on a busy machine for seconds.
SETTINGS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "log.retention.ms": "-1",
    "offsets.topic.num.partitions": "2",
    "group.initial.rebalance.delay.ms": "0",
    "group.min.session.timeout.ms": "500",
    "group.streams.initial.rebalance.delay.ms": "0",
    "share.coordinator.state.topic.num.partitions": "2",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
    "transaction.state.log.num.partitions": "2",
    "transaction.two.phase.commit.enable": "true",
    "unstable.api.versions.enable": "true",  # For InitProducerId v6.
}


@dataclasses.dataclass
class Case:
    number: int
    check: Check
    verdict: str  # allow, deny, none; all: by ALL instead of the operation.
    pattern: str

    def __str__(self):
        return f"c{self.number:04} {self.check.name}: {self.verdict} {self.pattern}"

    @property
    def host(self):
        return f"127.1.{self.number // 250}.{self.number % 250 + 1}"

    @property
    def acl_host(self) -> str:
        """The host in this case's ACLs: the address itself, or a network that has only this address."""
        return f"{self.host}/32" if self.number % 4 == 1 else self.host

    def name(self, type_):
        suffix = {TOPIC: "topic", GROUP: "group", TRANSACTIONAL_ID: "txn"}
        return "kafka-cluster" if type_ == CLUSTER else f"c{self.number:04}-{suffix[type_]}"

    def needs(self, word):
        return any(word in request for request in (*self.check.prepared, *self.check.requests))

    def text(self, request):
        words = {"@t": self.name(TOPIC), "@gone": f"c{self.number:04}-gone", "@new": f"c{self.number:04}-new",
                 "@g": self.name(GROUP), "@x": self.name(TRANSACTIONAL_ID), "@id": f"$id{self.number}",
                 "@host": self.host}
        return re.sub(r"@[a-z]+", lambda found: words[found.group()], request)

    def acls(self):
        """(type, name, pattern, principal, operation, permission)"""
        type_, operation = self.check.type, self.check.operation
        principal = "User:*" if self.number % 3 == 0 else "User:ANONYMOUS"
        name, pattern = self.name(type_), 3
        if self.pattern == PREFIXED:
            name, pattern = (name if type_ == CLUSTER else f"c{self.number:04}-"), 4
        elif self.pattern == WILDCARD:
            name = "*"
        everything = "kafka-cluster" if type_ == CLUSTER else "*"
        acls = {
            "allow": [(type_, name, pattern, principal, operation, ALLOW)],
            "all": [(type_, name, pattern, principal, ALL, ALLOW)],
            "deny": [(type_, everything, 3, "User:ANONYMOUS", ALL, ALLOW), (type_, name, pattern, principal, operation, DENY)],
            "none": [(type_, name, pattern, "User:somebody", operation, ALLOW)],
        }[self.verdict]
        for given_type, given in self.check.given:
            given_name = "kafka-cluster" if given_type == CLUSTER else f"c{self.number:04}-"
            acls.append((given_type, given_name, 3 if given_type == CLUSTER else 4, "User:ANONYMOUS", given, ALLOW))
        if self.needs("doomed"):
            acls.append((TOPIC, self.name(TOPIC), 3, f"User:doomed-{self.name(GROUP)}", 3, ALLOW))
        return list(dict.fromkeys(acls))


def all_cases(more: Sequence[Check] = ()) -> Iterator[tuple[Check, str, str]]:
    """`more` are tried with literal ACLs only: every case makes Apache Kafka's lists of all topics slower."""
    for one in CHECKS:
        patterns = (LITERAL, PREFIXED) if one.type == CLUSTER else (LITERAL, PREFIXED, WILDCARD)
        for verdict in ("allow", "deny", "none"):
            for pattern in patterns:
                yield one, verdict, pattern
        yield one, "all", LITERAL
    for one in more:
        for verdict in ("allow", "deny", "none"):
            yield one, verdict, LITERAL


def patience_with(case: Case) -> str:
    return PATIENCE_WITH_LISTS if case.check in LISTS else PATIENCE


def acl_text(acl, host):
    type_, name, pattern, principal, operation, permission = acl
    return (f'{{resourceType: {type_}, resourceName: "{name}", resourcePatternType: {pattern}, principal: "{principal}", '
            f'host: "{host}", operation: {operation}, permissionType: {permission}}}')


def administration(cases):
    """The trace that a super user plays: topics, and everybody's ACLs."""
    lines = [f"FindCoordinator v1 {{key: g, keyType: {key_type}}} quiet until .errorCode = NONE" for key_type in (0, 1)]
    lines.append(f'FindCoordinator v6 {{coordinatorKeys: ["g:{NO_TOPIC_ID}:0"], keyType: 2}} quiet until ok')
    topics = [case.name(TOPIC) for case in cases if case.needs("@t") or case.needs("@id") or case.check in LISTS]
    for first in range(0, len(topics), 100):
        wanted = ", ".join(f"{{name: {name}, numPartitions: 1, replicationFactor: 1}}" for name in topics[first:first + 100])
        lines.append(f"CreateTopics v5 {{timeoutMs: 30000, topics: [{wanted}]}} quiet within 30000 => NONE")
    every = [(type_, "kafka-cluster" if type_ == CLUSTER else "*", 3, "User:ANONYMOUS", ALL, ALLOW)
             for type_ in (TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID)]
    for case in (case for case in cases if case.check in LISTS):  # A group that is there to be listed.
        lines.append(f"OffsetCommit v8 {{groupId: {case.name(GROUP)}, generationIdOrMemberEpoch: -1, memberId: \"\", topics: "
                     f"[{{name: {case.name(TOPIC)}, partitions: [{PARTITION}]}}]}} quiet until ok")
    acls = [acl_text(acl, ADMIN_HOST) for acl in every] + [acl_text(every[2], BROKER_HOST)]
    # Apache Kafka sends ListOffsets to itself for the lag of a share group.
    acls.append(acl_text((TOPIC, "*", 3, "User:ANONYMOUS", DESCRIBE, ALLOW), BROKER_HOST))
    acls += [acl_text(acl, case.acl_host) for case in cases for acl in case.acls()]
    for first in range(0, len(acls), 200):
        lines.append(f"CreateAcls v3 {{creations: [{', '.join(acls[first:first + 200])}]}} quiet within 30000 => NONE")
    return "\n".join(lines) + "\n"


def loading(cases):
    """After a start a broker lists no group and no transaction until it has read it."""
    lines = [f'admin: from "{ADMIN_HOST}"']
    for key in ("a", "b"):  # One in each partition of the internal topics.
        lines.append(f"admin: OffsetFetch v5 {{groupId: {key}, topics: null}} quiet until ok")
        lines.append(f"admin: InitProducerId v4 {{transactionalId: {key}, transactionTimeoutMs: 1000}} quiet until ok")
        lines.append(f"admin: ReadShareGroupState v0 {{groupId: {key}, topics: [{{topicId: {NO_TOPIC_ID}, partitions: "
                     "[{partition: 0}]}]} quiet until .results[0].partitions[0].errorCode = INVALID_REQUEST")
    lines += [f"admin: OffsetFetch v5 {{groupId: {case.name(GROUP)}, topics: null}} quiet until .errorCode = NONE"
              for case in cases if case.check in LISTS]
    return "\n".join(lines) + "\n"


def cases_trace(cases):
    lines = [f'admin: from "{ADMIN_HOST}"']
    if any(case.needs("InitProducerId") for case in cases):  # Kafka fetches the first producer ids when it is asked.
        lines.append("admin: InitProducerId v4 {transactionalId: null, transactionTimeoutMs: 1000} quiet "
                     "until .errorCode = NONE")
    for case in cases:
        if case.needs("@id"):
            name = case.name(TOPIC)
            lines.append(f"admin: Metadata v12 {{topics: [{{name: {name}}}], allowAutoTopicCreation: false}} quiet "
                         f"until .topics[0].errorCode = NONE -> $id{case.number} = .topics[0].topicId")
        lines += [f"admin: {case.text(request)} quiet until ok" for request in case.check.prepared]
        peer = f"c{case.number:04}"
        lines.append(f'{peer}: from "{case.host}"')
        lines += [f"@{peer} {peer}: {case.text(request)} {patience_with(case)}" for request in case.check.requests]
        lines.append(f"{peer}: close")
    return "\n".join(lines) + "\n"


def place(element):
    """Where an element of an answer belongs: by its name, if it has one."""
    names = ("name", "topic", "topicName", "principal", "operation") if isinstance(element, dict) else ()
    return [str(element.get(name)) for name in names]


def without_names(answer):
    """Kafka tells who is refused by printing the whole request."""
    text = answer
    if isinstance(text, dict):
        return {key: without_names(value) for key, value in text.items()}
    if isinstance(text, list):  # Whose order is that of one of Kafka's hash maps.
        return sorted((without_names(value) for value in text), key=place)
    if isinstance(text, str):
        return re.sub(r"^Request Request\(.* needs (\w+) permission\.$", r"Request needs \1 permission.", text, flags=re.S)
    return text


def refusals(errors):
    return [error for error in errors if error.endswith("AUTHORIZATION_FAILED")]


class Comparison:
    def __init__(self, cases):
        self.differing = {case.number: [] for case in cases}
        self.answered = {case.number: [] for case in cases}
        self.refusals_only = {case.number for case in cases if case.check.refusals_only}

    def add(self, kafka, muir):
        for theirs, ours in zip(kafka, muir, strict=False):
            if "label" not in theirs:
                continue
            number = int(theirs["label"][1:])
            self.answered[number].append((theirs["errors"], theirs["answer"]))
            one, other = without_names(theirs["answer"]), without_names(ours["answer"])
            if number in self.refusals_only:
                one, other = refusals(theirs["errors"]), refusals(ours["errors"])
            for path, of_kafka, of_muir in fields_that_differ(one, other):
                self.differing[number].append(f"{theirs['api']} v{theirs['version']} {path}\n"
                                              f"    kafka {shown(of_kafka)}\n    muir  {shown(of_muir)}")


def verdicts_that_change_nothing(cases, comparison):
    """A check whose answer is the same allowed and denied, whatever the pattern, checks nothing."""
    answers = {}
    for case in cases:
        said = str(comparison.answered[case.number]).replace(f"{case.number:04}", "")
        answers.setdefault(case.check.name, {})[case.verdict, case.pattern] = said
    expected = {one.name for one in CHECKS if one.same_anyhow}
    return [name for name, said in answers.items() if name not in expected and all(
        said[verdict, pattern] == said["deny", pattern] for verdict, pattern in said if verdict == "allow")]
