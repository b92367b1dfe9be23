package dev.muster.entityapi.schema;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The Protobuf messages of one entity type, in one release or in all that have used a store. To the
 * {@link EntitySchema} they are bytes, so they have protocol lines of their own:
 *
 * <pre>
 * Book protobuf event:Posted/Posted.entry shop.Entry   a place that holds a message
 * Book protobuf shop.Entry 1 int64                     a field
 * Book protobuf shop.Entry 2 repeated:enum:shop.Kind
 * Book protobuf shop.Kind 0 constant                   a value of an enum
 * Book protobuf shop.Entry 3-5 reserved
 * </pre>
 *
 * <p>Messages are paired by their place, as the decoder pairs them, so their names may change. Immutable.
 */
@Pure
public final class ProtobufSchema {
    private static final String KIND = " protobuf ";
    private static final String RESERVED = "reserved";

    private final String typeName;
    private final Map<String, Set<String>> messagesByPlace = new TreeMap<>();
    private final Map<String, List<Part>> partsByOwner = new TreeMap<>();

    /** A field or a constant, or a reserved range of numbers. */
    private record Part(String number, String type) {
        /** Returns the name of the message or the enum that a field holds, or else an empty text. */
        String target() {
            return type.contains("message:") || type.contains("enum:") ? type.substring(type.lastIndexOf(':') + 1) : "";
        }

        String kind() {
            return type.substring(0, type.length() - target().length());
        }

        boolean reserves(Part other) {
            int dash = number.indexOf('-', 1);
            return type.equals(RESERVED)
                    && Long.parseLong(number.substring(0, dash)) <= Long.parseLong(other.number)
                    && Long.parseLong(other.number) <= Long.parseLong(number.substring(dash + 1));
        }
    }

    /**
     * What a reader would miss in the messages of a writer.
     *
     * @param unknown the fields and constants that it neither has nor reserves, by its own name for their owner
     * @param unknownInStored those of them that events and states can contain
     * @param conflicts describes each field in events and states that it reads as another type
     */
    public record Differences(
            SortedSet<UnreadComponent> unknown,
            SortedSet<UnreadComponent> unknownInStored,
            SortedSet<String> conflicts) {}

    /** Parses the lines of one type, and ignores all others. */
    public ProtobufSchema(String typeName, Collection<String> lines) {
        this.typeName = typeName;
        for (String line : lines) {
            String[] words = line.startsWith(typeName + KIND) ? line.split(" ", -1) : new String[0];
            if (words.length == 4) {
                messagesByPlace
                        .computeIfAbsent(words[2], first -> new TreeSet<>())
                        .add(words[3]);
            } else if (words.length == 5) {
                partsByOwner
                        .computeIfAbsent(words[2], first -> new ArrayList<>())
                        .add(new Part(words[3], words[4]));
            }
        }
    }

    public static String lineOf(String typeName, String description) {
        return typeName + KIND + description;
    }

    /** Returns how a field or a constant is named among the components that a release lacks. */
    public static UnreadComponent componentOf(String owner, String number) {
        return new UnreadComponent("", owner, UnreadComponent.NUMBER_MARK + number);
    }

    /** Compares this reader with a writer. */
    public Differences compareWith(ProtobufSchema writer) {
        Differences found = new Differences(new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
        Set<String> visited = new HashSet<>();
        messagesByPlace.forEach((place, own) -> {
            boolean isStored = place.startsWith("event:") || place.startsWith("state:");
            for (String written : writer.messagesByPlace.getOrDefault(place, Set.of())) {
                // Namesakes can share a place, and each of them is then compared only with itself.
                (own.contains(written) ? Set.of(written) : own)
                        .forEach(read -> compare(read, writer, written, isStored, visited, found));
            }
        });
        partsByOwner.keySet().forEach(name -> compare(name, writer, name, false, visited, found));
        return found;
    }

    private void compare(
            String read,
            ProtobufSchema writer,
            String written,
            boolean isStored,
            Set<String> visited,
            Differences found) {
        if (!visited.add(read + " " + written + " " + isStored)) {
            return;
        }
        List<Part> own = partsByOwner.getOrDefault(read, List.of());
        for (Part part : writer.partsByOwner.getOrDefault(written, List.of())) {
            if (part.type().equals(RESERVED) || own.stream().anyMatch(range -> range.reserves(part))) {
                continue;
            }
            Part same = own.stream()
                    .filter(other -> other.number().equals(part.number()))
                    .findAny()
                    .orElse(null);
            if (same == null) {
                found.unknown().add(componentOf(read, part.number()));
                if (isStored) {
                    found.unknownInStored().add(componentOf(read, part.number()));
                }
            } else if (same.kind().equals(part.kind()) && !part.target().isEmpty()) {
                compare(same.target(), writer, part.target(), isStored, visited, found);
            } else if (isStored && !same.kind().equals(part.kind())) {
                found.conflicts()
                        .add(
                                typeName + ": the field " + part.number() + " of " + written + " is stored as "
                                        + part.type()
                                        + ", and " + read + " reads it as " + same.type()
                                        + "; use a new field number and reserve this one, or write a new version with an upcast");
            }
        }
    }
}
