import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.cli.ConnectDistributed;

/**
 * Starts and stops applications in one JVM, which costs less than one JVM for each start.  A line of the input is the JSON
 * array of a Connect worker's file and the arguments of Counter, or an empty array that stops all.  It then prints `true`.
 */
public final class Launcher {
    private Launcher() {}

    public static void main(String[] arguments) throws Exception {
        var input = new BufferedReader(new InputStreamReader(System.in));
        var stops = new ArrayList<Runnable>();
        for (String line; (line = input.readLine()) != null; System.out.println(true)) {
            var words = new com.fasterxml.jackson.databind.ObjectMapper().readValue(line, String[].class);
            if (words.length == 0) {
                stops.parallelStream().forEach(Runnable::run);
                stops.clear();
            } else {
                stops.add(new ConnectDistributed().startConnect(Utils.propsToStringMap(Utils.loadProps(words[0])))::stop);
                stops.add(Counter.start(words[1], words[2], words[3], words[4])::close);
            }
        }
        Runtime.getRuntime().halt(0);
    }
}
