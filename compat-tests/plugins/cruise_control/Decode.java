import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Arrays;
import java.util.HexFormat;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serializer;

/** Prints each hexadecimal line of the input as the named class decodes it.  Fails if it encodes that to other bytes. */
public final class Decode {
    @SuppressWarnings("unchecked")
    public static void main(String[] arguments) throws ReflectiveOperationException {
        Object serde = Class.forName(arguments[0]).getConstructor().newInstance();
        new BufferedReader(new InputStreamReader(System.in)).lines().map(HexFormat.of()::parseHex).forEach(bytes -> {
            Object decoded = ((Deserializer<Object>) serde).deserialize("", bytes);
            if (!Arrays.equals(((Serializer<Object>) serde).serialize("", decoded), bytes)) {
                throw new IllegalStateException("other bytes for " + decoded);
            }
            System.out.println(decoded);
        });
    }
}
