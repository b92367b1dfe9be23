package dev.muster.membership.legacy;

import java.util.Collections;
import java.util.List;

/**
 * The marks in a list of remembered entities: if n of the removed ids are empty, the first n added entities are about to be
 * erased. No entity has the empty id.
 */
public final class EmptyEntityIds {
    private EmptyEntityIds() {}

    public static List<String> marked(List<String> added, List<String> removed) {
        return added.subList(0, Math.min(added.size(), Collections.frequency(removed, "")));
    }

    public static List<String> realIds(List<String> removed) {
        return removed.stream().filter(id -> !id.isEmpty()).toList();
    }
}
