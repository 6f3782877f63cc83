package muir.suites;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.*;
import java.util.concurrent.*;
import kafka.server.KafkaConfig;
import muir.suites.Dispatcher.Fake;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.server.ServerSocketFactory;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Authorizer;

/** The fakes of Kafka's servers. The Dispatcher finds their methods by Kafka's names. */
@SuppressWarnings({"unused", "unchecked"})
final class FakeServers {
    private FakeServers() {}

    static Fake create(String type, Object self, Object[] a) throws Exception {
        return switch (type) {
            case "SharedServer" -> new Shared(a);
            case "BrokerServer" -> new Broker(a[0]);
            case "ControllerServer" -> new Controller(a[0], (BootstrapMetadata) a[2]);
            default -> new Ports();
        };
    }

    /** Reserves the ports that the test kit would bind in advance. */
    static final class Ports implements Fake {
        record OfNode(Map<String, Integer> byListener) implements ServerSocketFactory {
            @Override
            public ServerSocketChannel openServerSocket(String listener, InetSocketAddress address, int backlog, int buffer) {
                throw new UnsupportedTest("opens a listener in the process");
            }
        }

        private final TestRun test = TestRun.current();
        private final Map<Integer, OfNode> nodes = new ConcurrentHashMap<>();

        OfNode getOrCreateSocketFactory(int id) { return nodes.computeIfAbsent(id, k -> new OfNode(new ConcurrentHashMap<>())); }
        int getOrCreatePortForListener(int id, String listener) {
            return getOrCreateSocketFactory(id).byListener.computeIfAbsent(listener.toUpperCase(Locale.ROOT), k -> test.port());
        }
        void close() {}
    }

    static final class Shared implements Fake {
        final Node node;
        final Time time;

        Shared(Object[] a) throws IOException {
            time = (Time) a[2];
            node = new Node((KafkaConfig) a[0], (MetaPropertiesEnsemble) a[1], (CompletableFuture<Map<Integer, InetSocketAddress>>) a[4],
                (Collection<InetSocketAddress>) a[5], a[7] instanceof Ports.OfNode p ? p.byListener : new ConcurrentHashMap<>());
        }

        Object metaPropsEnsemble() { return node.directories; }
        Object brokerConfig() { return node.config; }
        Object controllerConfig() { return node.config; }
        String clusterId() { return node.directories.clusterId().orElseThrow(); }
        int nodeId() { return node.id; }
        void stopForBroker() {}
        void stopForController() {}
        Fake loader() {
            return !node.isAlive() ? null : new Fake() {
                long lastAppliedOffset() throws IOException { return node.metadata.image().offset(); }
            };
        }

        Fake raftManager() {
            return new Fake() {
                Fake client() { return this; }
                Fake raftLog() { return this; }
                void shutdown() throws Exception { node.set(false, false); }
                Object shutdown(int ms) throws Exception {
                    shutdown();
                    return CompletableFuture.completedFuture(null);
                }
                Object endOffset() throws IOException { return new org.apache.kafka.raft.LogOffsetMetadata(node.metadata.end()); }
                long logEndOffset() throws IOException { return node.metadata.end(); }
                Object kraftVersion() throws IOException { return node.metadata.kraftVersion(); }

                Object leaderAndEpoch() throws IOException {
                    int leader = node.metadata.quorumState("leaderId");
                    return new LeaderAndEpoch(
                        leader < 0 ? OptionalInt.empty() : OptionalInt.of(leader), Math.max(0, node.metadata.quorumState("leaderEpoch")));
                }
            };
        }
    }

    /** What brokers and controllers have in common. */
    abstract static class Server implements Fake {
        final Object sharedServer;
        final Shared shared;
        final Node node;
        private final boolean isBroker = this instanceof Broker;

        Server(Object sharedServer) throws ReflectiveOperationException {
            this.sharedServer = sharedServer;
            this.shared = (Shared) Dispatcher.fakeOf(sharedServer);
            this.node = shared.node;
        }

        Object sharedServer() { return sharedServer; }
        Object time() { return shared.time; }
        String clusterId() { return shared.clusterId(); }
        Fake raftManager() { return shared.raftManager(); }
        void startup() throws Exception {
            node.set(isBroker, true);
            ClusterExtension.afterNodeStart();
        }
        void shutdown() throws Exception { node.set(isBroker, false); }
        void shutdown(Object timeout) throws Exception { shutdown(); }
        void awaitShutdown() {}
        boolean isShutdown() { return !(isBroker ? node.isBroker : node.isController) || !node.isAlive(); }
        int boundPort(ListenerName listener) { return node.port(listener.value()); }

        Fake socketServer() {
            return new Fake() {
                int boundPort(ListenerName listener) { return node.port(listener.value()); }
                Object config() { return node.config; }
            };
        }

        KafkaConfig config() throws IOException { return node.currentConfig(); }
        Fake metadataCache() { return node.metadata.cache(); }

        Optional<Object> authorizerPlugin() {
            if (node.config.getString("authorizer.class.name").isEmpty()) return Optional.empty();
            return Optional.of(Plugin.wrapInstance(Dispatcher.convert(Authorizer.class, new Acls(node)), null, "authorizer.class.name"));
        }
    }

    record Acls(Node node) implements Fake {
        List<AclBinding> acls(AclBindingFilter filter) throws IOException {
            return node.metadata.image().acls().acls().values().stream().map(a -> a.toBinding()).filter(filter::matches).toList();
        }

        List<Object> createAcls(Object context, List<AclBinding> acls) throws IOException {
            CreateAclsResponse response = node.send(!node.isController,
                new CreateAclsRequest
                    .Builder(new CreateAclsRequestData().setCreations(acls.stream().map(CreateAclsRequest::aclCreation).toList()))
                    .build());
            return response.results()
                .stream()
                .<Object>map(r
                    -> CompletableFuture.completedFuture(
                        r.errorCode() == 0 ? AclCreateResult.SUCCESS : new AclCreateResult(failure(r.errorCode(), r.errorMessage()))))
                .toList();
        }

        List<Object> deleteAcls(Object context, List<AclBindingFilter> filters) throws IOException {
            DeleteAclsResponse response = node.send(!node.isController,
                new DeleteAclsRequest
                    .Builder(new DeleteAclsRequestData().setFilters(filters.stream().map(DeleteAclsRequest::deleteAclsFilter).toList()))
                    .build());
            return response.filterResults()
                .stream()
                .<Object>map(r
                    -> CompletableFuture.completedFuture(r.errorCode() != 0
                            ? new AclDeleteResult(failure(r.errorCode(), r.errorMessage()))
                            : new AclDeleteResult(r.matchingAcls()
                                      .stream()
                                      .map(m -> new AclDeleteResult.AclBindingDeleteResult(DeleteAclsResponse.aclBinding(m)))
                                      .toList())))
                .toList();
        }

        private static org.apache.kafka.common.errors.ApiException failure(short code, String message) {
            if (code == Errors.CLUSTER_AUTHORIZATION_FAILED.code())
                throw new UnsupportedTest("changes ACLs in the process, and no client may change them");
            return Errors.forCode(code).exception(message);
        }
    }

    static final class Broker extends Server {
        Broker(Object sharedServer) throws ReflectiveOperationException { super(sharedServer); }

        Object brokerState() {
            return !isShutdown() ? BrokerState.RUNNING : node.wasStarted ? BrokerState.SHUTTING_DOWN : BrokerState.NOT_RUNNING;
        }
        Object metrics() { return FakeMetrics.ofAuthentication(node); }
        Fake replicaManager() { return new FakeReplicaManager(node); }
        Fake logManager() { return new FakeReplicaManager(node); }
        Optional<Object> remoteLogManagerOpt() { return Optional.empty(); }

        Fake lifecycleManager() {
            return new Fake() {
                long brokerEpoch() throws IOException { return node.metadata.image().cluster().brokerEpoch(node.id); }
                Object initialUnfenceFuture() { return CompletableFuture.completedFuture(null); } // startup() has waited for it
            };
        }

        /** Tests poll a field of the result for a SCRAM user. The caches in that field read the node's metadata. */
        Object credentialProvider() throws ReflectiveOperationException {
            var provider = new org.apache.kafka.security.CredentialProvider(List.of(), null);
            var field = provider.getClass().getField("credentialCache");
            field.setAccessible(true);
            field.set(provider, Dispatcher.convert(field.getType(), new Fake() {
                Fake cache(String mechanism, Object type) {
                    return new Fake() {
                        Object get(String user) throws IOException {
                            var found = node.metadata.image()
                                            .scram()
                                            .mechanisms()
                                            .getOrDefault(ScramMechanism.fromMechanismName(mechanism), Map.of())
                                            .get(user);
                            return found == null ? null : found.toCredential();
                        }
                    };
                }
            }));
            return provider;
        }

        Fake tokenCache() {
            return new Fake() {
                List<?> tokens() throws IOException {
                    return node.metadata.image().delegationTokens().tokens().values().stream().map(t -> t.tokenInformation()).toList();
                }
            };
        }

        Fake dataPlaneRequestProcessor() {
            return new Fake() {
                Fake metadataCache() { return Broker.this.metadataCache(); }
                Object authorizerPlugin() { return Broker.this.authorizerPlugin(); }
                Fake replicaManager() { return new FakeReplicaManager(node); }
                int brokerId() { return node.id; }
                String clusterId() { return shared.clusterId(); }
                Object config() throws IOException { return Broker.this.config(); }

                boolean isConsumerGroupProtocolEnabled() throws IOException {
                    return node.config.getList("group.coordinator.rebalance.protocols").contains("consumer")
                        && node.metadata.image().features().finalizedVersions().getOrDefault("group.version", (short) 0) > 0;
                }
            };
        }

        Fake transactionCoordinator() {
            return new Fake() {
                int partitionFor(String id) {
                    return Utils.abs(id.hashCode()) % node.config.getInt("transaction.state.log.num.partitions");
                }

                Properties transactionTopicConfigs() {
                    Properties p = new Properties();
                    p.putAll(Map.of("cleanup.policy", "compact", "compression.type", "uncompressed", "unclean.leader.election.enable",
                        "false", "min.insync.replicas", "" + node.config.getInt("transaction.state.log.min.isr")));
                    return p;
                }
            };
        }

        Fake groupCoordinator() {
            return new Fake() {
                int partitionFor(String group) { return Utils.abs(group.hashCode()) % node.config.getInt("offsets.topic.num.partitions"); }

                Properties groupMetadataTopicConfigs() {
                    Properties p = new Properties();
                    p.putAll(Map.of("cleanup.policy", "compact", "compression.type", "producer", "segment.bytes",
                        "" + node.config.getInt("offsets.topic.segment.bytes")));
                    return p;
                }
            };
        }
    }

    static final class Controller extends Server {
        Controller(Object sharedServer, BootstrapMetadata bootstrap) throws ReflectiveOperationException {
            super(sharedServer);
            node.bootstrap = bootstrap;
        }

        Object bootstrapMetadata() { return node.bootstrap; }
        Object socketServerFirstBoundPortFuture() { return node.firstPort; }
        Fake registrationsPublisher() {
            return new Fake() {
                Object controllers() throws IOException { return node.metadata.image().cluster().controllers(); }
            };
        }

        Object controller() {
            return Dispatcher.convert(org.apache.kafka.controller.QuorumController.class, new Fake() {
                boolean isActive() throws IOException { return !isShutdown() && node.metadata.quorumState("leaderId") == node.id; }
                int curClaimEpoch() throws IOException { return isActive() ? node.metadata.quorumState("leaderEpoch") : -1; }
                int nodeId() { return node.id; }

                Object waitForReadyBrokers(int count) throws Exception {
                    while (node.metadata.image().cluster().brokers().values().stream().filter(b -> !b.fenced()).count() < count)
                        Thread.sleep(50);
                    return CompletableFuture.completedFuture(null);
                }

                Object findTopicIds(Object context, Collection<String> names) throws IOException {
                    Map<String, ResultOrError<Uuid>> ids = new HashMap<>();
                    for (String name : names) {
                        var topic = node.metadata.image().topics().getTopic(name);
                        ids.put(name,
                            topic == null ? new ResultOrError<>(new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION))
                                          : new ResultOrError<>(topic.id()));
                    }
                    return CompletableFuture.completedFuture(ids);
                }

                Object findAllTopicIds(Object context) throws IOException {
                    Map<String, Uuid> ids = new HashMap<>();
                    node.metadata.image().topics().topicsByName().forEach((name, topic) -> ids.put(name, topic.id()));
                    return CompletableFuture.completedFuture(ids);
                }
            });
        }
    }
}
