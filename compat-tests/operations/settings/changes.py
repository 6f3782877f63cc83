"""Changes the dynamic settings of a broker, and waits until it describes them."""

import contextlib
from collections.abc import Mapping

from harness.broker_process import Broker
from harness.kafka_messages import alter_broker_config
from harness.polling import eventually
from harness.schema_client import Client
from harness.strimzi_settings import describe_node

Changes = Mapping[str, str | None]  # None deletes a setting.

OF_THIS_BROKER, OF_ALL_BROKERS = 2, 3


def change(broker: Broker, values: Changes, for_all: bool = False, through: str | None = None) -> None:
    """`through` is another address to send the request to."""
    resource, source = ("", OF_ALL_BROKERS) if for_all else (str(broker.node_id), OF_THIS_BROKER)
    with contextlib.closing(Client(through or broker.address)) as client:
        error, message = alter_broker_config(client.connection, dict(values), resource)
        assert error == 0, (values, message)

    def is_described() -> bool:
        with contextlib.closing(Client(broker.address)) as client:
            own = {key: entry for key, entry in describe_node(client, resource).items() if entry.config_source == source}
        return all(key not in own if value is None else key in own and own[key].synonyms[0].value in (value, None)
                   for key, value in values.items())
    eventually(f"{list(values)} are described", is_described)
