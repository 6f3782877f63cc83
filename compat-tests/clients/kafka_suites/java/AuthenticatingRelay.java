package muir.suites;

import java.io.IOException;
import java.net.*;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.auth.PlaintextAuthenticationContext;

/** Gives the clients of a PLAINTEXT listener a principal: authenticates each connection by PLAIN, and then copies its bytes. */
final class AuthenticatingRelay {
    private final ServerSocket listener;

    /** Returns the principal that a test's builder assigns on a PLAINTEXT listener, or an empty string. */
    static String principal(String builder, String listener) {
        try {
            return ((KafkaPrincipalBuilder) Class.forName(builder).getConstructor().newInstance())
                .build(new PlaintextAuthenticationContext(InetAddress.getLoopbackAddress(), listener))
                .toString();
        } catch (ReflectiveOperationException | RuntimeException e) {
            return "";
        }
    }

    AuthenticatingRelay(int port, int nodePort, String user) throws IOException {
        listener = new ServerSocket(port, 128, InetAddress.getLoopbackAddress());
        background(() -> {
            while (true) {
                Socket client = listener.accept();
                background(() -> {
                    try (client; Socket server = new Socket(InetAddress.getLoopbackAddress(), nodePort)) {
                        client.setTcpNoDelay(true);
                        server.setTcpNoDelay(true);
                        Node.exchange(server, new SaslHandshakeRequest(new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1));
                        byte[] login = ("\0" + user + "\0" + user).getBytes(StandardCharsets.UTF_8);
                        Node.exchange(
                            server, new SaslAuthenticateRequest(new SaslAuthenticateRequestData().setAuthBytes(login), (short) 1));
                        background(() -> {
                            try (server) {
                                client.getInputStream().transferTo(server.getOutputStream());
                            }
                        });
                        server.getInputStream().transferTo(client.getOutputStream());
                    }
                });
            }
        });
    }

    private interface Work {
        void run() throws IOException;
    }

    private static void background(Work work) {
        Thread t = new Thread(() -> {
            try {
                work.run();
            } catch (IOException closed) {
            }
        }, "suites-relay");
        t.setDaemon(true);
        t.start();
    }

    void close() {
        try {
            listener.close();
        } catch (IOException closed) {
        }
    }
}
