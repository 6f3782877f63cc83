import java.io.BufferedReader;
import java.io.InputStreamReader;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/** Reads an old and a new schema on each line. Prints the old one, and whether the new one is valid and reads it. */
public class Verdicts {
    static String verdict(String text, Schema old) {
        Schema reader;
        try {
            reader = new Schema.Parser().parse(text);
        } catch (RuntimeException e) {
            return "INVALID";
        }
        try {
            return SchemaCompatibility.checkReaderWriterCompatibility(reader, old).getType().name();
        } catch (RuntimeException e) {
            return "INCOMPATIBLE";  // The aliases of a field match several old ones.
        }
    }

    public static void main(String[] arguments) {
        new BufferedReader(new InputStreamReader(System.in)).lines().map(line -> line.split("\t")).forEach(pair -> {
            Schema old = new Schema.Parser().parse(pair[0]);
            System.out.println(old + "\t" + verdict(pair[1], old));
        });
    }
}
