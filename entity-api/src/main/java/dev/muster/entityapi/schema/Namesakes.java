package dev.muster.entityapi.schema;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Tells apart the types of one protocol that share a wire name, such as {@code Box<String>} and {@code Box<Long>}.
 * Protocol lines refer to types by that name alone, and their format is fixed. So each line with a namesake has a
 * numbered copy:
 *
 * <pre>
 * //// Shelf record State(label: Box#2, weight: Box#1)
 * //// Shelf record Box#1(value: Long)
 * //// Shelf record Box#2(value: String)
 * </pre>
 *
 * <p>The numbers only link the lines of one release. Releases are compared by the places where types occur. Not thread
 * safe.
 */
public final class Namesakes {
    static final String MARK = "//// ";

    private static final Pattern NUMBER = Pattern.compile("#(\\d+)");

    /** In the order of their first use, which differs between nodes. */
    private final List<Type> types = new ArrayList<>();

    private final Map<Type, Integer> indexes = new HashMap<>();

    private record Type(String name, String javaType) {}

    /** Returns a name with a provisional number. The Java type is a full name with type arguments. */
    public String referTo(String name, String javaType) {
        return name + "#"
                + indexes.computeIfAbsent(new Type(name, javaType), type -> {
                    types.add(type);
                    return types.size() - 1;
                });
    }

    public static String withoutNumbers(String text) {
        return text.indexOf('#') < 0 ? text : NUMBER.matcher(text).replaceAll("");
    }

    /** Returns the marked copies of lines with provisional numbers. They are the same on all nodes. */
    public List<String> toMarks(Collection<String> lines) {
        return lines.stream()
                .map(line -> NUMBER.matcher(line).replaceAll(found -> numberOf(Integer.parseInt(found.group(1)))))
                .filter(line -> line.contains("#"))
                .map(MARK::concat)
                .distinct()
                .sorted()
                .toList();
    }

    private String numberOf(int index) {
        Type type = types.get(index);
        List<String> namesakes = types.stream()
                .filter(other -> other.name().equals(type.name()))
                .map(Type::javaType)
                .sorted()
                .toList();
        return namesakes.size() == 1 ? "" : "#" + (namesakes.indexOf(type.javaType()) + 1);
    }
}
