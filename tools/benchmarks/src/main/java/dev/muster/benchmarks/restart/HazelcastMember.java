package dev.muster.benchmarks.restart;

import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.EntryProcessor;
import com.hazelcast.map.IMap;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.load.StockHazelcastMember;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A Hazelcast member that keeps its counts in a distributed map. */
final class HazelcastMember implements RestartSubject.RunningNode {
    private final HazelcastInstance instance;
    private final IMap<String, Long> counts;

    private HazelcastMember(HazelcastInstance instance) {
        this.instance = instance;
        this.counts = instance.getMap("counts");
    }

    static HazelcastMember start(NodeEndpoint endpoint, List<String> addresses) {
        return new HazelcastMember(StockHazelcastMember.start(endpoint, addresses));
    }

    @Override
    public CompletionStage<?> increment(String key) {
        return counts.submitToKey(key, new Add());
    }

    @Override
    public void leave() {
        instance.shutdown();
    }

    /** Increments an entry on the member that owns it. */
    private static final class Add implements EntryProcessor<String, Long, Long> {
        private static final long serialVersionUID = 1;

        @Override
        public Long process(Map.Entry<String, @Nullable Long> entry) {
            Long present = entry.getValue();
            long next = present == null ? 1 : present + 1;
            entry.setValue(next);
            return next;
        }
    }
}
