/**
 * Runs Apache Kafka's published tests unchanged, each on its own cluster of processes. Every test builds its cluster with the
 * constructors of SharedServer, BrokerServer and ControllerServer. The Agent replaces the code of these classes, the Dispatcher
 * forwards their calls to FakeServers, and a Node runs the process.
 */
package muir.suites;
