package dev.muster.runtime.generator.live;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Flow;
import java.util.function.Supplier;

/** Checks that the replies of a watch are a subsequence of the committed states that ends with the last one. */
final class WatchProbe<T> extends Probe<T> {
    private final Commits commits;
    private final Supplier<Flow.Publisher<T>> watch;
    private final List<Object> replies = new ArrayList<>();

    /** The earliest index in the committed states that the latest reply can stand for. */
    private int index;

    WatchProbe(Set<LivePath> reached, PlantedFault fault, Commits commits, Supplier<Flow.Publisher<T>> watch) {
        super(reached, fault);
        this.commits = commits;
        this.watch = watch;
    }

    @Override
    Flow.Publisher<T> open() {
        replies.clear();
        index = Math.max(index, commits.acknowledged);
        countIf(index > 0, LivePath.WATCH_STARTED_AFTER_A_WRITE);
        return watch.get();
    }

    @Override
    void check(T reply) {
        commits.update();
        if (fault == PlantedFault.WATCH_STARTS_STALE && replies.isEmpty() && index > 0) {
            checkReply(commits.states.get(index - 1));
        } else if (fault == PlantedFault.WATCH_AHEAD_OF_COMMIT && reply instanceof Integer stamp) {
            checkReply(stamp + LiveWorkload.STAMP_SPACING);
        } else if (fault == PlantedFault.WATCH_BACK_IN_TIME && replies.size() == 2) {
            checkReply(replies.get(0));
        } else if (fault != PlantedFault.WATCH_STALLS || replies.size() < 2) {
            checkReply(reply);
        }
    }

    private void checkReply(Object reply) {
        Object state = Commits.stateOf(reply);
        require(commits.states.contains(state), "A watch must not be ahead of a commit", reply, commits.states);
        int found = commits.indexOf(state, index);
        require(
                found >= 0,
                replies.isEmpty()
                        ? "The first reply must reflect acknowledged writes"
                        : "A watch must not go back in time",
                reply,
                index,
                commits.states);
        if (!replies.isEmpty()) {
            require(!reply.equals(latest()), "A watch must not repeat a reply", reply);
            countIf(Set.copyOf(commits.states.subList(index, found)).size() > 1, LivePath.WATCH_SKIPPED_A_VALUE);
            countIf(state.equals(0), LivePath.WATCH_SAW_AN_ERASURE);
            countIf(state.equals("OVER"), LivePath.WATCH_SAW_A_WORKFLOW_END);
        }
        index = found;
        replies.add(reply);
    }

    private Object latest() {
        return replies.get(replies.size() - 1);
    }

    @Override
    void requireCaughtUp() {
        require(
                !replies.isEmpty() && Commits.stateOf(latest()).equals(commits.states.get(commits.states.size() - 1)),
                "A watch must end on the final value",
                commits.states);
    }

    @Override
    public String toString() {
        return "the watcher of " + commits + " with " + replies;
    }
}
