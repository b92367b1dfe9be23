package dev.muster.entities.foundation.request;

import dev.muster.membership.wire.InvalidInputException;
import dev.muster.membership.wire.Unicode;
import java.nio.charset.StandardCharsets;

/**
 * Identifies an entity by its type and id.
 *
 * @param type the name of the entity type
 */
public record EntityName(String type, String id) implements Comparable<EntityName> {
    private static final int MAX_ID_BYTES = 1024;

    @Override
    public int compareTo(EntityName other) {
        int byType = type.compareTo(other.type);
        return byType == 0 ? id.compareTo(other.id) : byType;
    }

    /** Returns the form used in log and error messages, such as {@code Counter [c1]}. */
    @Override
    public String toString() {
        return type + " [" + id + "]";
    }

    /** Returns the id if it is a valid entity id, and throws {@link IllegalArgumentException} otherwise. */
    @SuppressWarnings("ConstantValue") // callers may not have a null checker
    public static String requireValidId(String id) {
        if (id == null || id.isEmpty()) {
            throw new InvalidInputException(
                    "an entity id must have at least one character, was " + (id == null ? "null" : "empty"));
        }
        if (id.length() > MAX_ID_BYTES) {
            throw idTooLongException(id.length());
        }
        Unicode.requireWellFormed("an entity id", id);
        if (id.length() <= MAX_ID_BYTES / 3) { // A character takes at most three bytes.
            return id;
        }
        int bytes = id.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > MAX_ID_BYTES) {
            throw idTooLongException(bytes);
        }
        return id;
    }

    private static IllegalArgumentException idTooLongException(int bytes) {
        return new InvalidInputException(
                "an entity id must have at most " + MAX_ID_BYTES + " bytes, had " + bytes + " or more");
    }
}
