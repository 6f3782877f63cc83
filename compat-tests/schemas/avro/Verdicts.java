import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaValidationException;
import org.apache.avro.SchemaValidatorBuilder;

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
            // The aliases of a field match several old ones, perhaps in a branch of a union that would not be chosen.
            return resolves(reader, old) ? "NONE" : "INCOMPATIBLE";
        }
    }

    static boolean resolves(Schema reader, Schema old) {
        try {
            new SchemaValidatorBuilder().canReadStrategy().validateAll().validate(reader, List.of(old));
            return true;
        } catch (SchemaValidationException | RuntimeException | StackOverflowError e) {
            return false;
        }
    }

    public static void main(String[] arguments) {
        new BufferedReader(new InputStreamReader(System.in)).lines().map(line -> line.split("\t")).forEach(pair -> {
            Schema old = new Schema.Parser().parse(pair[0]);
            System.out.println(old + "\t" + verdict(pair[1], old));
        });
    }
}
