package dev.muster.runtime.consumer;

import dev.muster.runtime.Node;
import dev.muster.runtime.NodeAccess;
import java.lang.reflect.Proxy;

/** A node's consumer host whose new shares get {@link ShareLayout#RANGES} without a vote, as those of old stores have. */
final class RangesHost {
    private RangesHost() {}

    static ConsumerHost of(Node node) {
        ConsumerHost real = new NodeConsumerHost(NodeAccess.components(node).services());
        return (ConsumerHost) Proxy.newProxyInstance(
                ConsumerHost.class.getClassLoader(),
                new Class<?>[] {ConsumerHost.class},
                (proxy, method, arguments) -> method.getName().equals("newElection")
                        ? LayoutElection.decided(ShareLayout.RANGES)
                        : method.invoke(real, arguments));
    }
}
