package dev.muster.sharding.pekko;

import dev.muster.membership.retry.Repeats;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Hands off a group of shards in Pekko's two steps: every region forgets their homes, and only then do their owners stop
 * them. A region that still had the home would start its shard again, or forward requests to the former owner.
 *
 * <p>A region gets one request for all shards that it does not own. Its own shards use Pekko's message for each, which
 * stays in order with the homes that the coordinator sends to it. Regions answer both steps any number of times.
 *
 * <p>Not thread safe.
 *
 * @param <R> a region
 */
@Pure
final class GroupHandOff<R> {
    private final Map<String, R> owners;
    private final Map<R, Set<String>> unforgotten = new LinkedHashMap<>();
    private final Set<R> terminated = new HashSet<>();
    private final Repeats<Object> repeats = new Repeats<>();

    /** What the worker has to do. */
    sealed interface Output<R> {}

    record ForgetOwn<R>(R region, String shard) implements Output<R> {}

    record ForgetOthers<R>(R region, List<String> shards) implements Output<R> {}

    record Stop<R>(R owner, String shard) implements Output<R> {}

    record Done<R>(String shard, boolean hasStopped) implements Output<R> {}

    /** Creates the hand-off of the given shards. The regions include their owners. */
    GroupHandOff(Map<String, R> owners, Collection<R> regions) {
        this.owners = new LinkedHashMap<>(owners);
        regions.forEach(region -> unforgotten.put(region, new LinkedHashSet<>(owners.keySet())));
    }

    /** Returns the requests that some of the regions have not answered. */
    List<Output<R>> request(Predicate<R> isSelected) {
        List<Output<R>> outputs = new ArrayList<>();
        unforgotten.forEach((region, shards) -> {
            if (isSelected.test(region)) {
                List<String> others = new ArrayList<>();
                for (String shard : shards) {
                    if (region.equals(owners.get(shard))) {
                        outputs.add(new ForgetOwn<>(region, shard));
                    } else {
                        others.add(shard);
                    }
                }
                if (!others.isEmpty()) {
                    outputs.add(new ForgetOthers<>(region, others));
                }
            }
        });
        owners.forEach((shard, owner) -> {
            if (unforgotten.isEmpty() && isSelected.test(owner)) {
                outputs.add(new Stop<>(owner, shard));
            }
        });
        return outputs;
    }

    List<Output<R>> onForgotten(R region, Collection<String> shards) {
        Set<String> remaining = unforgotten.get(region);
        if (remaining == null) {
            return List.of();
        }
        shards.forEach(remaining::remove);
        return remaining.isEmpty() ? stopAwaiting(region) : List.of();
    }

    List<Output<R>> onTerminated(R region) {
        terminated.add(region);
        return unforgotten.containsKey(region) ? stopAwaiting(region) : finishTerminated();
    }

    List<Output<R>> onStopped(String shard) {
        return unforgotten.isEmpty() ? finish(shard::equals, true) : List.of();
    }

    List<Output<R>> onTimeout() {
        unforgotten.clear();
        return finish(shard -> true, false);
    }

    List<Output<R>> tick(long nowNanos) {
        Set<Object> unanswered = new HashSet<>(unforgotten.isEmpty() ? owners.keySet() : unforgotten.keySet());
        return repeats.isDue(unanswered, nowNanos) ? request(region -> true) : List.of();
    }

    boolean isFinished() {
        return owners.isEmpty();
    }

    private List<Output<R>> stopAwaiting(R region) {
        unforgotten.remove(region);
        List<Output<R>> outputs = new ArrayList<>(finishTerminated());
        outputs.addAll(request(any -> unforgotten.isEmpty()));
        return outputs;
    }

    private List<Output<R>> finishTerminated() {
        return finish(shard -> unforgotten.isEmpty() && terminated.contains(owners.get(shard)), true);
    }

    private List<Output<R>> finish(Predicate<String> isSelected, boolean hasStopped) {
        List<String> finished = owners.keySet().stream().filter(isSelected).toList();
        finished.forEach(owners::remove);
        return finished.stream()
                .<Output<R>>map(shard -> new Done<>(shard, hasStopped))
                .toList();
    }
}
