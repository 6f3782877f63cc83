package muir.compat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Runs Kafka's tools many times in one JVM.  Each line of the file that the argument names is one run: a path, the
 * main class and its arguments, separated by blanks.  The outcome is written to PATH.out, PATH.err and PATH.status.
 */
public final class ToolRuns {
    private ToolRuns() {}

    public static void main(String[] arguments) throws Exception {
        for (String line : Files.readAllLines(Path.of(arguments[0]))) {
            String[] words = line.split(" ");
            var outcome = Tool.of(words[1], Arrays.copyOfRange(words, 2, words.length)).run();
            Files.writeString(Path.of(words[0] + ".out"), outcome.out());
            Files.writeString(Path.of(words[0] + ".err"), outcome.err());
            Files.writeString(Path.of(words[0] + ".status"), String.valueOf(outcome.status()));
        }
        Runtime.getRuntime().halt(0);
    }
}
