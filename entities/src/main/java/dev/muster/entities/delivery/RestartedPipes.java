package dev.muster.entities.delivery;

import dev.muster.entities.delivery.DeliveryEntry.PipeRestarted;
import dev.muster.entities.foundation.request.RequestDelivery.PipeSite;
import dev.muster.membership.wire.Pure;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Records which instance has last restarted the pipes of each call site, so that later instances drop the results from
 * before that. An instance is identified by a random mark. Not thread safe.
 */
@Pure
final class RestartedPipes {
    /** A release can change the sites. Forgetting one only lets its earlier results through. */
    private static final int MAX_SITES = 32;

    private final long ownMark;

    /** The stored mark of each site, oldest first. */
    private final Map<Long, Long> marks = new LinkedHashMap<>(2);

    /** The sites that this instance has restarted, each with the mark that it had before. */
    private final Map<Long, Long> replacedMarks = new LinkedHashMap<>(2);

    RestartedPipes(long ownMark) {
        this.ownMark = ownMark;
    }

    void restart(long site) {
        replacedMarks.putIfAbsent(site, storedMark(site));
    }

    void apply(PipeRestarted entry) {
        marks.remove(entry.site());
        marks.put(entry.site(), entry.mark());
        if (marks.size() > MAX_SITES) {
            marks.remove(marks.keySet().iterator().next());
        }
    }

    long storedMark(long site) {
        return marks.getOrDefault(site, 0L);
    }

    /** Returns the marks under which this instance's results are valid, whether or not its last write was stored. */
    PipeSite describe(long site) {
        Long replaced = replacedMarks.get(site);
        return replaced == null ? new PipeSite(site, storedMark(site), 0) : new PipeSite(site, replaced, ownMark);
    }

    List<PipeRestarted> unstoredEntries() {
        return replacedMarks.keySet().stream()
                .filter(site -> storedMark(site) != ownMark)
                .map(site -> new PipeRestarted(site, ownMark))
                .toList();
    }

    List<PipeRestarted> storedEntries() {
        return marks.entrySet().stream()
                .map(mark -> new PipeRestarted(mark.getKey(), mark.getValue()))
                .toList();
    }
}
