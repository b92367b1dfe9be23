package dev.muster.sharding.behavior;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The requests that wait for the same thing, in the order in which they came. Not thread safe: an entity owns it. */
public final class LateReplies {
    /** So many may wait. */
    public static final int MOST = 1000;

    private final Deque<Asker> askers = new ArrayDeque<>();

    /** Whoever waits for an answer. */
    public interface Asker {
        /** Answers with a value. */
        void reply(@Nullable Object value);

        /** Answers with a refusal. */
        void reject(String reason);

        /** Others have come who take its place. */
        void giveWay();
    }

    /** One more waits. */
    public void add(Asker asker) {
        if (askers.size() >= MOST) {
            askers.remove().giveWay();
        }
        askers.add(asker);
    }

    /** Answers all with a value. */
    public void replyAll(@Nullable Object value) {
        empty(asker -> asker.reply(value));
    }

    /** Answers all with a refusal. */
    public void rejectAll(String reason) {
        empty(asker -> asker.reject(reason));
    }

    /** How many wait. */
    public int size() {
        return askers.size();
    }

    private void empty(Consumer<Asker> answer) {
        List<Asker> all = List.copyOf(askers);
        askers.clear();
        all.forEach(answer);
    }
}
