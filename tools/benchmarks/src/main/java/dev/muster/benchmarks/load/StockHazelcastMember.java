package dev.muster.benchmarks.load;

import com.hazelcast.config.Config;
import com.hazelcast.config.JoinConfig;
import com.hazelcast.config.NetworkConfig;
import com.hazelcast.core.Hazelcast;
import com.hazelcast.core.HazelcastInstance;
import java.util.List;

/** Starts a Hazelcast member with default settings, except that it contacts only the given addresses. */
public final class StockHazelcastMember {
    /** The JVM flags that Hazelcast's manual recommends for modular Java. */
    public static final List<String> JVM_FLAGS = List.of(
            "--add-modules=java.se",
            "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
            "--add-opens=java.base/java.lang=ALL-UNNAMED",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
            "--add-opens=java.management/sun.management=ALL-UNNAMED",
            "--add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED");

    private StockHazelcastMember() {}

    /** Starts a member and waits until it has joined the members at the addresses, or has formed a cluster. */
    public static HazelcastInstance start(NodeEndpoint endpoint, List<String> addresses) {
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
        return Hazelcast.newHazelcastInstance(config);
    }
}
