package dev.muster.benchmarks.restart;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.EntryProcessor;
import com.hazelcast.map.IMap;
import dev.muster.benchmarks.load.NodeEndpoint;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A Hazelcast member with default settings that discovers the other members from a list of addresses. */
final class HazelcastMember implements RestartSubject.RunningNode {
    /** The JVM flags that Hazelcast's manual recommends for modular Java. */
    static final List<String> JVM_FLAGS = List.of(
            "--add-modules=java.se",
            "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
            "--add-opens=java.base/java.lang=ALL-UNNAMED",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            "--add-opens=java.management/sun.management=ALL-UNNAMED",
            "--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED");

    private final HazelcastInstance instance;
    private final IMap<String, Long> counts;

    private HazelcastMember(HazelcastInstance instance) {
        this.instance = instance;
        this.counts = instance.getMap("counts");
    }

    static HazelcastMember start(NodeEndpoint endpoint, List<String> addresses) {
        Config config = new Config("bench")
                .setProperty("hazelcast.logging.type", "none")
                .setProperty("hazelcast.socket.bind.any", "false")
                .setProperty("hazelcast.phone.home.enabled", "false");
        NetworkConfig network =
                config.getNetworkConfig().setPort(endpoint.port()).setPortAutoIncrement(false);
        network.getInterfaces().setEnabled(true).addInterface(endpoint.host());
        JoinConfig join = network.getJoin();
        join.getAutoDetectionConfig().setEnabled(false);
        join.getMulticastConfig().setEnabled(false);
        join.getTcpIpConfig().setEnabled(true).setMembers(addresses);
        return new HazelcastMember(Hazelcast.newHazelcastInstance(config));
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
