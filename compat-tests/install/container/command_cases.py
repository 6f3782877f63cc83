"""The commands that compose files and Helm charts run in an image of Apache Kafka, as tests for any image."""

import pathlib
import re
import tempfile
import typing
import unittest

from install.container.families import CLUSTER_ID, ONE_REPLICA, Place, with_prefix
from install.container.image_container import DATA, ImageContainer

BROKER = "--bootstrap-server localhost:9092"
CONTROLLER = "--bootstrap-controller localhost:9093"
NODE = with_prefix("KAFKA_", Place(9092, 9093, DATA, pathlib.PurePath()).listeners("PLAINTEXT")) | ONE_REPLICA
NODE["KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS"] = "1"
ACLS = {"KAFKA_AUTHORIZER_CLASS_NAME": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "KAFKA_SUPER_USERS": "User:ANONYMOUS"}


class ImageCase(unittest.TestCase):
    new_image: typing.Any  # Returns the image under test.
    container: ImageContainer

    def prints(self, script: str, pattern: str, code: int = 0) -> str:
        """Returns the standard error."""
        done = self.container.execute(script)
        self.assertEqual(done.returncode, code, f"{script}\n{done.stdout}{done.stderr}")
        self.assertTrue(re.fullmatch(pattern, done.stdout), f"{script}\n{done.stdout!r} is not\n{pattern!r}\n{done.stderr}")
        return done.stderr


class BrokerCase(ImageCase):
    @classmethod
    def setUpClass(cls) -> None:
        image = cls.new_image()
        cls.addClassCleanup(image.remove_containers)
        log = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="commands-"))) / "broker.log"
        cls.container = ImageContainer(image, {}, NODE | ACLS | {"CLUSTER_ID": CLUSTER_ID}, log)
        cls.addClassCleanup(cls.container.kill)
        cls.container.start()
        cls.addClassCleanup(cls.container.stop)
        cls.container.execute("ub kafka-ready -b localhost:9092 1 60").check_returncode()


class KafkaScripts(BrokerCase):
    def test_topics_are_created_once(self) -> None:
        create = f"kafka-topics {BROKER} --create --topic orders --partitions 2 --replication-factor=1 --config retention.ms=9000"
        self.prints(create, r"Created topic orders\.\n")
        self.prints(create, r"Error while executing topic command : Topic 'orders' already exists\.\n", 1)
        self.prints(f"{create} --if-not-exists", "")
        self.prints(f"/opt/kafka/bin/kafka-topics.sh {BROKER} --describe --topic orders",
                    r"Topic: orders\tTopicId: \S{22}\tPartitionCount: 2\tReplicationFactor: 1\tConfigs: \S*retention\.ms=9000\S*\n"
                    r"(\tTopic: orders\tPartition: [01]\tLeader: 1\tReplicas: 1\tIsr: 1\tElr: (N/A)?\tLastKnownElr: (N/A)?\n){2}")
        self.prints(f"kafka-topics {BROKER} --describe --under-replicated-partitions", "")
        self.prints(f"kafka-topics {BROKER} --create --topic wide --replication-factor 2", r"Error while executing topic command : .*\n", 1)

    def test_a_topic_option_is_a_pattern(self) -> None:
        self.prints(f"kafka-topics.sh {BROKER} --create --topic shop.a", r"WARNING: Due to .*\nCreated topic shop\.a\.\n")
        self.prints(f"muir topic create shop.b >/dev/null; kafka-topics {BROKER} --alter --topic 'shop.*' --partitions 3", "")
        self.prints("muir topic list | grep -c '^shop.. *3 '", "2\n")
        self.prints("./opt/kafka/bin/kafka-topics.sh --bootstrap-server PLAINTEXT://:9092 --list --topic 'shop.*'", r"shop\.a\nshop\.b\n")
        self.prints(f"kafka-topics {BROKER} --delete --topic shop.a,shop.b", "")
        self.prints(f"kafka-topics {BROKER} --list --topic shop", "\n")
        self.prints(f"kafka-topics {BROKER} --delete --topic none",
                    r"Error while executing topic command : .* does not exist as expected\n", 1)
        self.prints(f"kafka-topics {BROKER} --delete --topic none --if-exists", "")

    def test_health_checks_describe_the_cluster(self) -> None:
        self.prints("kafka-broker-api-versions.sh --version", r"\d+\.\d+\.\d+\n")
        self.prints(f"/usr/bin/kafka-broker-api-versions {BROKER}",
                    r"\S+:9092 \(id: 1 rack: null isFenced: false\) -> \(\n\tProduce\(0\): 0 to (\d+) \[usable: \1\],\n"
                    r"(\t\w+\(\d+\): (UNSUPPORTED|\d+( to \d+)? \[usable: \d+\]),?\n){60,}\)\n")
        self.prints("kafka-broker-api-versions --bootstrap-server localhost:1", "", 1)
        self.prints("/opt/bitnami/kafka/bin/kafka-cluster.sh cluster-id -b localhost:9092", f"Cluster ID: {CLUSTER_ID}\n")
        self.prints(f"kafka-cluster list-endpoints {BROKER}",
                    r"ID {9}HOST +PORT {7}RACK {7}STATE {6}ENDPOINT_TYPE  \n1 {10}\S+ 9092 {7}null {7}unfenced {3}broker {9}\n")
        self.prints(f"kafka-cluster list-endpoints {CONTROLLER}",
                    r"ID +HOST +PORT +RACK +ENDPOINT_TYPE +\n1 +\S+ 9093 +null +controller +\n")
        for server in (BROKER, CONTROLLER):
            self.prints(f"kafka-metadata-quorum {server} describe --status",
                        rf"ClusterId: {{14}}{CLUSTER_ID}\nLeaderId: {{15}}1\nLeaderEpoch: +\d+\nHighWatermark: +\d+\nMaxFollowerLag: +0\n"
                        r'MaxFollowerLagTimeMs: +0\nCurrentVoters: +\[\{"id": 1, .*"endpoints": \["CONTROLLER://\S+:9093"\]\}\]\n'
                        r"CurrentObservers: +\[\]\n")
        self.prints(f"kafka-metadata-quorum {BROKER} describe --replication",
                    r"NodeId\tDirectoryId {11}\tLogEndOffset\tLag\tLastFetchTimestamp\tLastCaughtUpTimestamp\tStatus\t\n"
                    r"1 {5}\t\S{22}\t\d+ +\t0  \t\d+ +\t\d+ +\tLeader\t\n")

    def test_settings_users_and_quotas_are_changed(self) -> None:
        alter = f"kafka-configs {BROKER} --alter"
        self.prints(f"muir topic create tuned -c retention.ms=5 >/dev/null; {alter} --entity-type topics --entity-name tuned "
                    "--add-config 'cleanup.policy=[compact,delete],segment.ms=70000' --delete-config retention.ms",
                    r"Completed updating config for topic tuned\.\n")
        self.prints(f"{alter} --entity-type users --entity-name ann --add-config 'SCRAM-SHA-512=[iterations=8192,password=a=b]'",
                    r"Completed updating config for user ann\.\n")
        self.prints(f"{alter} --entity-type clients --entity-default --add-config producer_byte_rate=9000000",
                    r"Completed updating default config for clients in the cluster\.\n")
        self.prints(f"{alter} --topic tuned --add-config no.such.key=1", "", 1)
        self.prints("muir config describe -t tuned", r"KEY.*\ncleanup\.policy .* compact,delete\nsegment\.ms .* 70000\n")
        self.prints("muir user list; muir quota list", r"USER.*\nann +SCRAM-SHA-512 \(8192 iterations\)\nENTITY.*\ndefault-client-id .*\n")

    def test_acls_are_added(self) -> None:
        def acls(verb: str, resource: str, count: int, operations: str) -> str:
            return (rf"{verb} ACLs for resource `ResourcePattern\(resourceType={resource}\)`: ?\n"
                    rf"( ?\t\(principal=User:bo, host=\*, operation=({operations}), permissionType=ALLOW\) ?\n){{{count}}}\n")

        add, topic = f"kafka-acls {BROKER} --add --allow-principal User:bo", "TOPIC, name=pay, patternType=PREFIXED"
        self.prints(f"{add} --producer --topic pay --resource-pattern-type PREFIXED", acls("Adding", topic, 3, "WRITE|DESCRIBE|CREATE"))
        self.prints(f"{add} --cluster --operation DescribeConfigs",
                    acls("Adding", "CLUSTER, name=kafka-cluster, patternType=LITERAL", 1, "DESCRIBE_CONFIGS"))
        self.prints(f"kafka-acls {BROKER} --list --topic payments --resource-pattern-type match", acls("Current", topic, 3, r"\w+"))

    def test_records_are_written_and_read(self) -> None:
        self.prints(f"printf 'a:1\\nb:2\\n' | kafka-console-producer {BROKER} --topic lines --reader-property parse.key=true "
                    "--reader-property key.separator=:", "")
        consume = f"kafka-console-consumer {BROKER} --topic lines"
        errors = self.prints(f"{consume} --from-beginning --max-messages 2 --group readers --formatter-property print.key=true",
                             "a\t1\nb\t2\n")
        self.assertIn("Processed a total of 2 messages", errors)
        self.assertIn("Processed a total of 0 messages", self.prints(f"{consume} --timeout-ms 300", ""))
        self.prints(f"kafka-consumer-groups {BROKER} --list | grep -v console-consumer", "readers\n")

    def test_lines_are_stored_and_printed_as_java_does(self) -> None:
        produce = f"kafka-console-producer {BROKER} --topic odd"
        self.prints(f"printf 'a\\r\\nb\\rc\\n\\nM\\374\\n\\0d' | {produce}", "")
        self.prints(f"printf 'k\\tv\\nno tab\\n' | {produce} --reader-property parse.key=true", "", 1)
        self.prints(f"kafka-console-consumer {BROKER} --topic odd --from-beginning --max-messages 7 --formatter-property print.key=true "
                    "--formatter-property key.separator=% | od -An -v -tx1 | tr -d ' \\n'",
                    b"null%a\nnull%b\nnull%c\nnull%\nnull%M\xef\xbf\xbd\nnull%\0d\nk%v\n".hex())


class OtherCommands(BrokerCase):
    def test_probes_find_the_broker(self) -> None:
        self.prints("pgrep -of kafka; pgrep -of kafka.Kafka; pgrep -ox muir; nc -z localhost 9092", "1\n1\n1\n")

    def test_a_health_check_may_have_the_syntax_of_bash(self) -> None:
        self.prints("/bin/sh -c 'nc -z localhost 1 &>/dev/null'", "", 1)

    def test_an_embedded_zookeeper_stands_for_the_broker(self) -> None:
        self.prints("muir config --env-config=auto >/etc/kafka/kafka.properties; kafka-configs --zookeeper localhost:2181 --alter "
                    "--entity-type users --entity-name cy --add-config 'SCRAM-SHA-256=[password=secret]'", r"Completed .* user cy\.\n")

    def test_waits_end_with_their_condition_or_their_time(self) -> None:
        for ready in ("cub kafka-ready 1 5 -b localhost:9092", "dub wait localhost 9092 5", "wait-for-port --host=localhost 9092",
                      "wait-for-port --state free 1", "dub ensure CLUSTER_ID", f"ub path {DATA} writable"):
            self.prints(ready, "")
        for late in ("ub kafka-ready -b localhost:9092 2 0", "ub kafka-ready -b localhost:1 1 0", "ub wait localhost 1 0",
                     "wait-for-port -t 0 1", "ub http-ready http://localhost:1 0", "cub sr-ready localhost 1 0",
                     "dub ensure NO_SUCH_VARIABLE", "ub path /usr writable"):
            self.assertNotEqual(self.prints(late, "", 1), "")

    def test_a_script_waits_for_the_broker(self) -> None:
        self.prints("timeout 1 kafka-topics --bootstrap-server localhost:1 --list", "", 124)

    def test_what_is_not_translated_names_the_other_image(self) -> None:
        for command, name in ((f"kafka-topics {BROKER} --create --topic t --replica-assignment 1", "--replica-assignment"),
                              (f"kafka-topics {BROKER} --list --delete", "--delete"), (f"kafka-acls.sh {BROKER} --remove", "--remove"),
                              (f"kafka-cluster unregister {BROKER}", "unregister"), ("kafka-features.sh describe", "kafka-features.sh"),
                              ("keytool -list", "keytool")):
            self.assertRegex(self.prints(command, "", 1), f"{name}.*--target tools")

    def test_no_program_hides_a_command_of_muir(self) -> None:
        commands = re.findall(r"^  ([a-z][a-z-]+)  ", self.container.execute("muir --help").stdout, re.MULTILINE)
        self.assertIn("link", commands)
        self.prints(f"for name in {' '.join(commands)}; do type -P $name || true; done", ".*/link\n")
        self.prints("muir-entrypoint link --help | grep -c 'Usage: muir link'; muir-entrypoint echo hello", "1\nhello\n")


class StartCommands(ImageCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="commands-")))
        self.image = self.new_image()
        self.addCleanup(self.image.remove_containers)

    def start(self, script: str, variables: dict[str, str], volumes: dict[pathlib.Path, str] | None = None) -> None:
        self.image.command = [*self.image.entry_point, "bash", "-ec", script]
        self.container = ImageContainer(self.image, volumes or {}, variables, self.folder / "broker.log")
        self.addCleanup(self.container.kill)
        self.container.start()

    def test_the_cluster_id_of_a_start_command_is_used(self) -> None:
        format_storage = f"kafka-storage format --ignore-formatted -t {CLUSTER_ID} -c"
        confluent, file = "/etc/confluent/docker", "/opt/kafka/config/kraft/server.properties"
        for script in (f"echo export CLUSTER_ID={CLUSTER_ID} >>{confluent}/bash-config; exec {confluent}/run",
                       f"echo {format_storage} /etc/kafka/kafka.properties >>{confluent}/ensure; exec {confluent}/run",
                       f"dub template {confluent}/kafka.properties.template /tmp/own; /bin/{format_storage} /tmp/own; exec {confluent}/run",
                       f"{format_storage} {file}; exec /opt/kafka/bin/kafka-server-start.sh {file}",
                       f"CLUSTER_ID={CLUSTER_ID} exec /__cacert_entrypoint.sh /etc/kafka/docker/run",
                       f"CLUSTER_ID={CLUSTER_ID} exec /opt/bitnami/scripts/kafka/entrypoint.sh /run.sh"):
            with self.subTest(script):
                self.start(script, NODE)
                self.prints("kafka-cluster cluster-id -b localhost:9092; pgrep -f kafka", f"Cluster ID: {CLUSTER_ID}\n1\n")
                self.assertEqual(self.container.stop(), 0)

    def test_a_script_of_bitnami_creates_topics_at_the_first_start(self) -> None:
        scripts = self.folder / "scripts"
        scripts.mkdir()
        (scripts / "topics.sh").write_text(f"echo ran >>/tmp/runs; kafka-topics.sh {BROKER} --create --topic early &\n")
        self.start("exec /run.sh", NODE, {scripts: "/docker-entrypoint-initdb.d"})
        self.prints("until muir topic list | grep -q early; do sleep 0.05; done", "")
        self.container.stop()
        self.container.start()
        self.prints("cat /tmp/runs", "ran\n")
        self.container.stop()

    def test_an_init_container_of_bitnami_prepares_the_settings(self) -> None:
        module = "org.apache.kafka.common.security.scram.ScramLoginModule required"
        (self.folder / "template").write_text("\n".join([
            "node.id=9", "process.roles=broker,controller", "listeners=CLIENT://:9092,CONTROLLER://:9093",
            "advertised.listeners=CLIENT://HOST:9092", "listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            "controller.listener.names=CONTROLLER", "controller.quorum.voters=1@localhost:9093", "sasl.enabled.mechanisms=SCRAM-SHA-512",
            "inter.broker.listener.name=CLIENT", "sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512",
            f'listener.name.client.scram-sha-512.sasl.jaas.config={module} username="nodes" password="other";']))
        users = {"KAFKA_KRAFT_BOOTSTRAP_SCRAM_USERS": "true", "KAFKA_CLIENT_USERS": "ann", "KAFKA_CLIENT_PASSWORDS": "secret",
                 "KAFKA_INTER_BROKER_USER": "nodes", "KAFKA_INTER_BROKER_PASSWORD": "other"}
        self.start("""source /opt/bitnami/scripts/libkafka.sh
                      retry_while "cp /template $KAFKA_CONF_FILE"
                      kafka_server_conf_set node.id 1
                      replace_in_file "$KAFKA_CONF_FILE" HOST localhost
                      exec /run.sh""", users, {self.folder / "template": "/template"})
        client = ("printf '%s\\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=SCRAM-SHA-512 "
                  f"""'sasl.jaas.config={module} username="ann" password="{{}}";' >/tmp/client
                  timeout 20 kafka-topics.sh {BROKER} --command-config /tmp/client --list""")
        self.prints(client.format("secret"), "\n")
        self.prints(client.format("wrong"), "Error while executing topic command : .*\n", 1)
        self.container.stop()
