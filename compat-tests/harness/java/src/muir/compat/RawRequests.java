package muir.compat;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;

/** Sends single requests that the Java clients do not send, or whose errors they hide by retrying. */
final class RawRequests {
    private static final int TIMEOUT_MS = 30_000;

    private RawRequests() {}

    /** Sends the request on a new connection, and returns the response. */
    static AbstractResponse call(String address, ApiMessage request, int version) throws IOException {
        var header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "raw", 1);
        byte[] frame = Utils.toArray(RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version));
        try (var socket = new Socket(Utils.getHost(address), Utils.getPort(address))) {
            socket.setSoTimeout(TIMEOUT_MS);
            var out = new DataOutputStream(socket.getOutputStream());
            out.writeInt(frame.length);
            out.write(frame);
            var in = new DataInputStream(socket.getInputStream());
            return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
        }
    }
}
