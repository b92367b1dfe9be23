package dev.muster.testkit;

import dev.muster.faults.NetworkMode;
import dev.muster.faults.link.FaultyNetwork;
import dev.muster.faults.namespaces.NamespaceNetwork;
import dev.muster.faults.nftables.NftablesNetwork;
import dev.muster.faults.proxy.ProxyNetwork;
import dev.muster.runtime.Node;
import dev.muster.testkit.filter.FilterNetwork;
import dev.muster.testkit.network.LoopbackPorts;
import dev.muster.testkit.network.NetworkChoice;
import dev.muster.testkit.process.RemoteAction;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Opens the fault-injecting networks that are available on the machine that runs the test. */
final class LocalNetworkProvider implements NetworkChoice.NetworkProvider {
    private final long seed;
    private final AtomicReference<@Nullable Cluster> cluster = new AtomicReference<>();

    /** Creates a provider whose networks base their random choices on {@code seed}. */
    LocalNetworkProvider(long seed) {
        this.seed = seed;
    }

    /**
     * Sets the cluster. {@link FilterNetwork} needs it, because it cuts a link with a remote call to each node, which
     * then drops the messages itself.
     */
    void setCluster(Cluster target) {
        cluster.set(target);
    }

    @Override
    public Optional<String> unavailableReason(NetworkMode mode) {
        return switch (mode) {
            case NAMESPACES -> NamespaceNetwork.unavailable();
            case FILTER -> Optional.empty();
            case NFTABLES -> NftablesNetwork.unavailable();
            case PROXY -> ProxyNetwork.unavailable();
        };
    }

    @Override
    public FaultyNetwork open(NetworkMode mode) throws IOException {
        return switch (mode) {
            case NAMESPACES -> NamespaceNetwork.open(seed);
            case FILTER -> new FilterNetwork(this::runOnNode, new LoopbackPorts()::next);
            case NFTABLES -> NftablesNetwork.open();
            case PROXY -> ProxyNetwork.open(seed);
        };
    }

    private void runOnNode(String node, RemoteAction<Node> action) {
        Cluster target = cluster.get();
        if (target == null) {
            throw new IllegalStateException("A filter cannot be set before the cluster exists");
        }
        target.launcher().runOnNode(node, action);
    }
}
