package muir.suites;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Names tests, and decides which of them run. An entry of a list is CLASS, CLASS#METHOD or CLASS#METHOD[N]. */
final class Selection {
    static final String NOT_SELECTED = "not selected";
    static final String EXCLUDED = "excluded";
    private static final Pattern PART =
        Pattern.compile("\\[(class|nested-class|method|test-template|test-template-invocation):#?([^\\](]*)");
    private static List<String> selected;
    private static List<String> excluded;

    private Selection() {}

    /** Reads both lists. An empty selection means all tests. A selected class may lack its package. */
    static void read(Path folder) throws IOException {
        selected = Files.readAllLines(folder.resolve("selected.txt"));
        excluded = Files.readAllLines(folder.resolve("excluded.txt"));
    }

    /** Returns a name like tools.TopicCommandTest#testCreate[2] for an id of JUnit. */
    static String nameOf(String uniqueId) {
        StringBuilder name = new StringBuilder();
        for (Matcher part = PART.matcher(uniqueId); part.find();) {
            String kind = part.group(1);
            if (kind.equals("class")) name.append(part.group(2).replaceFirst("^org\\.apache\\.kafka\\.", ""));
            else if (kind.equals("test-template-invocation")) name.append("[" + part.group(2) + "]");
            else name.append((kind.equals("nested-class") ? "$" : "#") + part.group(2));
        }
        return name.toString();
    }

    /** Returns whether a class, method or run is selected, or contains something that is. */
    static boolean includes(String name) { return includes(selected, name); }

    static boolean includes(List<String> entries, String name) {
        String[] parts = name.split("[#\\[]");
        return entries.isEmpty() || entries.stream().anyMatch(entry -> overlap(parts, entry.split("[#\\[]")));
    }

    /** Returns null if the test is to run. */
    static String reasonToSkip(String name) {
        if (!name.contains("#")) return null;
        if (!includes(name)) return NOT_SELECTED;
        return excluded.contains(name) || excluded.contains(name.split("\\[")[0]) || excluded.contains(name.split("#")[0]) ? EXCLUDED
                                                                                                                           : null;
    }

    private static boolean overlap(String[] name, String[] entry) {
        for (int i = 1; i < Math.min(name.length, entry.length); i++) {
            if (!name[i].equals(entry[i])) return false;
        }
        return ("." + name[0]).endsWith("." + entry[0]);
    }
}
