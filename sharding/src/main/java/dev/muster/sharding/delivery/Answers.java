package dev.muster.sharding.delivery;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.request.RequestKey;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The answers that one entity has given to requests with a key. The oldest are forgotten first. As a forgotten key would look
 * new, it keeps the latest first try of those: a key that was tried first at that time or before, and is not there, may have been forgotten.
 *
 * <p>Not thread safe: a {@link Ledger} owns it.
 */
@Pure
public final class Answers {
    /** So many keys from clocks that are ahead may be passed over when the oldest are forgotten. */
    private static final int MOST_AHEAD = 100;

    private final Retention retention;
    private final Map<String, Answered> answers = new LinkedHashMap<>();
    private long bytes;
    private long forgottenBeforeMillis;

    /** An empty one. */
    public Answers(Retention retention) {
        this.retention = retention;
    }

    /** The answer to the request with a key; null if there is none, or none any more. */
    public @Nullable Answered find(RequestKey key) {
        return answers.get(key.text());
    }

    /** Whether the answer to a request that is not there may have been forgotten. */
    public boolean mayHaveForgotten(RequestKey key) {
        return key.firstTriedMillis() < forgottenBeforeMillis;
    }

    /** Takes that keys which were tried first before a time may have been forgotten. */
    void forgottenBefore(long millis) {
        forgottenBeforeMillis = Math.max(forgottenBeforeMillis, millis);
    }

    long forgottenBeforeMillis() {
        return forgottenBeforeMillis;
    }

    /** Takes one that is stored; the oldest may have to go. */
    void add(Answered answered) {
        Answered before = answers.remove(answered.key().text());
        bytes += answered.size() - (before == null ? 0 : before.size());
        answers.put(answered.key().text(), answered);
        expire(answered.atMillis());
        while (isTooMuch()) {
            forget(leastNeeded());
        }
    }

    /** Drops the replies whose retention time has passed. */
    void expire(long nowMillis) {
        long keptFromMillis = nowMillis - retention.longest().toMillis();
        while (!answers.isEmpty() && oldest().atMillis() < keptFromMillis) {
            forget(oldest());
        }
    }

    private Answered oldest() {
        return answers.values().iterator().next();
    }

    /** To forget a key from a clock that is ahead makes all new keys of others look forgotten until they have caught up, so it stays longer. */
    private Answered leastNeeded() {
        Answered oldest = oldest();
        if (oldest.key().firstTriedMillis() <= oldest.atMillis()) {
            return oldest;
        }
        return answers.values().stream()
                .limit(Math.min(MOST_AHEAD, answers.size() / 2))
                .min(Comparator.comparingLong(answer -> answer.key().firstTriedMillis()))
                .orElse(oldest);
    }

    private void forget(Answered answered) {
        answers.remove(answered.key().text());
        bytes -= answered.size();
        forgottenBefore(answered.key().firstTriedMillis() + 1);
    }

    private boolean isTooMuch() {
        return answers.size() > retention.most() || (bytes > Retention.MOST_BYTES && answers.size() > 1);
    }

    /** All that are there, the oldest first. */
    List<Answered> all() {
        return List.copyOf(answers.values());
    }

    int size() {
        return answers.size();
    }
}
