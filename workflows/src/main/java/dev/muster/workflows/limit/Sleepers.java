package dev.muster.workflows.limit;

import dev.muster.sharding.Wire;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The workflows at the front of a queue, which a new owner of the limit wakes to rebuild it. Their reminders alone
 * would leave the turns of canceled calls unused. An outdated entry costs one needless wake-up. The component names are
 * part of the storage format.
 */
@Wire("RateLimit.Sleepers")
record Sleepers(List<Name> workflows) {
    static final Sleepers NONE = new Sleepers(List.of());

    /** Bounds the size of a write. It has room for several thousand workflows. */
    private static final int MAX_CHARACTERS = 200_000;

    @Wire("RateLimit.Sleeper")
    record Name(String type, String id) {
        /** Stands for all calls of the workflow that wait. */
        Waiter toWaiter() {
            return new Waiter("", type, id, "", 0);
        }

        private int size() {
            return type.length() + id.length() + 12;
        }
    }

    static Sleepers of(Stream<Waiter> calls) {
        Set<Name> names = new LinkedHashSet<>();
        int characters = 0;
        for (Iterator<Waiter> rest = calls.iterator(); rest.hasNext() && characters < MAX_CHARACTERS; ) {
            Waiter call = rest.next();
            Name name = new Name(call.type(), call.id());
            characters += names.add(name) ? name.size() : 0;
        }
        return new Sleepers(new ArrayList<>(names));
    }

    /** Returns whether this list is worth a write, because it has a new workflow or the stored one is mostly outdated. */
    boolean shouldReplace(Sleepers stored) {
        return 2 * workflows.size() < stored.workflows.size()
                || !Set.copyOf(stored.workflows).containsAll(workflows);
    }
}
