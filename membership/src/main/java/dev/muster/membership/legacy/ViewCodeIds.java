package dev.muster.membership.legacy;

import dev.muster.membership.wire.Pure;
import java.util.List;

/**
 * The ids of polled entities in the position of a view that bd94942b2 has stored. That release added the hashes of the
 * code that computed the rows as further ids, with a prefix.
 */
@Pure
public record ViewCodeIds(List<String> codes, List<String> entityIds) {
    private static final String PREFIX = "muster-view-code-";

    public static ViewCodeIds parse(List<String> storedIds) {
        return new ViewCodeIds(
                storedIds.stream()
                        .filter(id -> id.startsWith(PREFIX))
                        .map(id -> id.substring(PREFIX.length()))
                        .toList(),
                storedIds.stream().filter(id -> !id.startsWith(PREFIX)).toList());
    }
}
