#include "server/config/documentation/key_text.h"

namespace muir::server::detail {
namespace {

// Listeners and connections.
constexpr KeyText kSocketTexts[] = {
    {"advertised.listeners",
     "The addresses that clients and other brokers are told to connect to, where they differ from `listeners`. Set "
     "it when clients reach the broker through a proxy, a container port or another host name. Without it the "
     "addresses of `listeners` are used."},
    {"connection.failed.authentication.delay.ms",
     "How long the broker waits before it closes a connection whose login has failed. This slows down clients that "
     "try passwords in a loop."},
    {"connections.max.idle.ms",
     "A connection on which nothing has been sent or received for this long is closed. A negative value keeps idle "
     "connections open."},
    {"listener.security.protocol.map",
     "Assigns a security protocol (PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL) to each listener name, as "
     "`NAME:PROTOCOL,...`. With it several listeners can use the same protocol with different settings."},
    {"listeners",
     "The addresses on which the broker accepts connections, as `NAME://host:port,...`. Each listener needs a name "
     "of its own; an empty host means all network interfaces."},
    {"max.connection.creation.rate",
     "The number of new connections that the broker accepts in a second. Further connections wait. "
     "`listener.name.<listener>.max.connection.creation.rate` sets a rate for one listener."},
    {"max.connections",
     "The number of connections that may be open at the same time. When it is reached, new connections wait; the "
     "inter-broker listener still accepts some, so that clients cannot lock out other brokers. "
     "`listener.name.<listener>.max.connections` sets a limit for one listener."},
    {"max.connections.per.ip",
     "The number of connections that may be open from one IP address. Further ones are closed at once. It can be 0 "
     "only if `max.connections.per.ip.overrides` names exceptions."},
    {"max.connections.per.ip.overrides",
     "Limits for single addresses or host names that replace `max.connections.per.ip`, as `host:count,...`."},
    {"num.network.threads",
     "The number of threads of each listener that read requests from sockets and write responses to them."},
    {"queued.max.request.bytes",
     "The memory that requests may use from the time they are read until they are handled. Beyond it the broker "
     "stops reading from sockets. Zero or a negative value sets no fixed limit."},
    {"queued.max.requests",
     "The number of requests that may wait between the threads that read them and those that handle them."},
    {"socket.listen.backlog.size",
     "The number of connections that the operating system may hold for a listener before the broker accepts them. "
     "The kernel may reduce it, on Linux to `net.core.somaxconn`."},
    {"socket.receive.buffer.bytes",
     "The size of the receive buffer (SO_RCVBUF) of each client connection. If it is not set, or -1, the kernel "
     "adapts the buffer."},
    {"socket.request.max.bytes",
     "The largest request that the broker reads. A connection that announces a larger one is closed."},
    {"socket.send.buffer.bytes",
     "The size of the send buffer (SO_SNDBUF) of each client connection. With -1 the kernel adapts the buffer. It "
     "also does if the key is not set, except with TLS and in a proxy."},
};

}  // namespace

std::span<const KeyText> socket_texts() { return kSocketTexts; }

}  // namespace muir::server::detail
