package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.view.ViewStore.Table;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.Address;

/**
 * Decides which workers a node runs. The members that declare a table rank themselves by rendezvous hashing, without
 * agreement, because two workers of one table are safe. The first runs the worker, which commits regularly even if it is
 * idle. Each of the others stands in once the table has stood still for a time that grows with its rank, and until
 * another worker commits. That covers a first member that cannot reach the rows, or keeps them in another database. Not
 * thread safe.
 */
final class WorkerChoice {
    static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(8);
    static final Duration STALL_PER_RANK = Duration.ofSeconds(20);

    /** By the name of the table. */
    private final Map<String, Sighting> sightings = new HashMap<>();

    private final Set<String> standingIn = new HashSet<>();
    private long lastListingNanos;

    /** Both numbers are 0 if the table does not exist. */
    private record Sighting(long id, long step, long sinceNanos) {}

    /** Returns the members in the order of their claim to a table's worker. */
    static List<Address> rank(TableName table, List<Address> members) {
        return members.stream()
                .sorted(Comparator.comparing(
                        address -> KeyEncoding.sha256((table.fingerprint() + address).getBytes(UTF_8)),
                        FieldFilter.KEY_ORDER))
                .toList();
    }

    /** Notes what the store has, and returns whether a table has gone since the last listing. */
    boolean onListed(List<TableName> declared, List<Table> stored, long nowNanos) {
        lastListingNanos = nowNanos;
        boolean hasTableGone = false;
        for (TableName name : declared) {
            Sighting current = stored.stream()
                    .filter(table -> table.name().equals(name.text()))
                    .map(table -> new Sighting(table.id(), table.step(), nowNanos))
                    .findFirst()
                    .orElse(new Sighting(0, 0, nowNanos));
            Sighting last = sightings.get(name.text());
            hasTableGone |= last != null && last.id() != 0 && last.id() != current.id();
            if (last == null || last.id() != current.id() || last.step() != current.step()) {
                sightings.put(name.text(), current);
            }
        }
        return hasTableGone;
    }

    /**
     * Returns whether this node should run a table's worker.
     *
     * @param rank of this node, starting with 0; negative if it is no candidate
     * @param isSuperseded whether it runs one, and another worker has committed since that began
     */
    boolean shouldRun(TableName table, int rank, boolean isSuperseded) {
        Sighting last = sightings.get(table.text());
        if (rank <= 0 || isSuperseded) {
            standingIn.remove(table.text());
        } else if (last != null && lastListingNanos - last.sinceNanos() >= rank * STALL_PER_RANK.toNanos()) {
            standingIn.add(table.text());
        }
        return rank == 0 || standingIn.contains(table.text());
    }
}
